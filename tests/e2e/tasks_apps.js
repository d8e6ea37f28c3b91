// The tasks with applications and tool servers. test_tasks_apps.py runs it.
import assert from "node:assert/strict";
import { ask, MARKUP, runTasks, step, until } from "./dashboard_browser.js";

const WIKI = "wiki.localhost";
const DAY_MS = 86_400_000;
let scene = { checks: true };

const look = (admin, name) => scene.checks && admin.checkEverywhere(name);
const valueOf = (admin, name) => admin.field(name).inputValue();
const tick = ({ page }, name) => page.getByRole("checkbox", { name, exact: true }).check();

/** Sends the form for something new, reads who gains what, and adds it. */
async function add(admin, gain) {
  await admin.button("Continue").click();
  await admin.said(gain);
  await admin.button("Add").click();
  await admin.said(/is added/);
}

async function beginApplication(admin, type) {
  await admin.go("Applications");
  await admin.button("Add an application").click();
  if (type) await admin.choose(type);
}

async function addProxied(admin) {
  await beginApplication(admin);
  await admin.fill({ Host: "http://ci.localhost/", Upstream: "10.0.0.1:80" });
  await tick(admin, "sales");
  await admin.button("Continue").click();
  await admin.page.locator("[name=upstream][aria-invalid=true]").waitFor();
  await look(admin, "add-application");
  await admin.fill({ Upstream: await ask("upstream"), Continue: true });
  await admin.said(/alice gains.*ci.localhost/);
  await admin.button("Back").click();
  await add(admin, /alice gains.*ci.localhost/);
  await admin.press("Done");
  await until(200, () => ask("opens", "ci.localhost", "alice"));
  assert.equal(await ask("opens", "ci.localhost", "bob"), 403);
}

async function addClient(admin) {
  await beginApplication(admin);
  await admin.select("Preset", "Nextcloud");
  await admin.fill({ Address: "http://cloud.localhost" });
  await admin.choose("Everybody who can sign in");
  if (scene.checks) await admin.check("add-by-preset");
  await add(admin, /gain.*nextcloud/);
  const secret = await valueOf(admin, "Client secret");
  await look(admin, "client-added");
  await admin.press("Done");
  await until(true, () => ask("works", secret, "nextcloud"));
  await admin.link("nextcloud").click();
  assert.equal(await valueOf(admin, "Redirect URLs"), "http://cloud.localhost/apps/user_oidc/code");
}

async function addSaml(admin) {
  await beginApplication(admin, "SAML");
  await admin.fill({ Name: "hr", "Entity ID": "urn:hr", "Consumer URLs": "http://hr.localhost/acs" });
  await tick(admin, "sales");
  await add(admin, /alice gains.*hr/);
  const url = await valueOf(admin, "Sign-on URL");
  await admin.press("Done");
  assert.deepEqual((await ask("asserted", url, "alice")).email, ["alice@example.test"]);
  assert.equal(await ask("asserted", url, "bob"), null);
}

async function addLdap(admin) {
  await beginApplication(admin, "LDAP");
  await admin.fill({ Name: "nas", "Listen at": `ldap://127.0.0.1:${scene.ldap}` });
  await tick(admin, "sales");
  if (scene.checks) await admin.check("add-ldap");
  await add(admin, /nas will find only the members of sales/);
  const values = await Promise.all(["Bind DN", "Bind password", "Base DN of users"].map((one) => valueOf(admin, one)));
  if (scene.checks) await admin.check("ldap-added");
  await ask("part_ldap_ports");
  await admin.page.getByRole("button", { name: /^Restart/ }).click();
  await admin.said("Kith serves LDAP now.");
  await admin.press("Done");
  await until([`uid=alice,${values[2]}`], () => ask("found_by_ldap", ...values));
}

async function seeWhoUsesLdap(admin) {
  await admin.link("nas").click();
  await admin.row("Signed in", "nas (LDAP)").first().waitFor();
  await admin.go("People");
  await admin.link("Alice").click();
  await admin.row("nas (LDAP)", "Allowed").waitFor();
  await admin.go("People");
  await admin.link("Bob").click();
  await admin.select("Why can't they use", "nas (LDAP)");
  await admin.page.getByText("nas (LDAP) admits only sales.").waitFor();
  assert.equal(await admin.row("LDAP", "Allowed").count(), 0);
}

async function restrictTheWiki(admin) {
  await admin.choose("Some groups or people");
  await tick(admin, "sales");
  await admin.button("Save").click();
  await admin.said(/bob loses.*wiki/);
  assert.equal(await ask("wiki", "bob"), 200);
}

