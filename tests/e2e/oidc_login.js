// A person with a real browser opens a client of the OpenID provider, signs in and allows it.
//
//   node oidc_login.js ORIGIN PASSWORD      prints what was seen as JSON
import { chromium } from "playwright-core";

const [origin, password] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: "/usr/bin/chromium",
  args: [
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1",
  ],
});
try {
  const page = await browser.newPage();
  const problems = [];
  page.on("console", (message) => {
    if (message.type() === "error" && !message.location().url.endsWith("/favicon.ico")) problems.push(message.text());
  });
  page.on("pageerror", (error) => problems.push(String(error)));

  await page.goto(`${origin}/echo`);
  await page.fill("input[name=username]", "alice");
  await page.fill("input[name=password]", password);
  await page.click("button[type=submit]");
  await page.waitForSelector("button[value=allow]");
  const consent = await page.textContent("main");
  await page.click("button[value=allow]");
  await page.waitForURL(`${origin}/echo`);
  console.log(JSON.stringify({ consent, application: await page.textContent("body"), problems }));
} finally {
  await browser.close();
}
