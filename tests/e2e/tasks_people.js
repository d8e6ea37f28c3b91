// An administrator's ordinary tasks with people and groups. test_tasks_people.py runs it.
import assert from "node:assert/strict";
import { ask, MARKUP, runTasks, step, until } from "./dashboard_browser.js";

const [WIKI, SHOP] = ["wiki.localhost", "shop.localhost"];
const JUNE = `${new Date().getFullYear() + 1}-06-30`;
const END_OF_JUNE = new Date(new Date().getFullYear() + 1, 6, 1);
const STAFF = [
  ["dana", "Dana", "Müller", "sales"],
  ["eli", "Eli", MARKUP, "support"],
  ["fay", "Fay", "=1+1", "support"],
];

const tick = ({ page }, name) => page.getByRole("checkbox", { name, exact: true }).check();
const shows = ({ page }, words) => page.getByRole("main").getByText(words).first().waitFor();
const inDialog = ({ page }, name) => page.getByRole("dialog").getByRole("button", { name, exact: true });

async function openPerson(admin, name) {
  await admin.go("People");
  await admin.link(name).click();
  await admin.page.getByRole("heading", { name, level: 1 }).waitFor();
}

async function takeLink(admin) {
  const link = await admin.field("The new link").inputValue();
  await admin.press("Done");
  return link;
}

/** As Excel saves it in Western Europe. */
function chooseFile(admin, header, rows) {
  const quoted = (cell) => `"${cell.replaceAll('"', '""')}"`;
  const lines = rows.map(([name, ...rest]) => [name, `${name}@example.test`, ...rest].map(quoted).join(";"));
  const buffer = Buffer.from([`username;email;first name;last name;${header}`, ...lines].join("\r\n"), "latin1");
  return admin.field("Files").setInputFiles({ name: "staff.csv", mimeType: "text/csv", buffer });
}

async function importPeople(admin) {
  await admin.go("People");
  await admin.button("Import a file").click();
  await admin.look("import-empty");
  await chooseFile(admin, "Office", [...STAFF, STAFF[0]]);
  await admin.row("Error", "staff.csv:5").waitFor();
  assert.equal(await inDialog(admin, "Import").isDisabled(), true);
  await chooseFile(admin, "Office", STAFF);
  await admin.said("3 new people");
  await admin.row("Warning", "Office").waitFor();
  await admin.look("import-preview");
  await inDialog(admin, "Import 3 people").click();
  const lines = await admin.download("Download the links");
  assert.equal(lines.length, 4);
  await admin.look("import-done");
  await admin.press("Done");
  await admin.row("Dana Müller", "Invited").waitFor();
  await until(true, () => ask("accept", JSON.parse(lines.find((line) => line.includes("dana")).split(",")[1])));
  await until("refused", () => ask("opens", "dana"));
}

async function correctTheImport(admin) {
  await admin.button("Import a file").click();
  await chooseFile(admin, "Department", STAFF);
  await admin.select("Take the groups from", "Department");
  await admin.row("dana", "Groups", "sales").waitFor();
  await admin.said(`dana gains ${WIKI}`);
  await admin.look("import-corrections");
  assert.equal(await ask("wiki", "dana"), 403);
  await inDialog(admin, "Correct 3 people").click();
  await admin.press("Done");
  await until(200, () => ask("wiki", "dana"));
}

async function actOnASelection(admin) {
  await admin.select("Group", "support");
  await admin.button("Select all 2").click();
  await admin.button("Renew invitations").click();
  await inDialog(admin, "Renew").click();
  const link = await admin.field("The link of eli").inputValue();
  await admin.press("Done");
  await until(true, () => ask("accept", link));
  await until("refused", () => ask("opens", "eli"));

  await admin.select("Group", "All groups");
  await tick(admin, "Select Bob");
  await tick(admin, `Select Eli ${MARKUP}`);
  await admin.look("people-selected");
  await admin.button("Add to a group").click();
  await admin.fill({ Group: "Sales" });
  await admin.said(`bob, eli gain ${WIKI}`);
  await admin.press("Add");
  for (const user of ["bob", "eli"]) await until(200, () => ask("wiki", user));

  await tick(admin, "Select Bob");
  await tick(admin, `Select Eli ${MARKUP}`);
  await admin.button("Remove from a group").click();
  await admin.fill({ Group: "sales" });
  await admin.said(`bob, eli lose ${WIKI}`);
  await admin.press("Remove");
  for (const user of ["bob", "eli"]) await until(403, () => ask("wiki", user));
}

