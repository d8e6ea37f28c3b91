// The provider of the LLM benchmark: node chat_provider.mjs PORT
// A stream has max_tokens chunks, 2 ms apart and all different, or LiteLLM would take it for a loop.
// With max_tokens 1 it stays open after its first.
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

const head = { id: "chatcmpl-bench", created: 1790000000, model: "gpt-4o-mini" };
const usage = (tokens) => ({ prompt_tokens: 250, completion_tokens: tokens, total_tokens: 250 + tokens });

function sendJson(response, value) {
  const body = JSON.stringify(value);
  response.writeHead(200, { "content-type": "application/json", "content-length": body.length }).end(body);
}

async function stream(response, tokens) {
  const send = (more) =>
    response.write(`data: ${JSON.stringify({ ...head, object: "chat.completion.chunk", ...more })}\n\n`);
  const sendDelta = (delta, reason = null) => send({ choices: [{ index: 0, delta, finish_reason: reason }] });
  response.writeHead(200, { "content-type": "text/event-stream" });
  sendDelta({ role: "assistant", content: "" });
  for (let left = tokens; left > 0 && !response.destroyed; left--) {
    await sleep(2);
    sendDelta({ content: left === 1 ? "finis" : `w${left} ` });
  }
  if (tokens === 1) return;
  sendDelta({}, "stop");
  send({ choices: [], usage: usage(tokens) });
  response.end("data: [DONE]\n\n");
}

const server = createServer({ noDelay: true, keepAliveTimeout: 300_000 }, (request, response) => {
  const pieces = [];
  request.on("data", (piece) => pieces.push(piece));
  request.on("end", () => {
    if (request.method === "GET") return sendJson(response, { object: "list", data: [{ id: head.model }] });
    const body = JSON.parse(Buffer.concat(pieces));
    const tokens = body.max_completion_tokens ?? body.max_tokens;
    if (body.stream) return stream(response, tokens);
    const message = { role: "assistant", content: "word ".repeat(tokens - 1) + "finis" };
    const choices = [{ index: 0, message, finish_reason: "stop" }];
    sendJson(response, { ...head, object: "chat.completion", choices, usage: usage(tokens) });
  });
});
server.listen({ port: Number(process.argv[2]), host: "127.0.0.1", backlog: 8192 });
