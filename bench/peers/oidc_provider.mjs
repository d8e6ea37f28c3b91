// The peer of bench_provider.py: npm's oidc-provider with its store in memory, and one machine client.
//
//   node oidc_provider.mjs PORT SECRET
import { generateKeyPairSync } from "node:crypto";
import Provider from "../../tests/e2e/node_modules/oidc-provider/lib/index.js";

const [port, secret] = process.argv.slice(2);
const newKey = (type, options) => generateKeyPairSync(type, options).privateKey.export({ format: "jwk" });
const formats = {
  "urn:opaque": { accessTokenFormat: "opaque" },
  "urn:es256": { accessTokenFormat: "jwt", jwt: { sign: { alg: "ES256" } } },
};

new Provider(`http://127.0.0.1:${port}`, {
  clients: ["opaque", "es256"].map((id) => ({
    client_id: id,
    client_secret: secret,
    grant_types: ["client_credentials"],
    response_types: [],
    redirect_uris: [],
  })),
  jwks: { keys: [newKey("rsa", { modulusLength: 2048 }), newKey("ec", { namedCurve: "P-256" })] },
  routes: { token: "/oauth2/token", introspection: "/oauth2/introspect" },
  ttl: { ClientCredentials: 3600 },
  features: {
    clientCredentials: { enabled: true },
    devInteractions: { enabled: false },
    introspection: { enabled: true, allowedPolicy: () => true },
    resourceIndicators: { getResourceServerInfo: (_, resource) => ({ scope: "api", ...formats[resource] }) },
  },
}).listen(Number(port), "127.0.0.1");
