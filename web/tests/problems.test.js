import assert from "node:assert/strict";
import { test } from "node:test";
import { locate } from "../src/configuration/problems.ts";

const TEXT = `# a comment: with a colon
apps:
- name: one
  upstream: http://a:1
- name: two
  policies:
    - location: /
      "authentication": { idps: [x] }
session:
  cookie: {}
`;

test("an error is found at its key, or at the nearest one that is written", () => {
  for (const [error, line] of [
    ["apps[0].upstream: expected a URL", 4],
    ["apps[1].upstream: is missing", 5],
    ["apps[1].policies[0].authentication.idps[0]: unknown connector", 8],
    ["session.cookie.name: too long", 10],
    ["configuration:3:1: error: bad indentation", 3],
    ["node b refuses it.", undefined],
  ])
    assert.equal(locate(error, TEXT, "")[0].line, line, error);
});

test("a file has only the lines that its own errors name", () => {
  const errors = "apps[0].x: hooks/a.lua:2: unexpected symbol\napps[0].upstream: bad";
  assert.deepEqual(
    locate(errors, TEXT, "hooks/a.lua").map(({ line }) => line),
    [2, undefined],
  );
});
