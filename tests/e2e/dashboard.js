// An operator at the dashboard. test_dashboard.py runs it: node dashboard.js SCENARIO ORIGIN MASTER_KEY PASSWORD
import assert from "node:assert/strict";
import { ask, MARKUP, withDashboard } from "./dashboard_browser.js";
import { daily, tour } from "./dashboard_daily.js";

const [scenario, origin, masterKey, password] = process.argv.slice(2);

// Of nodes that have a cluster, and neither a connector nor a provider.
const UNCONFIGURED_MENU = ["Overview", "Activity", "Applications", "Models", "Tools", "Cluster", "Settings"];

async function key(dashboard) {
  const { page } = dashboard;
  await page.goto(`${origin}/admin/dashboard/cluster`);
  await page.getByLabel("Master key").fill("not the key");
  await page.keyboard.press("Enter");
  await page.getByText("That is neither the master key nor a valid token.").waitFor();
  await dashboard.signIn(masterKey, "/cluster");
  await dashboard.stat("Nodes online", "3").waitFor();
  await dashboard.row("Leader", "Online").waitFor();
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
  await dashboard.check("cluster");
  assert.deepEqual(await dashboard.menu(), UNCONFIGURED_MENU);

  await page.keyboard.press("Control+k");
  await page.getByRole("dialog").getByLabel("Page").pressSequentially("auth");
  await page.keyboard.press("Enter");
  await page.getByText("There are no auth keys yet.").waitFor();
  await page.getByRole("radio", { name: "Dark" }).press("Enter");
  await dashboard.button("New auth key").press("Enter");
  await dashboard.fill({ Name: MARKUP, "Team or path": "/a/../b" });
  await page.keyboard.press("Enter");
  await page.locator("[aria-invalid=true]:focus").fill("/team");
  await dashboard.check("new-key-dark");
  await page.keyboard.press("Enter");
  const value = await page.getByLabel("The new auth key").inputValue();
  await page.keyboard.press("Escape");
  await dashboard.row(MARKUP, "Active", "/team", value.slice(-4)).waitFor();
  assert.ok(!(await page.content()).includes(value));
  await dashboard.confirm(`Deactivate ${MARKUP}`);
  await dashboard.row(MARKUP, "Deactivated").waitFor();
  await dashboard.check("keys-dark");
}

// Title, noun, the name in the list, the fields of a new one, an edit, and what the list then shows.
const ROWS = [
  [
    "Auth keys",
    "auth key",
    "ci",
    { Name: "ci", "Team or path": "/a", "More settings": true, "Tokens per day": "5", Description: "x" },
    { "More settings": true, Description: "", "Team or path": "/ci" },
    "/ci",
  ],
  ["Providers", "provider", "east", { Name: "east", Type: "openai", "API key": "sk-test" }, { Type: "groq" }, "groq"],
  [
    "Pools",
    "pool",
    "main",
    { Name: "main", Members: ["east"], "Add a weight": true, Member: "east", Weight: "2" },
    { Strategy: "weighted" },
    "weighted",
  ],
  [
    "Models",
    "model",
    "east/m",
    { Model: "east/m", Input: "1", Output: "2" },
    { "Context window": "8000", "More settings": true, Input: "1.5" },
    "8,000",
  ],
  ["Aliases", "alias", "fast", { Name: "fast", "Target model": "m" }, { "Target provider": "east" }, "east/m"],
  ["Combos", "combo", "chain", { Name: "chain", Models: ["east/m"] }, { Models: ["east/n"] }, "east/n"],
  [
    "Access overrides",
    "access override",
    "east/",
    { Models: "east/", "User paths": ["/a"] },
    { "User paths": "/b" },
    "/a, /b",
  ],
  [
    "Guardrails",
    "guardrail",
    "pii",
    { Name: "pii", Type: "regex_block", Patterns: "a+" },
    { Type: "pii_redact" },
    "pii_redact",
  ],
  [
    "Workflows",
    "workflow",
    "flow",
    { Name: "flow", "For the user path": "/a" },
    { Name: "second", "Add a guardrail": true, Guardrail: "pii" },
    "second",
  ],
  [
    "Budgets",
    "budget",
    "/a/monthly",
    { "User path": "/a", Period: "monthly", Amount: "10" },
    { Amount: "12.5" },
    "12.5",
  ],
  ["Teams", "team", "/a", { "User path": "/a" }, { Leads: ["a-leads"], Description: "The first" }, "The first"],
];

