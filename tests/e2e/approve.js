// A user approves a call of a tool, in Chromium. Prints the text of the page that asks.
// usage: node approve.js URL USER PASSWORD
import { withDashboard } from "./dashboard_browser.js";

const [url, user, password] = process.argv.slice(2);

await withDashboard(new URL(url).origin, async (browser) => {
  const { page } = browser;
  await page.goto(url);
  await page.getByLabel("Username").fill(user);
  await page.getByLabel("Password").fill(password);
  await browser.button("Sign in").click();
  await browser.button("Approve").waitFor();
  await browser.checkEverywhere("approval");
  console.log(await page.locator("body").innerText());
  await browser.button("Approve").click();
  await page.getByRole("heading", { name: "Approved" }).waitFor();
});