async function giveItToATeamWithoutMembers(admin) {
  const team = admin.page.getByRole("checkbox", { name: "newcomers" });
  const applyAndOpen = async (menu) => {
    await admin.button("Save").click();
    await admin.press("Apply");
    await admin.go(menu);
  };
  await admin.page.getByLabel("Find or add a group").fill("newcomers");
  await admin.page.keyboard.press("Enter");
  await applyAndOpen("Groups");
  await admin.row("newcomers", WIKI).waitFor();
  await admin.go("Applications");
  await admin.link("nas").click();
  await team.waitFor();
  await admin.go("Applications");
  await admin.link(WIKI).click();
  await team.uncheck();
  await applyAndOpen("Applications");
  await admin.link(WIKI).click();
}

async function changeApplication(admin) {
  await admin.go("Applications");
  await admin.row(WIKI, "Behind Kith", "Everybody", "Healthy").waitFor();
  await admin.row("nas", "LDAP application", "sales").waitFor();
  await look(admin, "applications");
  await admin.link(WIKI).click();
  await restrictTheWiki(admin);
  await admin.press("Apply");
  await until([200, 403], async () => [await ask("wiki", "alice"), await ask("wiki", "bob")]);
  await admin.page.locator(".facts").getByText("sales").waitFor();
  await admin.row("Refused", "bob").first().waitFor();
  await look(admin, "application");
  for (const isDemanded of [true, false]) {
    await admin.page.getByRole("checkbox", { name: "Demand a second factor" }).setChecked(isDemanded);
    await admin.button("Save").click();
    await admin.press("Apply");
    await until(!isDemanded, async () => (await ask("wiki", "alice")) === 200);
    await admin.go("Applications");
    await admin.link(WIKI).click();
    await admin.page.getByRole("checkbox", { name: "Demand a second factor", checked: isDemanded }).waitFor();
  }
  await giveItToATeamWithoutMembers(admin);
}

async function openAPath(admin) {
  await admin.field("Paths without a login").fill("/echo /api");
  await admin.button("Save").click();
  await admin.said(/anonymous callers gain.*\/echo/);
  await admin.press("Apply");
  await until(200, () => ask("wiki", "bob"));
  await admin.go("Applications");
  await admin.row(WIKI, "sales; anybody at /echo, /api").waitFor();
  await admin.link(WIKI).click();
  await admin.field("Paths without a login").fill("");
  await admin.button("Save").click();
  await admin.press("Apply");
  await until(403, () => ask("wiki", "bob"));
}

async function rotateTheSecret(admin) {
  await admin.go("Applications");
  await admin.link("grafana").click();
  await admin.page.getByRole("checkbox", { name: "Demand a second factor" }).waitFor();
  await admin.button("New secret").click();
  await admin.button("Make the secret").click();
  const secret = await valueOf(admin, "Client secret");
  await admin.press("Done");
  const working = async () => [await ask("works", null), await ask("works", secret)];
  await until([true, true], working);
  await admin.button("End the old secret").click();
  await admin.press("End");
  await until([false, true], working);
}

async function remove(admin, entry, name) {
  await admin.go(entry);
  await admin.link(name).click();
  await admin.button("Remove").click();
  await admin.said(new RegExp(`lose.*${name}`));
  await admin.press("Remove");
}

async function addServer(admin) {
  await admin.go("Tools");
  await admin.page.getByText("There are no tool servers yet.").waitFor();
  await look(admin, "tools-empty");
  await admin.button("Add a tool server").click();
  await admin.select("Preset", "Slack");
  assert.match(await valueOf(admin, "Redirect URI"), /\/\.kith\/mcp\/callback\/slack$/);
  await look(admin, "add-hosted-server");
  await admin.select("Preset", "Your own server or API");
  await admin.fill({ Name: "ledger", URL: scene.ledger, "One key": true, Key: "its-key" });
  await tick(admin, "sales");
  await tick(admin, "Withhold new and changed tools until they are approved");
  await add(admin, /alice gains.*ledger/);
  await admin.page.getByRole("link", { name: "Open its page" }).click();
  await admin.confirm("Approve these 2 tools");
  await until(["ledger_balance", "ledger_pay"], () => ask("tools_of", "alice"));
  assert.deepEqual(await ask("tools_of", "bob"), []);
  assert.match(await ask("call_tool", "alice", "ledger_balance"), /^Bearer its-key/);
}

async function tryTool(admin, answer) {
  await admin.button("Try balance").click();
  await admin.fill({ Arguments: '{"of": "ann"}', Call: true });
  await admin.said(answer);
  if (scene.checks) await admin.check("try-tool");
  await admin.press("Done");
}

async function reviewChangedTool(admin) {
  await ask("change_ledger");
  await admin.button("Ask it again").click();
  await admin.row("ledger_pay", MARKUP, "Withheld").waitFor();
  await admin.button("Approve this tool").waitFor();
  await look(admin, "tool-server");
  assert.match(await ask("call_tool", "alice", "ledger_pay"), /withheld/);
  await admin.confirm("Approve this tool");
  await until("paid", () => ask("call_tool", "alice", "ledger_pay"));
}

