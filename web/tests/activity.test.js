import assert from "node:assert/strict";
import { test } from "node:test";
import { withLogins } from "../src/activity/logins.ts";
import { sentencesOf, whoOf } from "../src/activity/words.ts";

const at = (minute) => `2028-03-01T10:0${minute}:00.000Z`;
const idAt = (minute) => `${Date.parse(at(minute)).toString(16).padStart(12, "0")}0000aa`;
const change = (minute) => ({ id: idAt(minute), timestamp: at(minute), kind: "change" });
const login = (minute, more) => ({ time: at(minute), outcome: "login", user: "ann", subject: "s", app: "", ...more });
const minutesOf = (entries) => entries.map(({ timestamp }) => Number(timestamp[15]));

test("each login in memory is on the one page that covers its time", () => {
  const logins = [login(9), login(6), login(5), login(1)];
  assert.deepEqual(
    minutesOf(withLogins({ entries: [change(8), change(6)], next: idAt(6) }, logins, {}, "")),
    [9, 8, 6, 6],
  );
  assert.deepEqual(minutesOf(withLogins({ entries: [change(2)], next: null }, logins, {}, idAt(6))), [5, 2, 1]);
});

test("the logins in memory pass the same filters", () => {
  const logins = [login(3, { outcome: "denial", app: "wiki", cause: "rules" }), login(2, { user: "bob" }), login(1)];
  for (const [filter, minutes] of [
    [{ outcome: "refused" }, [3]],
    [{ app: "wiki" }, [3]],
    [{ kind: "sign_in", user: "ANN" }, [1]],
    [{ until: "2028-03-01" }, [3, 2, 1]],
    [{ since: "2028-03-02" }, []],
  ])
    assert.deepEqual(minutesOf(withLogins({ entries: [], next: null }, logins, filter, "")), minutes);
});

test("an LDAP application is named as on its page, and not by its DN", () => {
  const bind = { kind: "sign_in", app: "ldap:nas", key: "cn=nas,ou=services,dc=example,dc=test" };
  assert.equal(whoOf(bind), "The application nas");
});

test("a call says who made it, and whether its cost is known", () => {
  const call = { kind: "model_call", outcome: "ok", timestamp: at(1), cause: "", key_name: "ci", model: "m" };
  const used = { ...call, provider: "east", input_tokens: 1200, cached_input_tokens: 200, output_tokens: 5 };
  const [first, ...rest] = sentencesOf({ ...used, cost: 0.5, cost_source: "estimate" });
  assert.match(first, /^The key ci called east\/m on /);
  assert.deepEqual(rest, [
    "It used 1,200 tokens of input, of which 200 were cached, and 5 of output.",
    "It cost $0.50, which is a guess.",
  ]);
  assert.equal(sentencesOf(used).at(-1), "Its cost is not known.");
});
