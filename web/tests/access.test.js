import assert from "node:assert/strict";
import test from "node:test";
import { allows } from "../src/api/allows.ts";
import { attentionOf } from "../src/live/attention.ts";

const paths = {
  "/users": { get: { "x-role": "viewer" } },
  "/auth-keys": { get: { "x-role": "viewer", "x-teams": true }, post: { "x-role": "operator", "x-teams": true } },
};
const OPERATIONS = ["GET /users", "GET /auth-keys", "POST /auth-keys", "DELETE /users", "GET /unknown"];

test("a caller is shown what the role and the team reach, and nothing that the node lacks", () => {
  const allowed = (role, team) => OPERATIONS.filter((each) => allows({ caller: { role, team }, paths }, each));
  assert.deepEqual(allowed("admin", null), OPERATIONS.slice(0, 3));
  assert.deepEqual(allowed("viewer", null), ["GET /users", "GET /auth-keys"]);
  assert.deepEqual(allowed("operator", "/team"), ["GET /auth-keys", "POST /auth-keys"]);
  assert.deepEqual(allowed("viewer", "/team"), ["GET /auth-keys"]);
});

test("a warning stands once, with the nodes that have it", () => {
  const reports = [
    { node_id: "a", warnings: ["disk", "budget"] },
    { node_id: "b", warnings: ["budget"] },
  ];
  const lines = (silent, nodes) => attentionOf(reports, silent, nodes).map(({ where, what }) => `${where}: ${what}`);
  assert.deepEqual(lines([], []), ["a: disk", "All nodes: budget"]);
  assert.deepEqual(lines(["c"], [{ node_id: "c", status: "offline" }]), ["a: disk", "a, b: budget"]);
  assert.match(lines(["c"], [{ node_id: "c", status: "online" }])[2], /^c: no status/);
});

test("a warning has its remedy if any node that has it gives one", () => {
  const detail = { code: "disk_full", severity: "critical", message: "disk", remedy: "Make room." };
  const reports = [
    { node_id: "old", warnings: ["disk", "budget"] },
    { node_id: "new", warnings: ["disk"], warning_details: [detail] },
  ];
  const details = attentionOf(reports, [], []).map((concern) => concern.detail);
  assert.deepEqual(details, [detail, undefined]);
});
