// A streamed chat completion. The admin API hands it to the gateway, which serves it as that of any client.
import { send } from "../api/client";

export interface Message {
  role: "system" | "user" | "assistant";
  content: string;
}

export interface Progress {
  content: string;
  /** The provider and model that answer. */
  source: string;
  requestId?: string;
  usage?: { prompt_tokens: number; completion_tokens: number };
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
  const body = { ...request, stream: true, stream_options: { include_usage: true } };
  const response = await send("POST", "/playground/chat", body, signal, { "X-Kith-Key": key });
  const source = ["X-Kith-Provider", "X-Kith-Model"].flatMap((name) => response.headers.get(name) ?? []).join("/");
  let progress: Progress = { content: "", source, requestId: response.headers.get("X-Request-Id") ?? undefined };
  for await (const data of eventsOf(response.body!)) {
    if (data === "[DONE]") return;
    const chunk = JSON.parse(data);
    if (chunk.error) throw new Error(chunk.error.message ?? "The stream failed.");
    const content = progress.content + (chunk.choices?.[0]?.delta?.content ?? "");
    progress = { ...progress, content, usage: chunk.usage ?? progress.usage };
    yield progress;
  }
  throw new Error("The stream ended early.");
}
