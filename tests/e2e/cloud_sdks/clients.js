// The SDKs of AWS and Google as clients of the gateway: node clients.js SCENE URL KEY MODEL... prints what they got.
import * as aws from "@aws-sdk/client-bedrock-runtime";
import { GoogleGenAI } from "@google/genai";

const [scene, endpoint, key, ...models] = process.argv.slice(2);
const credentials = { accessKeyId: "unused", secretAccessKey: "unused", sessionToken: key };
const bedrock = new aws.BedrockRuntimeClient({ endpoint, region: "eu-central-1", credentials, maxAttempts: 1 });
const hello = { role: "user", content: [{ text: "Hi" }] };

async function converseStream(request) {
  const seen = { text: "", input: "" };
  for await (const event of (await bedrock.send(new aws.ConverseStreamCommand(request))).stream) {
    seen.text += event.contentBlockDelta?.delta.text ?? "";
    seen.input += event.contentBlockDelta?.delta.toolUse?.input ?? "";
    seen.stop ??= event.messageStop?.stopReason;
    seen.tokens ??= event.metadata?.usage.totalTokens;
  }
  return seen;
}

const scenes = {
  async tools(modelId) {
    const toolConfig = { tools: [{ toolSpec: { name: "weather", inputSchema: { json: { type: "object" } } } }] };
    const request = { modelId, toolConfig, system: [{ text: "Be brief." }], messages: [hello] };
    const { message } = (await bedrock.send(new aws.ConverseCommand(request))).output;
    const content = message.content
      .filter((block) => block.toolUse)
      .map(({ toolUse }) => ({ toolResult: { toolUseId: toolUse.toolUseId, content: [{ json: { degrees: 7 } }] } }));
    const messages = [hello, message, { role: "user", content }];
    return [await converseStream(request), await converseStream({ ...request, messages })];
  },

  stream: (modelId) =>
    converseStream({ modelId, messages: [hello] }).then(
      ({ text }) => text,
      (error) => `${error.name}: ${error.message}`,
    ),

  async vertex(model) {
    const client = new GoogleGenAI({ vertexai: true, apiKey: key, httpOptions: { baseUrl: endpoint } });
    let text = "";
    for await (const chunk of await client.models.generateContentStream({ model, contents: "Hi" })) text += chunk.text;
    return text;
  },
};

const results = [];
for (const model of models) results.push(await scenes[scene](model));
console.log(JSON.stringify(results));
bedrock.destroy();
