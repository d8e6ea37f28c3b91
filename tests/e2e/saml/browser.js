// A person with Chromium, between Kith and identity providers on another site.
//
//   node browser.js KITH_ORIGIN SAMLP_ORIGIN SIMPLESAMLPHP_ORIGIN      prints what each scenario saw, as JSON
import { chromium } from "playwright-core";

const [kith, samlp, php] = process.argv.slice(2);

async function arrival(page) {
  await page.waitForURL(`${kith}/echo/**`);
  const headers = new Map(JSON.parse(await page.textContent("pre")).headers.map(([k, v]) => [k.toLowerCase(), v]));
  return { target: page.url().slice(kith.length), email: headers.get("x-email") };
}

async function signIn(page, url) {
  await page.goto(url, { waitUntil: "commit" });
  await page.fill("input[name=username]", "bea");
  await page.fill("input[name=password]", "secret");
  await page.press("input[name=password]", "Enter");
  return arrival(page);
}

async function asksForPassword(page) {
  await page.goto(`${kith}/echo/php`, { waitUntil: "commit" });
  await page.waitForSelector("input[name=password]");
  return true;
}

const scenarios = {
  async samlp(page) {
    await page.goto(`${kith}/echo/samlp?q=1`, { waitUntil: "commit" });
    return arrival(page);
  },
  async samlpTile(page) {
    await page.goto(`${samlp}/tile`, { waitUntil: "commit" });
    return arrival(page);
  },
  async php(page) {
    const first = await signIn(page, `${kith}/echo/php?q=1`);
    await page.goto(`${kith}/logout`);
    return { ...first, heading: await page.textContent("h1"), endedAtBoth: await asksForPassword(page) };
  },
  async phpBegins(page) {
    const first = await signIn(
      page,
      `${php}/saml2/idp/SSOService.php?spentityid=urn:kith:php&RelayState=/echo/php/tile`,
    );
    await page.goto(`${php}/saml2/idp/SingleLogoutService.php?ReturnTo=${php}/logout.php`);
    return { ...first, returned: page.url() === `${php}/logout.php`, endedAtBoth: await asksForPassword(page) };
  },
};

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
    "--host-resolver-rules=MAP *.localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
  ],
});
const results = {};
try {
  for (const [name, scenario] of Object.entries(scenarios)) {
    const context = await browser.newContext();
    context.setDefaultTimeout(40_000);
    const page = await context.newPage();
    try {
      results[name] = await scenario(page);
    } catch (error) {
      results[name] = { failed: `${error.stack}\n${page.url().slice(0, 90)}: ${await page.innerText("body")}` };
    }
    await context.close();
  }
} finally {
  await browser.close();
}
console.log(JSON.stringify(results));
