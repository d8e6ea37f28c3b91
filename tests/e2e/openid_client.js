// The library openid-client against the provider of oidc_suite.py, with every grant.
//
//   node openid_client.js ISSUER SECRET PASSWORD CLIENT_KEY.pem      prints the names of the flows that worked
import assert from "node:assert/strict";
import { createPrivateKey, webcrypto } from "node:crypto";
import { readFileSync } from "node:fs";
import { createRemoteJWKSet, jwtVerify } from "jose";

// Node 18 has neither as a global.
globalThis.crypto ??= webcrypto;
globalThis.CryptoKey ??= webcrypto.CryptoKey;
const client = await import("openid-client");

const [issuer, secret, password, keyFile] = process.argv.slice(2);
const redirect_uri = "https://app.example.test/cb";
const api = "https://api.example.test";
const cookies = new Map();

function configure(id, authentication = client.ClientSecretBasic(secret), ...more) {
  const execute = [client.allowInsecureRequests, client.enableNonRepudiationChecks, ...more];
  return client.discovery(new URL(issuer), id, undefined, authentication, { execute });
}

// Plays the user: signs in and allows. Gives the URL that leaves the provider, or null at a last page.
async function browse(url, body) {
  const cookie = [...cookies].map((pair) => pair.join("=")).join("; ");
  const method = body ? "POST" : "GET";
  const response = await fetch(url, { method, body, redirect: "manual", headers: { cookie, accept: "text/html" } });
  for (const [, name, value] of (response.headers.get("set-cookie") ?? "").matchAll(/(?:^|, )([^=;, ]+)=([^;]*)/g)) {
    if (value) cookies.set(name, value);
    else cookies.delete(name);
  }
  const page = await response.text();
  if (response.headers.has("location")) {
    const next = new URL(response.headers.get("location"), url);
    return next.origin === issuer ? browse(next) : next;
  }
  assert.equal(response.status, 200, page);
  const action = page.match(/<form method="post" action="([^"]*)"/)?.[1].replaceAll("&amp;", "&");
  if (!action) return null;
  const hidden = [...page.matchAll(/type="hidden" name="([^"]*)" value="([^"]*)"/g)].map((found) => found.slice(1));
  const fields = { ...Object.fromEntries(hidden), username: "alice", password, decision: "allow" };
  return browse(new URL(action, url), new URLSearchParams(fields));
}

async function codeFlow(config, { build = client.buildAuthorizationUrl, options, ...more } = {}) {
  const pkceCodeVerifier = client.randomPKCECodeVerifier();
  const [state, nonce] = [client.randomState(), client.randomNonce()];
  const code_challenge = await client.calculatePKCECodeChallenge(pkceCodeVerifier);
  const scope = "openid email offline_access";
  const parameters = { redirect_uri, scope, state, nonce, code_challenge, code_challenge_method: "S256", ...more };
  const back = await browse(await build(config, parameters, options));
  const checks = { pkceCodeVerifier, expectedState: state, expectedNonce: nonce, maxAge: 3600 };
  return client.authorizationCodeGrant(config, back, checks, undefined, options);
}

const web = await configure("web");
const machine = await configure("machine", client.ClientSecretPost(secret));
const keys = createRemoteJWKSet(new URL(web.serverMetadata().jwks_uri));

