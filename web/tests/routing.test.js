import assert from "node:assert/strict";
import test from "node:test";
import { reachesGateway } from "../src/llm/routing.ts";

const CHAT = "/v1/chat/completions";

test("the playground sends its key only where the LLM gateway wins the route", () => {
  for (const [gateway, others, reaches] of [
    [[CHAT], [], true],
    [[CHAT], ["/", "/v1/", "other.test", "kith.test/v1/chat/complete"], true],
    [[`kith.test${CHAT}`], ["kith.test"], true],
    [[`kith.test:8443${CHAT}`], ["kith.test:8443/v1"], true],
    [[], ["/"], false],
    [[`/ai${CHAT}`], ["/"], false],
    [[`llm.test${CHAT}`, `kith.test:1${CHAT}`], [], false],
    [[CHAT], ["Kith.test"], false],
    [[CHAT], ["kith.test:8080/v1"], false],
  ]) {
    const apps = [
      { type: "llm", route_patterns: gateway },
      { type: "proxy", route_patterns: others },
    ];
    const address = { host: "kith.test:8443", hostname: "kith.test" };
    assert.equal(reachesGateway(apps, address), reaches, JSON.stringify(apps));
  }
});
