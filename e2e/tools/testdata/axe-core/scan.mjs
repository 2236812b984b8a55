// Scans the sign-in page, and each page that the menu and the tabs lead to.
import assert from "node:assert/strict";
import { browser, findViolations, open, signInWithKey, visit } from "./console.mjs";

const violations = [];

// scanAll also opens the first record of each list.
async function scanAll(page, ...more) {
  const hashes = new Set(["#/", "#/account", ...more]);
  for (const hash of hashes) {
    await visit(page, hash);
    violations.push(...await findViolations(page));
    const find = (selector) => page.locator(selector).evaluateAll((links) => links.map((link) => link.hash));
    const records = hash.split("/").length === 2 ? await find(`main a[href^="${hash}/"]`) : [];
    for (const next of [...await find("#menu nav a, .tabs a"), ...records.slice(0, 1)]) hashes.add(next);
  }
  console.log(`${hashes.size} pages:`, ...hashes);
  return hashes;
}

const welcome = await open();
await welcome.waitForSelector("[name=id]");
violations.push(...await findViolations(welcome));
assert((await scanAll(await signInWithKey(), "#/buckets/photos", "#/users/reader")).has("#/keys"));
assert((await scanAll(await signInWithKey(...process.argv.slice(2)))).has("#/buckets"));
await browser.close();
assert.equal(violations.length, 0, violations.join("\n"));
