// An application that logs in and out with @node-saml/node-saml, with its strictest settings.
//
//   node service_provider.js PORT OPTIONS_FILE
import { readFileSync } from "node:fs";
import { randomUUID } from "node:crypto";
import { SAML } from "@node-saml/node-saml";
import express from "express";

const [port, file] = process.argv.slice(2);
const options = { validateInResponseTo: "always", signatureAlgorithm: "sha256", digestAlgorithm: "sha256" };
const saml = new SAML({ ...options, ...JSON.parse(readFileSync(file, "utf8")) });
const unsolicited = new SAML({ ...saml.options, validateInResponseTo: "never" });
const sessions = new Map();
const sessionOf = (request) => /node_session=([\w-]+)/.exec(request.headers.cookie ?? "")?.[1];

const app = express().use(express.urlencoded({ extended: false }));
const route = (path, handler) =>
  app.all(path, (request, response) =>
    handler(request, response).catch((error) => response.status(500).send(error.stack)),
  );

route("/me", async (request, response) => {
  const profile = sessions.get(sessionOf(request));
  response.status(profile ? 200 : 401).json({ name: profile?.nameID, attributes: profile?.attributes });
});
route("/login", async (_, response) => response.redirect(await saml.getAuthorizeUrlAsync("/me", undefined, {})));
route("/login-by-post", async (_, response) => response.send(await saml.getAuthorizeFormAsync("/me")));
route("/acs", async (request, response) => {
  const validator = request.body.RelayState === "/me?unsolicited" ? unsolicited : saml;
  const { profile } = await validator.validatePostResponseAsync(request.body);
  const id = randomUUID();
  sessions.set(id, profile);
  response.cookie("node_session", id).redirect(request.body.RelayState);
});
route("/logout", async (request, response) =>
  response.redirect(await saml.getLogoutUrlAsync(sessions.get(sessionOf(request)), "bye", {})),
);
route("/slo", async (request, response) => {
  const { profile } = await saml.validateRedirectAsync(request.query, request.originalUrl.split("?")[1]);
  if (!profile) {
    sessions.delete(sessionOf(request));
    return response.send(`node-saml: ${request.query.RelayState}`);
  }
  for (const [id, held] of sessions)
    if (held.nameID === profile.nameID && held.sessionIndex === profile.sessionIndex) sessions.delete(id);
  response.redirect(await saml.getLogoutResponseUrlAsync(profile, request.query.RelayState, {}, true));
});
app.listen(Number(port), "127.0.0.1", () => console.log("listening"));
