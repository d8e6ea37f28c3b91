// A streamed call of /v1/chat/completions, as any client of the gateway makes it.
import { get } from "../api/client";
import type { Apps } from "../api/types";
import { CHAT_PATH, reachesGateway } from "./routing";

export interface Message {
  role: "system" | "user" | "assistant";
  content: string;
}

export interface Progress {
  content: string;
  /** The provider and model that answer. */
  source: string;
  usage?: { prompt_tokens: number; completion_tokens: number };
}

const NOT_HERE = "The playground needs the LLM gateway's /v1 at the address of this page.";

async function failureOf(response: Response): Promise<Error> {
  const message = (await response.json().catch(() => null))?.error?.message;
  const hint = response.status === 404 ? ` ${NOT_HERE}` : "";
  return new Error(message ?? `The response has status ${response.status}.${hint}`);
}

/** The data of each event. The gateway's chat streams have one line of data for each. */
async function* eventsOf(body: ReadableStream<Uint8Array>): AsyncGenerator<string> {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let rest = "";
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const lines = (rest + decoder.decode(piece.value, { stream: true })).split(/\r\n|\r|\n/);
    rest = lines.pop() ?? "";
    for (const line of lines) if (line.startsWith("data:")) yield line.slice(5).trim();
  }
}

export async function* streamChat(key: string, request: object, signal: AbortSignal): AsyncGenerator<Progress> {
  if (!reachesGateway((await get<Apps>("/apps")).apps, location)) throw new Error(NOT_HERE);
  const response = await fetch(CHAT_PATH, {
    method: "POST",
    headers: { Authorization: `Bearer ${key}`, "Content-Type": "application/json" },
    body: JSON.stringify({ ...request, stream: true, stream_options: { include_usage: true } }),
    signal,
  });
  if (!response.ok || !response.body) throw await failureOf(response);
  const source = ["X-Kith-Provider", "X-Kith-Model"].flatMap((name) => response.headers.get(name) ?? []).join("/");
  let progress: Progress = { content: "", source };
  for await (const data of eventsOf(response.body)) {
    if (data === "[DONE]") return;
    const chunk = JSON.parse(data);
    if (chunk.error) throw new Error(chunk.error.message ?? "The stream failed.");
    const content = progress.content + (chunk.choices?.[0]?.delta?.content ?? "");
    progress = { content, source, usage: chunk.usage ?? progress.usage };
    yield progress;
  }
  throw new Error("The stream ended early.");
}
