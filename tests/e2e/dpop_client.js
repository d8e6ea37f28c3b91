// The library openid-client gets a token that DPoP binds, and calls a tool with it at each node.
// usage: node dpop_client.js ISSUER SECRET      prints the statuses
import { webcrypto } from "node:crypto";

// Node 18 has neither as a global.
globalThis.crypto ??= webcrypto;
globalThis.CryptoKey ??= webcrypto.CryptoKey;
const client = await import("openid-client");

const [issuer, secret] = process.argv.slice(2);
const url = new URL("/mcp", issuer);
const execute = [client.allowInsecureRequests];
const config = await client.discovery(new URL(issuer), "robot", secret, undefined, { execute });
const options = { DPoP: client.getDPoPHandle(config, await client.randomDPoPKeyPair("ES256")) };
const { access_token } = await client.clientCredentialsGrant(config, { resource: url.href }, options);
const headers = new Headers({ "content-type": "application/json", accept: "application/json, text/event-stream" });

let lastRequest;
config[client.customFetch] = (...request) => fetch(...(lastRequest = request));

function send(method, params) {
  const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params });
  return client.fetchProtectedResource(config, access_token, url, "POST", body, headers, options);
}

const clientInfo = { name: "robot", version: "1" };
const hello = await send("initialize", { protocolVersion: "2025-11-25", capabilities: {}, clientInfo });
headers.set("mcp-session-id", hello.headers.get("mcp-session-id"));
const statuses = { calls: [], replays: [] };
for (let turn = 0; turn < 3; turn++) {
  statuses.calls.push((await send("tools/call", { name: "tools_echo" })).status);
  statuses.replays.push((await fetch(...lastRequest)).status);
}
console.log(JSON.stringify(statuses));