const flows = {
  async "code, userinfo, refresh, introspection and revocation"() {
    const first = await codeFlow(web);
    const user = await client.fetchUserInfo(web, first.access_token, first.claims().sub);
    assert.equal(user.email, "alice@example.test");
    const second = await client.refreshTokenGrant(web, first.refresh_token);
    assert.equal((await client.tokenIntrospection(web, second.access_token)).active, true);
    await client.tokenRevocation(web, second.refresh_token);
    await assert.rejects(client.refreshTokenGrant(web, second.refresh_token), { error: "invalid_grant" });
  },
  async "a public client with DPoP"() {
    const spa = await configure("spa", client.None());
    const options = { DPoP: client.getDPoPHandle(spa, await client.randomDPoPKeyPair("ES256")) };
    const first = await codeFlow(spa, { options });
    const second = await client.refreshTokenGrant(spa, first.refresh_token, undefined, options);
    assert.equal(second.token_type, "dpop");
    await client.fetchUserInfo(spa, second.access_token, first.claims().sub, options);
  },
  async "a pushed request with DPoP"() {
    const strict = await configure("strict");
    const options = { DPoP: client.getDPoPHandle(strict, await client.randomDPoPKeyPair("PS256")) };
    const tokens = await codeFlow(strict, { options, build: client.buildAuthorizationUrlWithPAR });
    assert.equal(tokens.token_type, "dpop");
  },
  async "client credentials with private_key_jwt"() {
    const key = createPrivateKey(readFileSync(keyFile)).export({ type: "pkcs8", format: "der" });
    const algorithm = { name: "RSA-PSS", hash: "SHA-256" };
    const usable = await webcrypto.subtle.importKey("pkcs8", key, algorithm, false, ["sign"]);
    const tokens = await client.clientCredentialsGrant(await configure("signer", client.PrivateKeyJwt(usable)));
    assert.equal((await client.tokenIntrospection(machine, tokens.access_token)).sub, "signer");
  },
  async "token exchange"() {
    const user = await codeFlow(web, { scope: "openid read", resource: api });
    const actor = await client.clientCredentialsGrant(machine);
    const type = "urn:ietf:params:oauth:token-type:access_token";
    const tokens = await client.genericGrantRequest(machine, "urn:ietf:params:oauth:grant-type:token-exchange", {
      subject_token: user.access_token,
      subject_token_type: type,
      actor_token: actor.access_token,
      actor_token_type: type,
    });
    assert.equal(tokens.issued_token_type, type);
    assert.deepEqual((await client.tokenIntrospection(web, tokens.access_token)).act, { sub: "machine" });
  },
  async "device code"() {
    const tv = await configure("tv", client.None());
    const started = await client.initiateDeviceAuthorization(tv, { scope: "openid email" });
    await browse(started.verification_uri_complete);
    assert.equal((await client.pollDeviceAuthorizationGrant(tv, started)).claims().email, "alice@example.test");
  },
  async "password, with PS256 and ES256"() {
    const parameters = { username: "bob", password, scope: "openid" };
    const tokens = await client.genericGrantRequest(await configure("legacy"), "password", parameters);
    await jwtVerify(tokens.id_token, keys, { issuer, audience: "legacy", algorithms: ["PS256"] });
    await jwtVerify(tokens.access_token, keys, { issuer, typ: "at+jwt", algorithms: ["ES256"] });
  },
  async hybrid() {
    assert.ok((await codeFlow(await configure("legacy", undefined, client.useCodeIdTokenResponseType))).id_token);
  },
  async implicit() {
    const legacy = await configure("legacy");
    const parameters = { redirect_uri, scope: "openid email", nonce: "n", response_type: "id_token token" };
    const fields = new URLSearchParams((await browse(client.buildAuthorizationUrl(legacy, parameters))).hash.slice(1));
    const { payload } = await jwtVerify(fields.get("id_token"), keys, { issuer, requiredClaims: ["nonce", "at_hash"] });
    await client.fetchUserInfo(legacy, fields.get("access_token"), payload.sub);
  },
  async logout() {
    const tokens = await codeFlow(web);
    const parameters = { id_token_hint: tokens.id_token, post_logout_redirect_uri: "https://app.example.test/bye" };
    assert.equal((await browse(client.buildEndSessionUrl(web, parameters))).href, parameters.post_logout_redirect_uri);
    assert.equal((await client.tokenIntrospection(web, tokens.access_token)).active, false);
  },
};

for (const flow of Object.values(flows)) await flow();
console.log(JSON.stringify(Object.keys(flows)));
