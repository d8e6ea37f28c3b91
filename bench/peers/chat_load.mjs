// The client of the LLM benchmark: node chat_load.mjs URL SECONDS HEADERS_AS_JSON < BODY
// Posts over 8 connections, checks that each response has the provider's last word, and prints how many there were.
import { readFileSync } from "node:fs";
import { Agent, request } from "node:http";

const [url, seconds, headers] = process.argv.slice(2);
const body = readFileSync(0);
const options = {
  method: "POST",
  agent: new Agent({ keepAlive: true }),
  headers: { ...JSON.parse(headers), "content-type": "application/json", "content-length": body.length },
};

function post() {
  return new Promise((resolve, reject) => {
    const sent = request(url, options, (response) => {
      let text = "";
      response.on("data", (piece) => (text += piece)).on("error", reject);
      response.on("end", () => {
        if (response.statusCode === 200 && text.includes('finis"') && !text.includes('"error"')) resolve();
        else reject(new Error(`${response.statusCode} ${text.slice(-400)}`));
      });
    });
    sent.on("error", reject).end(body);
  });
}

const deadline = Date.now() + 1000 * seconds;
let served = 0;
async function keepPosting() {
  do {
    await post();
    served++;
  } while (Date.now() < deadline);
}
await Promise.all(Array.from({ length: 8 }, keepPosting));
options.agent.destroy();
console.log(served);