async function rows(dashboard) {
  await dashboard.signIn(masterKey);
  await dashboard.page.getByRole("heading", { name: "Overview" }).waitFor();
  for (const [title, noun, name, fields, edit, shown] of ROWS) {
    await dashboard.open(title);
    if (["provider", "model", "team"].includes(noun)) {
      await dashboard.page.getByText(`There is no ${noun} yet.`).waitFor();
      await dashboard.check(`no-${noun}`);
    }
    await dashboard.button(`New ${noun}`).click();
    await dashboard.fill(fields);
    await dashboard.button("Create").click();
    if (title === "Auth keys") await dashboard.button("Done").click();
    await dashboard.button(`${{ Workflows: "New version", Models: "Details of" }[title] ?? "Edit"} ${name}`).click();
    await dashboard.fill(edit);
    await dashboard.check(`edit-${noun}`);
    await dashboard.page.getByRole("dialog").locator(".primary").click();
    await dashboard.row(shown).first().waitFor();
  }
  await dashboard.open("Guardrails");
  await dashboard.row("pii", "Everybody").waitFor();
  await dashboard.open("Models");
  await dashboard.button("Correct: east/m").click();
  await dashboard.fill({ Output: "2.25" });
  await dashboard.press("Save");
  await dashboard.row("$1.00", "$2.25").waitFor();
  await dashboard.open("Budgets");
  await dashboard.button("New budget").click();
  await dashboard.fill({ "User path": "/a", Period: "monthly", Amount: "1" });
  await dashboard.button("Create").click();
  await dashboard.page.getByText("exists already").waitFor();
  await dashboard.button("Cancel").click();
  await dashboard.button("New budget").click();
  await dashboard.fill({ "User path": "/a", Name: "dear", Amount: "1", "More settings": true, Models: ["east/*"] });
  await dashboard.button("Create").click();
  await dashboard.row("dear", "east/*", "of $1.00").waitFor();

  await dashboard.open("Backups");
  await dashboard.button("Back up now").click();
  await dashboard.row("Restore").waitFor();
  const download = dashboard.page.waitForEvent("download");
  await dashboard.button("Download an export").click();
  assert.equal(await (await download).failure(), null);
  await dashboard.check("settings");
  await dashboard.open("Aliases");
  await dashboard.confirm("Delete fast");
  await dashboard.page.getByText("There are no aliases yet.").waitFor();
  await dashboard.button("Sign out").click();
  await dashboard.page.getByLabel("Master key").waitFor();
  await dashboard.check("sign-in");
}

async function identity(dashboard) {
  const { page } = dashboard;
  await dashboard.signIn(masterKey);
  await dashboard.open("Connectors");
  await dashboard.row("local", "Healthy").waitFor();
  await dashboard.open("SAML");
  await dashboard.row("wiki").waitFor();
  await dashboard.checkEverywhere("saml");
  await dashboard.open("Tools");
  await dashboard.row("ledger", "Failing").waitFor();
  await dashboard.row("balance", /failed/i).waitFor();
  await dashboard.checkEverywhere("mcp");
  await dashboard.open("Grants");
  await dashboard.row("alice", "web").waitFor();
  await dashboard.checkEverywhere("clients");
  await dashboard.confirm("Revoke the grant of alice");
  await dashboard.row("alice").waitFor({ state: "detached" });
  await dashboard.open("Sessions");
  await dashboard.row("alice").waitFor();
  await dashboard.check("sessions");
  await page.keyboard.press("/");
  await page.keyboard.type("bob@example.test");
  await dashboard.confirm("End all sessions of bob@example.test");
  await page.getByText("Ended 1 session.").waitFor();
  await dashboard.open("Events");
  await dashboard.row("sessions.ended", "subject=bob", "sessions=1").waitFor();
  await ask("change");
  await dashboard.row("admin.changed", "target=live").waitFor();
  await dashboard.check("events");
  await dashboard.open("Caches");
  await page.getByLabel("Key", { exact: true }).fill("greeting");
  await page.keyboard.press("Enter");
  await page.getByText("<i>hello</i>").waitFor();
  await dashboard.checkEverywhere("caches");
  await dashboard.confirm("Remove greeting");
  await page.getByText("Removed 1 key.").waitFor();
  for (const [title, shown] of [
    ["Applications", "Healthy"],
    ["Activity", "Alias created"],
  ]) {
    await dashboard.open(title);
    await dashboard.row(shown).waitFor();
    await dashboard.check(title);
  }
  await dashboard.open("LDAP");
  await dashboard.row("invalidCredentials").waitFor();
  await dashboard.checkEverywhere("ldap");
  await dashboard.open("Traffic");
  await dashboard.stat("Requests per second", /^[1-9]/).waitFor();
  await dashboard.check("traffic");

  await dashboard.button("Sign out").click();
  await dashboard.logIn("bob", password);
  await page.getByText(/^bob · viewer/i).waitFor();
  await dashboard.open("Aliases");
  await dashboard.row("live").waitFor();
  assert.equal(await page.getByRole("button", { name: /^(New|Edit|Delete)/ }).count(), 0);
}

