// An identity provider made of samlp, at which everybody is Ann.
//
//   node identity_provider.js PORT KEY_FILE CERTIFICATE_FILE KITH_ORIGIN KITH_CERTIFICATE_FILE
import { readFileSync } from "node:fs";
import express from "express";
import samlp from "samlp";

const [port, keyFile, certificateFile, kith, kithFile] = process.argv.slice(2);
const read = (file) => readFileSync(file, "utf8");
const identity = { issuer: "urn:samlp", key: read(keyFile), cert: read(certificateFile) };
const consumer = `${kith}/samlp/acs`;
const user = { id: "ann", displayName: "Ann", emails: [{ value: "ann@samlp.test" }], name: { givenName: "Ann" } };
const login = {
  ...identity,
  audience: "urn:kith:samlp",
  recipient: consumer,
  destination: consumer,
  sessionIndex: "_1",
  signingCert: read(kithFile),
  getPostURL: (_audience, _document, _request, done) => done(null, consumer),
  getUserFromRequest: () => user,
};
const paths = { redirectEndpointPath: "/sso", postEndpointPath: "/sso", logoutEndpointPaths: {} };

express()
  .use(express.urlencoded({ extended: false }))
  .get("/metadata", samlp.metadata({ ...identity, ...paths }))
  .all("/sso", samlp.auth(login))
  .get("/tile", samlp.auth({ ...login, signResponse: true, RelayState: "/echo/samlp/tile" }))
  .listen(Number(port), "127.0.0.1", () => console.log("listening"));
