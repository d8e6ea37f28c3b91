// Three of a company's people on the day of the move. test_users_journey.py runs it.
// usage: node journey_company.js PASSWORD ACCOUNT WIKI GITEA DASHBOARD     KITH_SCREENSHOTS names a folder for pictures.
import assert from "node:assert/strict";
import { addAuthenticator, ask, Dashboard, withDashboard } from "./dashboard_browser.js";

const [password, account, wiki, gitea, dashboard] = process.argv.slice(2);

const follow = ({ page }, name) => page.getByRole("link", { name, exact: true }).click();

async function see(user, name, picture) {
  await user.page.getByRole("heading", { name, level: 1, exact: true }).waitFor();
  if (picture) await user.checkEverywhere(picture);
}

async function prepare(user) {
  user.page.removeAllListeners("request"); // a login passes several hosts, all of this machine
  // Gitea's pages log errors of their own on a busy machine.
  const note = user.problems.push.bind(user.problems);
  const push = (problem) => user.page.url().startsWith(gitea) || note(problem);
  Object.defineProperty(user.problems, "push", { value: push });
  await addAuthenticator(user.page);
  return user;
}

async function expectAtWiki({ page }, name, origin = wiki) {
  await page.goto(`${origin}echo`);
  assert.match(await page.locator("pre").innerText(), new RegExp(`"Remote-User", ?"${name}"`, "i"));
}

async function beginAtGitea({ page }) {
  await page.goto(`${gitea}user/settings`);
  await page.locator("a[href='/user/oauth2/kith']").click();
}

async function expectAtGitea({ page }, name) {
  await page.waitForURL(`${gitea}user/settings`);
  assert.equal(await page.inputValue("input#username"), name);
}

async function acceptInvitation(ann) {
  await ann.page.goto(await ask("link", "ann"));
  await see(ann, "Choose how to sign in", "invitation");
  await ann.button("Use a passkey").click();
  await see(ann, "Protect your account", "first-passkey");
  await ann.button("Add a passkey").click();
  await see(ann, "Your recovery codes", "recovery-codes");
  await ann.button("Continue").click();
  await see(ann, "Your account is ready", "ready");
  await follow(ann, "Continue");
  await see(ann, "Your account", "own-account");
  const tiles = await ann.page.locator(".tiles a").evaluateAll((links) => links.map((link) => link.href));
  assert.deepEqual(tiles, [wiki, gitea]);
  assert.equal(await ann.page.getByText("Application passwords").count(), 0);
  await expectAtWiki(ann, "ann");
  await beginAtGitea(ann);
  await expectAtGitea(ann, "ann");
}

async function keepWhatHeHad(bob) {
  const { page } = bob;
  await beginAtGitea(bob);
  await page.getByText("To continue to gitea").waitFor();
  await see(bob, "Sign in", "login");
  await page.getByLabel("Username").fill("bob@example.test");
  await page.getByLabel("Password").fill(password);
  await bob.button("Sign in").click();
  await see(bob, "Confirm that it is you", "code");
  await page.getByLabel("Code from").fill(await ask("code"));
  await bob.button("Verify").click();
  await expectAtGitea(bob, "bob-of-old");
  await expectAtWiki(bob, "bob");

  await page.goto(account);
  await page.getByLabel("Name of a new passkey").fill("Laptop");
  await bob.button("Add a passkey").click();
  await page.getByRole("listitem").getByText("Laptop").or(bob.button("Continue")).first().waitFor();
  await page.context().clearCookies();
  await beginAtGitea(bob);
  await follow(bob, "Sign in with a passkey");
  await expectAtGitea(bob, "bob-of-old");
}

async function forgetPassword(carol) {
  const { page } = carol;
  await page.goto(`${wiki}echo`);
  await follow(carol, "Forgot password?");
  await see(carol, "Forgot password?", "forgot");
  await page.getByLabel("Username or email address").fill("carol");
  await carol.button("Send the link").click();
  await see(carol, "Check your mail", "check-mail");
  const link = await ask("link", "carol");
  await page.goto(link);
  await see(carol, "Choose a password", "reset");
  for (const field of await page.getByLabel("New password").all()) await field.fill("plum orchard under snow");
  await carol.button("Save the password").click();
  await see(carol, "Your password was reset");
  await expectAtWiki(carol, "carol");
  await page.goto(link);
  await see(carol, "This link no longer works", "used-link");
}

async function addApplication(ann, bob) {
  await ann.page.goto(dashboard);
  await follow(ann, "Sign in with your account");
  await ann.page
    .locator(".topbar")
    .getByText(/^ann.* · admin/i)
    .waitFor();
  await ann.open("People");
  await ann.row("Of bob", "2 factors").waitFor();
  await ann.check("forty-users");
  await ann.open("Applications");
  await ann.button("Add an application").click();
  await ann.page.getByRole("radio", { name: "Behind Kith", exact: true }).click();
  await ann.fill({ Host: "ci.localhost", Upstream: await ask("upstream") });
  await ann.page.getByRole("checkbox", { name: "staff", exact: true }).check();
  await ann.button("Continue").click();
  await ann.button("Add").click();
  await ann.page.getByRole("heading", { name: "ci.localhost is added" }).waitFor();
  await expectAtWiki(bob, "bob", account.replace("localhost", "ci.localhost"));
}

await withDashboard(new URL(dashboard).origin, async (ann) => {
  const another = async () => prepare(new Dashboard(await ann.page.context().browser().newPage(), account));
  const [bob, carol] = [await another(), await another()];
  await acceptInvitation(await prepare(ann));
  await keepWhatHeHad(bob);
  await forgetPassword(carol);
  await addApplication(ann, bob);
  assert.deepEqual([...bob.problems, ...carol.problems], []);
});
