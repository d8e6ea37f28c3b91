// Signs tokens with the npm jose. Prints the key set, then answers each line {header, claims, stranger} with a token.
// A stranger's key has the same kid and is not in the set.
import { createInterface } from "node:readline";
import { SignJWT, exportJWK, generateKeyPair } from "jose";

const [ours, theirs] = await Promise.all([generateKeyPair("RS256"), generateKeyPair("RS256")]);
console.log(JSON.stringify({ keys: [{ ...(await exportJWK(ours.publicKey)), kid: "k1", use: "sig", alg: "RS256" }] }));
for await (const line of createInterface({ input: process.stdin })) {
  const { header, claims, stranger } = JSON.parse(line);
  const token = new SignJWT(claims).setProtectedHeader({ alg: "RS256", kid: "k1", ...header });
  console.log(await token.sign((stranger ? theirs : ours).privateKey));
}