async function tryAsAlice(admin) {
  const { page } = admin;
  await page.evaluate(() => sessionStorage.clear());
  admin.origin = admin.origin.replace("127.0.0.1", "localhost");
  await page.goto(`${admin.origin}/admin/dashboard`);
  await page.getByRole("link", { name: /^Sign in with/ }).click();
  await page.fill("input[name=username]", "alice");
  await page.fill("input[name=password]", scene.password);
  await page.keyboard.press("Enter");
  await admin.go("Applications");
  await admin.link("ledger").click();
  await tryTool(admin, "Bearer its-key {'of': 'ann'}");
}

async function findYesterdaysCalls(admin) {
  await admin.go("Tools");
  await admin.row("ledger", "MCP server", "sales", "Healthy").waitFor();
  await look(admin, "tools");
  await admin.choose("Yesterday");
  await admin.field("Agent, person or tool").fill("agent");
  // The test's calls are yesterday's for a reader who comes a day later.
  await admin.page.clock.setFixedTime(scene.called + DAY_MS);
  await admin.choose("Today");
  await admin.choose("Yesterday");
  await admin.row("Alice", "through agent", "ledger", "balance").first().waitFor();
  await admin.page.clock.setFixedTime(scene.called + 3 * DAY_MS);
  await admin.choose("Today");
  await admin.choose("Yesterday");
  await admin.page.getByText("No entry matches.").waitFor();
}

async function seeItDie(admin) {
  await ask("stop_ledger");
  await admin.link("ledger").click();
  await admin.page.locator(".facts").getByText("Failing").waitFor();
  await admin.page.getByRole("alert").getByText("Check that server").waitFor();
  if (scene.checks) await admin.check("tool-server-down");
  await admin.go("Overview");
  await admin.page.getByText("Tool server ledger: ").waitFor();
  await admin.link("See the tool server").click();
  await admin.page.getByRole("heading", { name: "ledger", level: 1 }).waitFor();
  await admin.go("Tools");
  await admin.row("ledger", "Failing").waitFor();
}

async function tasks(admin) {
  scene = await ask("scene");
  await admin.enter();
  for (const task of [
    addProxied,
    addClient,
    addSaml,
    addLdap,
    seeWhoUsesLdap,
    changeApplication,
    openAPath,
    rotateTheSecret,
    addServer,
  ])
    await step(task.name, () => task(admin));
  await step("a key is in no group", () => tryTool(admin, "Access denied by policy."));
  for (const task of [reviewChangedTool, tryAsAlice]) await step(task.name, () => task(admin));
  scene.called = Date.now();
  await ask("call_tool", "alice", "ledger_balance");
  for (const task of [findYesterdaysCalls, seeItDie]) await step(task.name, () => task(admin));
  await step("remove both", async () => {
    await remove(admin, "Tools", "ledger");
    await until(404, () => ask("gateway_status"));
    await remove(admin, "Applications", WIKI);
    await until(404, () => ask("wiki", "alice"));
  });
  // Alice has signed in at the host of Kith's own address.
  admin.problems = admin.problems.filter((problem) => !problem.startsWith("a request to http://localhost:"));
}

async function files(admin) {
  await admin.enter(`/apps?name=${WIKI}`);
  await restrictTheWiki(admin);
  assert.equal(await admin.button("Apply").count(), 0);
  await ask("paste", await valueOf(admin, "Lines to paste"));
  assert.deepEqual([await ask("wiki", "alice"), await ask("wiki", "bob")], [200, 403]);
  await admin.press("Done");

  await beginApplication(admin, "OpenID");
  await admin.fill({ Name: "ci", "Redirect URLs": "https://ci.test/a, https://ci.test/b" });
  await tick(admin, "sales");
  await admin.button("Continue").click();
  await admin.button("Show the lines").click();
  await ask("append", await valueOf(admin, "Lines to paste"));
  assert.equal(await ask("works", await valueOf(admin, "Client secret"), "ci"), true);
  await look(admin, "application-to-paste");
}

async function behindAProxy(admin) {
  await admin.enter("/apps");
  await admin.row("photos.localhost", "Behind your own proxy").waitFor();
  await admin.button("Add an application").click();
  await admin.fill({ Host: "books.localhost" });
  await admin.choose("Everybody who can sign in");
  await admin.button("Continue").click();
  await admin.button("Add").click();
  assert.match(await valueOf(admin, "Lines for Caddy"), /^books\.localhost {\n\tforward_auth /);
  await admin.choose("Traefik");
  assert.match(await valueOf(admin, "Lines for Traefik"), /rule: Host\(`books\.localhost`\)/);
  await admin.check("proxy-lines");
  await admin.press("Done");
  await admin.row("books.localhost", "Behind your own proxy").waitFor();
}

async function many(admin) {
  await admin.enter("/tokens");
  const began = Date.now();
  await admin.go("Applications");
  await admin.page.getByText("1–25 of 500").waitFor();
  await ask("report", Date.now() - began);
  await admin.field("Name or group").fill("app499");
  await until(1, () => admin.row().count());
}

await runTasks({ tasks, files, behindAProxy, many });