async function somebodyJoinsAndChanges(admin) {
  await admin.button("Invite a person").click();
  await admin.fill({ "User name": "gus", "E-mail": "gus@example.test", "First name": "Gus" });
  await tick(admin, "sales");
  await admin.said(`gus gains ${WIKI}`);
  await admin.look("invite");
  await inDialog(admin, "Invite").click();
  const link = await takeLink(admin);
  await until(true, () => ask("accept", link));
  await until("in", () => ask("opens", "gus"));

  await admin.button("Edit gus").click();
  await admin.fill({ "User name": "gustav", "E-mail": "gustav@example.test" });
  await admin.said("will take gustav for a new user");
  await admin.press("Rename");
  await until(["gustav", "gustav@example.test"], () => ask("known_as", "gus"));

  await admin.button("Edit gustav").click();
  await admin.page.getByRole("checkbox", { name: "sales", exact: true }).uncheck();
  await tick(admin, "support");
  await admin.said(`gustav loses ${WIKI}`);
  await admin.press("Save");
  await until(403, () => ask("wiki", "gus"));
}

async function forgottenPasswordAndLostPhone(admin) {
  const password = "a quite different password";
  await openPerson(admin, "Gus");
  await admin.confirm("Reset the password");
  const link = await takeLink(admin);
  await shows(admin, "They have yet to use their link for a new password");
  await until(true, () => ask("accept", link, password));
  await until("in", () => ask("opens", "gustav", SHOP, password));

  assert.equal(await ask("give_phone", "gustav"), 1);
  await until(true, async () => /Confirm that it is you/.test(await ask("opens", "gustav", SHOP, password)));
  await openPerson(admin, "Gus");
  await admin.row("Authenticator app").waitFor();
  await admin.confirm("Reset the factors");
  await admin.page.getByText(/sign a lost device out there too: grafana/).waitFor();
  await until("in", () => ask("opens", "gustav", SHOP, password));
}

async function whyIsBobRefused(admin) {
  await openPerson(admin, "Bob");
  await admin.select("Why can't they use", WIKI);
  await shows(admin, `Bob cannot use ${WIKI}. ${WIKI} admits only sales.`);
  await admin.row("Refused", WIKI).first().waitFor();
  await admin.look("person-refused");
  await admin.button(`Give them ${WIKI}`).click();
  await admin.fill({ "Last day": JUNE });
  await admin.said(`bob gains ${WIKI}`);
  await admin.press("Give access");
  await until(200, () => ask("wiki", "bob"));
  await admin.row("App", WIKI, "Allowed", "until Jun 30").waitFor();
  await admin.button(`Remove ${WIKI}`).click();
  await admin.said(`bob loses ${WIKI}`);
  await admin.press("Remove");
  await until(403, () => ask("wiki", "bob"));
}

async function aGroupUntilADay(admin) {
  await admin.link(MARKUP).click();
  await admin.page.getByRole("heading", { name: MARKUP, level: 1 }).waitFor();
  await admin.row("Bob").waitFor();
  await admin.go("Groups");
  await admin.row("sales", WIKI).waitFor();
  await admin.look("groups");
  await admin.link("sales").click();
  await admin.row(WIKI, "Behind Kith").waitFor();
  await admin.button("Add a member").click();
  await admin.fill({ Person: "bob@example.test", "Last day": JUNE });
  await admin.said(`bob gains ${WIKI}`);
  await admin.said("grafana keeps its own sessions");
  await admin.look("group-add");
  assert.equal(await ask("wiki", "bob"), 403);
  await admin.press("Add");
  await admin.row("Bob", "Jun 30").waitFor();
  await until(200, () => ask("wiki", "bob"));
  await admin.look("group");
  await admin.link("access review").click();
  await admin.row("bob", WIKI, "until Jun 30").waitFor();
  await admin.page.getByRole("checkbox", { name: "With the last use" }).click();
  await admin.row(SHOP, "None since").first().waitFor();
  await admin.look("last-use");
  await admin.page.goBack();
  await admin.page.goBack();

  await admin.button("Set the end of bob").click();
  await admin.fill({ "Last day": "" });
  await admin.press("Save");
  await admin.row("Bob", "No end").waitFor();
  await until(200, () => ask("wiki", "bob"));
}

