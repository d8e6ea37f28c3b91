import assert from "node:assert/strict";
import test from "node:test";
import { History } from "../src/live/history.ts";
import { parseScrape } from "../src/live/metrics.ts";

/** Of `served` requests a tenth failed, half took up to 10 ms, and the others up to 110 ms. */
function metrics(node_id, served, started = 1) {
  const text = `# TYPE kith_http_requests_total counter
process_start_time_seconds ${started}
kith_http_requests_total{route="shop",code="2xx"} ${0.9 * served}
kith_http_requests_total{route="shop",code="5xx"} ${0.1 * served}
kith_http_requests_total{route="",code="2xx"} ${7 * served}
kith_http_request_duration_seconds_bucket{route="shop",le="0.01"} ${served / 2}
kith_http_request_duration_seconds_bucket{route="shop",le="0.11"} ${served}
kith_http_request_duration_seconds_bucket{route="shop",le="+Inf"} ${served}
`;
  return { node_id, text };
}

function node(id, requests = null, heard = 0, status = "online") {
  const last_heartbeat = new Date(heard).toISOString();
  return { node_id: id, mesh_id: id, status, requests, last_heartbeat, rows_lag_ms: 0, rtt_ms: null };
}

test("two scrapes give rates and quantiles, without Kith's own endpoints", () => {
  const history = new History();
  history.add(0, [], metrics("a", 1000));
  history.add(2000, [], metrics("a", 1200));
  const [first, { traffic }] = history.points;
  assert.equal(first.traffic, null);
  assert.deepEqual([traffic.total, traffic.serverErrors, traffic.clientErrors], [100, 10, 0]);
  assert.deepEqual([traffic.p50Ms, traffic.p95Ms].map(Math.round), [10, 100]);
});

test("behind a load balancer the nodes add up, until one is offline", () => {
  const history = new History();
  const nodes = [node("a"), node("b")];
  history.add(0, nodes, metrics("a", 0));
  history.add(2000, nodes, metrics("b", 900_000));
  history.add(4000, nodes, metrics("a", 40));
  history.add(6000, nodes, metrics("b", 900_080));
  assert.equal(history.points.at(-1).traffic.total, 30);
  history.add(8000, [node("a"), node("b", null, 0, "offline")], metrics("a", 80));
  assert.equal(history.points.at(-1).traffic.total, 10);
  assert.deepEqual(history.scrapedNodes, ["a"]);
});

test("a restart is a gap, and no negative rate", () => {
  const history = new History();
  history.add(0, [node("a", 5000, 0)], metrics("a", 5000));
  history.add(2000, [node("a", 10, 2000)], metrics("a", 10, 2));
  assert.equal(history.points.at(-1).traffic, null);
  assert.equal(history.points.at(-1).nodeRates.size, 0);
});

test("a node's rate stays when another node reports an older heartbeat of it", () => {
  const history = new History();
  history.add(0, [node("a", 0, 0)], metrics("a", 0));
  history.add(4000, [node("a", 200, 4000)], metrics("a", 0));
  history.add(6000, [node("a", 50, 1000)], metrics("a", 0));
  assert.equal(history.points.at(-1).nodeRates.get("a"), 50);
});

test("the history keeps 15 minutes", () => {
  const history = new History();
  for (let minute = 0; minute < 60; ++minute) history.addGap(minute * 60_000);
  assert.equal(history.points.length, 15);
});

test("label values may hold quotes, braces and spaces", () => {
  const [sample] = parseScrape(String.raw`up{route="a \"b\" } \\",code="2xx"} 1e3`).values();
  assert.deepEqual(sample, { name: "up", labels: { route: 'a "b" } \\', code: "2xx" }, value: 1000 });
});
