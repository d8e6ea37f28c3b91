// Verifies an assertion as an application would, with the npm jose and the JWKS of one node.
//
//   node verify_assertion.js JWKS_URL ISSUER AUDIENCE TOKEN      prints the header and claims, or the error
import { createRemoteJWKSet, jwtVerify } from "jose";

const [url, issuer, audience, token] = process.argv.slice(2);
try {
  const { payload, protectedHeader } = await jwtVerify(token, createRemoteJWKSet(new URL(url)), { issuer, audience });
  console.log(JSON.stringify({ header: protectedHeader, claims: payload }));
} catch (error) {
  console.log(JSON.stringify({ error: error.code }));
}
