// A chat behind Kith that holds no secret: docs/guides/acts-as-user.md.
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import OpenAI from "openai";

const { KITH = "http://localhost:8080", MODEL = "demo/stand-in", PORT = 3000 } = process.env;

async function answer(request, mcp, write) {
  const apiKey = request.headers["x-kith-token"];
  const requestInit = { headers: { Authorization: `Bearer ${apiKey}` } };
  await mcp.connect(new StreamableHTTPClientTransport(new URL("/mcp", KITH), { requestInit }));
  const tools = (await mcp.listTools()).tools.map(({ name, description, inputSchema: parameters }) => {
    const call = (input) => mcp.callTool({ name, arguments: input });
    return { type: "function", function: { name, description, parameters, parse: JSON.parse, function: call } };
  });
  const messages = [{ role: "user", content: new URLSearchParams(await text(request)).get("q") }];
  const { completions } = new OpenAI({ baseURL: `${KITH}/v1`, apiKey }).chat;
  await completions.runTools({ model: MODEL, messages, tools, stream: true }).on("content", write).done();
}

createServer(async (request, response) => {
  response.setHeader("Content-Type", `text/${request.method === "POST" ? "plain" : "html"}; charset=utf-8`);
  if (request.method !== "POST") return response.end('<form method="post"><input name="q"><button>Ask</button></form>');
  const mcp = new Client({ name: "chat", version: "1" });
  const error = await answer(request, mcp, (piece) => response.write(piece)).catch((failure) => failure);
  (error && !response.headersSent ? response.writeHead(error.status ?? 502) : response).end(error?.message);
  await Promise.allSettled([mcp.transport?.terminateSession()]).then(() => mcp.close());
}).listen(PORT, "127.0.0.1");