async function failover(dashboard) {
  const { page } = dashboard;
  const [leader, watched] = await ask("cast");
  await dashboard.signIn(masterKey, "/cluster");
  await dashboard.row(`node-${leader}`, "Leader", "Online").waitFor();
  await page.locator(".node", { hasText: "req/s" }).nth(5).waitFor();
  await ask("kill", leader);
  await dashboard.row(`node-${leader}`, "Offline").waitFor();
  await dashboard.row(`node-${await ask("leader", leader)}`, "Leader").waitFor();
  await dashboard.stat("Status", "Degraded").waitFor();
  assert.match(await page.title(), /Degraded/);
  await dashboard.check("degraded");
  await ask("start", leader);
  await dashboard.row(`node-${leader}`, "Online").waitFor();
  await dashboard.stat("Status", "Healthy").waitFor();
  assert.equal(await dashboard.row().count(), 6);
  await dashboard.row("Leader", "Online").waitFor();
  await page.emulateMedia({ colorScheme: "dark" });
  await dashboard.check("rejoined-dark");

  await dashboard.go("Cluster", "Routing");
  await page.getByText("Active-active").waitFor();
  await ask("kill", watched);
  await page.getByText("The node does not respond. Trying again.").waitFor();
  await ask("start", watched);
  await page.getByRole("status").getByText("Healthy").waitFor();
}

async function timed(what, action) {
  const began = performance.now();
  await action();
  await ask("took", what, (performance.now() - began) / 1000);
}

async function large(dashboard) {
  const { page } = dashboard;
  // The keys are real. The nodes are copies of a real one, since one machine cannot run a thousand.
  const real = await ask("node");
  const json = Array.from({ length: 1000 }, (_, n) => ({
    ...real,
    ...{ node_id: `n${n}`, node_name: `node-${n}`, mesh_id: `${n}`, leader: n === 0, self: n === 1 },
    ...{ region: `region-${n % 4}`, zone: `zone-${n % 12}`, status: n % 100 === 99 ? "offline" : "online" },
  }));
  await page.route("**/cluster/nodes", (route) => route.fulfill({ json }));
  await dashboard.signIn(masterKey, "/tokens");
  await timed("show 1,000 nodes", async () => {
    await dashboard.open("Cluster");
    await page.getByText("1–25 of 1,000").waitFor();
  });
  assert.equal(await page.locator(".dots i").count(), 1000);
  await dashboard.check("thousand-nodes");
  await timed("find a node", async () => {
    await page.getByLabel("Find a node").fill("node-999");
    await dashboard.row("node-999", "Offline").waitFor();
  });
  await timed("show 100,000 keys", async () => {
    await dashboard.open("Auth keys");
    await page.getByText("1–25 of 100,000").waitFor();
  });
  await timed("next page", async () => {
    await dashboard.button("Next").click();
    await dashboard.row("service-99974").waitFor();
  });
  await dashboard.check("many-keys");
  await timed("find a key", async () => {
    await page.getByLabel("Search").fill("service-54321");
    await dashboard.row("service-54321").waitFor();
  });
}

