// node agent.js URL TRANSPORT: the official SDK's client, which knows nothing but the gateway's URL.
// It prints the URL to log in at, reads the code from its input, and prints what it saw as one line of JSON.
import { once } from "node:events";
import { createInterface } from "node:readline";
import { UnauthorizedError } from "@modelcontextprotocol/sdk/client/auth.js";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { SSEClientTransport } from "@modelcontextprotocol/sdk/client/sse.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import { CreateMessageRequestSchema, LoggingMessageNotificationSchema } from "@modelcontextprotocol/sdk/types.js";

const REDIRECT = "http://127.0.0.1:43117/callback";
const [url, kind] = process.argv.slice(2);

const kept = {};
const authProvider = {
  redirectUrl: REDIRECT,
  clientMetadata: {
    client_name: "Test agent",
    redirect_uris: [REDIRECT],
    grant_types: ["authorization_code", "refresh_token"],
    response_types: ["code"],
    token_endpoint_auth_method: "none",
  },
  clientInformation: () => kept.client,
  saveClientInformation: (client) => void (kept.client = client),
  tokens: () => kept.tokens,
  saveTokens: (tokens) => void (kept.tokens = tokens),
  codeVerifier: () => kept.verifier,
  saveCodeVerifier: (verifier) => void (kept.verifier = verifier),
  redirectToAuthorization: (target) => console.log(String(target)),
};

const Transport = kind === "sse" ? SSEClientTransport : StreamableHTTPClientTransport;
const newTransport = () => new Transport(new URL(url), { authProvider });
const newClient = () => new Client({ name: "agent", version: "1" }, { capabilities: { sampling: {} } });

async function logIn() {
  const transport = newTransport();
  try {
    await newClient().connect(transport);
  } catch (error) {
    if (!(error instanceof UnauthorizedError)) throw error;
  }
  const [code] = await once(createInterface({ input: process.stdin }), "line");
  await transport.finishAuth(code);
}

await logIn();
const client = newClient();
client.setRequestHandler(CreateMessageRequestSchema, () => ({
  role: "assistant",
  model: "none",
  content: { type: "text", text: "sampled by the agent" },
}));
const logged = new Promise((resolve) => client.setNotificationHandler(LoggingMessageNotificationSchema, resolve));
await client.connect(newTransport());

const call = async (name, args, options) =>
  (await client.callTool({ name, arguments: args }, undefined, options)).content[0].text;
const seen = { progress: [], token: kept.tokens.access_token };
seen.tools = (await client.listTools()).tools.map((tool) => tool.name);
seen.sum = await call("everything_get-sum", { a: 2, b: 3 });
seen.balance = await call("ledger_balance", { account: "7" });
seen.denied = await call("everything_get-env", {});
seen.sampled = await call("everything_trigger-sampling-request", { prompt: "Say something." });
const onprogress = ({ progress }) => seen.progress.push(progress);
await call("everything_trigger-long-running-operation", { duration: 2, steps: 4 }, { onprogress });
seen.prompt = (await client.getPrompt({ name: "everything_simple-prompt" })).messages.length;
const { resources } = await client.listResources();
seen.resource = (await client.readResource({ uri: resources[0].uri })).contents.length;
await call("everything_toggle-simulated-logging", {});
seen.notification = (await logged).method;
console.log(JSON.stringify(seen));
await client.close();
process.exit(0);