async function theContractor(admin) {
  await admin.go("People");
  await admin.button("Invite a person").click();
  await admin.fill({ "User name": "hal", "E-mail": "hal@partner.test", "Last day": JUNE });
  await admin.choose("Guest");
  await tick(admin, WIKI);
  await admin.said(`hal gains ${WIKI}`);
  await until(0, () => admin.page.getByRole("dialog").getByText(`hal gains ${SHOP}`).count());
  await admin.look("invite-guest");
  await inDialog(admin, "Invite").click();
  const link = await takeLink(admin);
  await admin.row("hal", "Guest", "until Jun 30").waitFor();
  await until(true, () => ask("accept", link));
  await until("refused", () => ask("opens", "hal", SHOP));
  await until("in", () => ask("opens", "hal"));
  assert.deepEqual(new Date(await ask("end_of", "hal")), END_OF_JUNE);
  await admin.link("hal").click();
  await admin.select("Why can't they use", SHOP);
  await shows(admin, `${SHOP} admits everybody but guests.`);
  await admin.look("person-guest");
  await ask("let_time_pass", "hal");
  await until(false, async () => (await ask("wiki", "hal")) === 200);
  await openPerson(admin, "hal");
  await shows(admin, "To let them in again, edit the last day.");
}

async function aStolenLaptop(admin) {
  await until("in", () => ask("opens", "dana"));
  await openPerson(admin, "Dana Müller");
  await admin.confirm("End all sessions");
  await until(false, async () => (await ask("wiki", "dana")) === 200);
  await until("in", () => ask("opens", "dana"));
}

async function somebodyLeaves(admin) {
  const key = await ask("make_key", "dana");
  await until(200, () => ask("models", key));
  await openPerson(admin, "Dana Müller");
  await admin.page.getByRole("table", { name: "Keys for models" }).getByText("laptop").waitFor();
  await admin.look("person");
  await admin.button("Disable Dana Müller").click();
  await admin.said(`dana loses ${WIKI}`);
  await admin.fill({ Reason: "left the company" });
  await admin.look("disable");
  await admin.press("Disable");
  await shows(admin, "Reason: left the company");
  await until(401, () => ask("models", key));
  await until(false, async () => (await ask("wiki", "dana")) === 200);
}

async function theLastAdministrator(admin) {
  await openPerson(admin, "Alice");
  await admin.button("Add to a group").click();
  await admin.fill({ Group: "admin" });
  await admin.said("alice gains the role admin");
  await admin.press("Add");
  await admin.button("Remove admin").click();
  await admin.said("alice loses the role admin");
  await admin.said("alice is the last administrator");
  await admin.press("Cancel");
  // The question does not depend on the whole preview, which here never comes.
  await admin.page.route("**/access/preview", () => {}, { times: 1 });
  await admin.button("Remove admin").click();
  await admin.said("the node is still working it out");
  await admin.said("alice is the last administrator");
  await inDialog(admin, "Remove").click();
  await admin.page.locator(".dialog input:invalid").waitFor();
  await admin.look("last-administrator");
  await tick(admin, "I have read the warning, and want this");
  await admin.press("Remove");
  await admin.button("Remove admin").waitFor({ state: "detached" });
}

async function whoSignedIn(admin) {
  await admin.go("People");
  await admin.page.getByRole("columnheader", { name: "Last sign-in" }).waitFor();
  await admin.row("Dana Müller").locator("time").waitFor();
  await admin.link("Who signed in last week").click();
  for (const user of ["alice", "dana", "hal"]) await admin.row("Signed in", user, "127.0.0.1").first().waitFor();
  assert.deepEqual(admin.query(), { kind: "sign_in", outcome: "ok", since: "7d" });
}

const TASKS = [
  importPeople,
  correctTheImport,
  actOnASelection,
  somebodyJoinsAndChanges,
  forgottenPasswordAndLostPhone,
  whyIsBobRefused,
  aGroupUntilADay,
  theContractor,
  aStolenLaptop,
  somebodyLeaves,
  theLastAdministrator,
  whoSignedIn,
];

async function people(admin) {
  // The pages are the same on a cluster.
  admin.look = (await ask("is_cluster")) ? async () => {} : (name) => admin.checkEverywhere(name);
  await admin.enter();
  for (const task of TASKS) await step(task.name, () => task(admin));
}

await runTasks({ people });