async function models(dashboard) {
  const { page } = dashboard;
  await dashboard.signIn(masterKey, "/usage");
  await dashboard.stat("Cost", "$1.20").waitFor();
  await dashboard.row("lab/homegrown", "No price").waitFor();
  await dashboard.check("usage");
  await page.getByRole("radio", { name: "Auth key" }).click();
  await dashboard.row(MARKUP, "$1.20").waitFor();
  await page.getByRole("radio", { name: "Tag" }).click();
  await dashboard.row("nightly", "$1.20").getByRole("button").click();
  const calls = page.getByRole("dialog").getByRole("link");
  await calls.first().waitFor();
  assert.equal(await calls.count(), 6);
  await dashboard.checkEverywhere("calls-of-a-tag");
  await calls.first().click();
  await dashboard.row("Model call", MARKUP, "$0.20").waitFor();
  await page.goBack();
  await dashboard.row("nightly", "$1.20").waitFor();
  const download = page.waitForEvent("download");
  await dashboard.button("Export CSV").click();
  assert.equal(await (await download).failure(), null);

  await dashboard.open("Activity");
  await dashboard.row("Call refused").waitFor();
  await dashboard.check("requests");
  await dashboard.open("Auth keys");
  await dashboard.button(MARKUP).click();
  await page.getByText("6 of 100").waitFor();
  await dashboard.check("key-stats");
  await page.keyboard.press("Escape");
  await dashboard.button(`Rotate ${MARKUP}`).click();
  await dashboard.check("rotate-key");
  await dashboard.button("Rotate").click();
  assert.match(await page.getByLabel("The new auth key").inputValue(), /^sk_kith_/);
  await dashboard.button("Done").click();
  await dashboard.row("Rotated").waitFor();
  await dashboard.open("Models");
  await dashboard.row("lab/homegrown", "No price").waitFor();
  await dashboard.check("models");
  await dashboard.open("Pools");
  await dashboard.row("east", "Healthy").waitFor();
  await dashboard.check("pools");

  await page.getByRole("radio", { name: "Dark" }).press("Enter");
  await dashboard.open("Budgets");
  await dashboard.row("$1.20 of $1.50").waitFor();
  await dashboard.check("budgets-dark");
  await dashboard.confirm("Reset /team/daily");
  await dashboard.row("$0.00 of $1.50").waitFor();

  await dashboard.open("Playground");
  await page.getByLabel("Model", { exact: true }).fill("east/gpt-4o-mini");
  await page.getByLabel("Auth key", { exact: true }).fill("sk_kith_wrong");
  await page.getByLabel("Message").fill("Say something.");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").waitFor();
  await page.getByLabel("Auth key", { exact: true }).fill("");
  await dashboard.button("Send").click();
  await page.getByRole("log").getByText(MARKUP).waitFor();
  await page.getByText("100 tokens in, 20 out").waitFor();
  await dashboard.check("playground-dark");
  await dashboard.button("Last request").click();
  await page.getByRole("dialog").getByText("logProviderRequests is off").waitFor();
}

async function losses(dashboard) {
  const { page } = dashboard;
  // A real gap takes a second node, and ten seconds for its copy.
  await page.route("**/usage/summary*", async (route) => {
    const gaps = [{ node_id: "lost", since: new Date().toISOString() }];
    await route.fulfill({ json: { ...(await (await route.fetch()).json()), gaps } });
  });
  await dashboard.signIn(masterKey);
  await dashboard.button("Acknowledge journal_deleted").waitFor();
  await dashboard.check("incident");
  await dashboard.confirm("Acknowledge journal_deleted");
  await page.locator(".notice", { hasText: "journal_deleted" }).waitFor({ state: "detached" });
  await dashboard.open("Activity");
  await dashboard.row("Budget updated", "Amount: 11 → 50").waitFor();
  await dashboard.check("audit-changes");
  await dashboard.open("Usage");
  await page.getByText("Requests served by lost after").waitFor();
  await page.unrouteAll({ behavior: "ignoreErrors" });
}

const scenarios = { key, losses, rows, identity, failover, large, models, daily, tour };
await withDashboard(origin, (dashboard) => scenarios[scenario](dashboard, masterKey, password));
