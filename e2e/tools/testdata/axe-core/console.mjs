// Drives the console in Chromium. The test of Keycloak uses this module too.
import { execSync } from "node:child_process";
import axe from "axe-core";
import { chromium } from "playwright-core";

export const home = process.env.DOORWARD_ENDPOINT + "/console/";
export const browser = await chromium.launch({ executablePath: execSync("command -v chromium").toString().trim() });
export const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
export const see = (page, text) => page.getByText(text).first().waitFor();

// open returns a page without cookies.
export async function open(address = home) {
  const page = await browser.newPage({ reducedMotion: "reduce" });
  page.setDefaultTimeout(120_000);
  await page.goto(address);
  return page;
}

export async function signInWithKey(id = process.env.AWS_ACCESS_KEY_ID, secret = process.env.AWS_SECRET_ACCESS_KEY) {
  const page = await open();
  await page.fill("[name=id]", id);
  await page.fill("[name=secret]", secret);
  await press(page, "Sign in");
  await page.waitForSelector("#menu nav a");
  return page;
}

export async function visit(page, hash) {
  await page.evaluate((to) => location.hash === to || new Promise((resolve) => {
    addEventListener("hashchange", () => resolve(), { once: true });
    location.hash = to;
  }), hash);
  await page.waitForSelector("main:has(h1):not(:has([aria-busy]))");
}

// findViolations checks WCAG 2.2 AA in both color schemes.
export async function findViolations(page) {
  // The content security policy would block a script element.
  if (await page.evaluate("!window.axe")) await page.evaluate(axe.source);
  const options = { runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"], resultTypes: ["violations"] };
  const found = [];
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    const violations = await page.evaluate(async (given) => (await window.axe.run(given)).violations, options);
    found.push(...violations.map(({ id, nodes }) => `${page.url()} (${colorScheme}): ${id}: ${nodes[0].html}`));
  }
  return found;
}
