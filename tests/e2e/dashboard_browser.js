// What the scenarios of dashboard.js share: Chromium, axe, and requests to the test that runs them.
import assert from "node:assert/strict";
import path from "node:path";
import readline from "node:readline";
import axe from "axe-core";
import { chromium } from "playwright-core";

const QUIET = ["--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"];
const replies = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();

/** Has the test do something outside the browser, and returns its reply. */
export async function ask(...words) {
  console.log(JSON.stringify(words));
  return JSON.parse((await replies.next()).value);
}

export class Dashboard {
  problems = [];

  constructor(page, origin) {
    this.page = page;
    this.origin = origin;
    page.setDefaultTimeout(40_000);
    page.on("pageerror", (error) => this.problems.push(String(error)));
    page.on("console", (message) => {
      // Chromium logs each 4xx response as well. A violation of the Content-Security-Policy has other words.
      const isResponse = message.text().startsWith("Failed to load resource");
      if (message.type() === "error" && !isResponse) this.problems.push(message.text());
    });
    page.on("request", (request) => {
      if (new URL(request.url()).origin !== origin) this.problems.push(`a request to ${request.url()}`);
    });
  }

  async signIn(key, page = "") {
    await this.page.goto(`${this.origin}/admin/dashboard${page}`);
    await this.page.getByLabel("Master key").fill(key);
    await this.page.keyboard.press("Enter");
    await this.page.locator(".topbar").waitFor();
  }

  async open(title) {
    await this.page.getByRole("navigation").getByRole("link", { name: title, exact: true }).click();
    await this.page.getByRole("heading", { name: title, level: 1 }).waitFor();
    await this.page.getByText("Loading…").first().waitFor({ state: "detached" });
  }

  button(name) {
    return this.page.getByRole("button", { name, exact: true });
  }

  /** The table row that has all these texts. */
  row(...texts) {
    return texts.reduce((rows, hasText) => rows.filter({ hasText }), this.page.locator("tbody tr"));
  }

  stat(name, value) {
    return this.page.locator(".stat", { hasText: name }).locator(".value").getByText(value, { exact: true });
  }

  async fill(fields) {
    for (const [label, value] of Object.entries(fields)) {
      const control = this.page.getByRole("dialog").getByLabel(label, { exact: true }).last();
      if (await control.evaluate((element) => element.matches("select"))) await control.selectOption(value);
      else await control.fill(value);
    }
  }

  async confirm(name) {
    await this.button(name).click();
    await this.page.getByRole("alertdialog").locator(".primary").click();
    await this.page.getByRole("alertdialog").waitFor({ state: "detached" });
  }

  /** Runs axe. KITH_SCREENSHOTS names a folder for a picture of each page that is checked. */
  async check(name) {
    if (process.env.KITH_SCREENSHOTS)
      await this.page.screenshot({ path: path.join(process.env.KITH_SCREENSHOTS, `${name}.png`), caret: "initial" });
    if (!(await this.page.evaluate(() => "axe" in window))) await this.page.evaluate(axe.source);
    const { violations } = await this.page.evaluate(() =>
      window.axe.run({ preload: false, resultTypes: ["violations"] }),
    );
    for (const { id, impact, nodes } of violations)
      if (impact === "serious" || impact === "critical")
        this.problems.push(`${name}: ${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
  }
}

export async function withDashboard(origin, scenario) {
  const args = ["--no-sandbox", "--disable-gpu", "--disable-quic", ...QUIET];
  const browser = await chromium.launch({ executablePath: "/usr/bin/chromium", args });
  const dashboard = new Dashboard(await browser.newPage({ viewport: { width: 1360, height: 900 } }), origin);
  try {
    await scenario(dashboard);
    assert.deepEqual(dashboard.problems, []);
  } catch (error) {
    console.error(dashboard.problems, await dashboard.page.locator("body").innerText());
    throw error;
  } finally {
    await browser.close();
    process.stdin.destroy();
  }
}
