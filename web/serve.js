// node serve.js NODE_PORT [PORT]: for work on the dashboard without building the program. Bundles web/ again for each
// page load, and passes all other requests to the node at 127.0.0.1:NODE_PORT.
import fs from "node:fs";
import http from "node:http";
import path from "node:path";
import { bundle, CONTENT_TYPES } from "./bundle.js";

const [nodePort, port = "8090"] = process.argv.slice(2);
if (!nodePort) throw new Error("usage: node serve.js NODE_PORT [PORT]");

function forward(request, response) {
  const { method, headers, url } = request;
  const upstream = http.request({ host: "127.0.0.1", port: nodePort, path: url, method, headers }, (reply) => {
    response.writeHead(reply.statusCode, reply.headers);
    reply.pipe(response);
  });
  upstream.on("error", () => response.destroy());
  response.on("close", () => upstream.destroy());
  request.pipe(upstream);
}

function serveFile(request, response) {
  try {
    const folder = bundle();
    const name = fs.readdirSync(folder).find((each) => request.url.endsWith(`/${each}`)) ?? "index.html";
    response.writeHead(200, { "Content-Type": CONTENT_TYPES[path.extname(name)] });
    response.end(fs.readFileSync(path.join(folder, name)));
  } catch (error) {
    response.writeHead(500, { "Content-Type": CONTENT_TYPES[".txt"] }).end(error.message);
  }
}

http
  .createServer((request, response) =>
    (request.url.startsWith("/admin/dashboard") ? serveFile : forward)(request, response),
  )
  .listen(Number(port), "127.0.0.1", () => console.log(`http://127.0.0.1:${port}/admin/dashboard`));
