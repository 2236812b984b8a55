// The entries of a folder: its files, its deleted files, their order, and the search in subfolders.

import { Refusal } from "../api.js";
import { icon } from "../icons.js";
import { mayList, objectsIn, versionsOf } from "../s3.js";
import { element, link, note, number, problem } from "../view.js";
import { baseName, isFolder, pageOf } from "./paths.js";

/** @typedef {import("./paths.js").Entry} Entry */
/** @typedef {AsyncGenerator<Entry[], void>} Pages */
/** @typedef {{column: "key" | "size" | "modified", descending: boolean}} Order */

const pageSize = 1000, maxSearched = 10000, maxFound = 50;

/**
 * Yields the entries whose keys start with a prefix. A user who is not allowed to list them gets the entries that
 * the user's policies name.
 * @param {string} bucket
 * @param {string} prefix
 * @param {string[]} named paths that include the bucket
 * @param {boolean} expectsDenial the user has other permissions here, such as upload only
 * @param {import("../s3.js").Traits} traits
 * @returns {Pages}
 */
export async function* currentEntries(bucket, prefix, named, expectsDenial, traits) {
  const isAllowed = await mayList(bucket, prefix, "/");
  if (!isAllowed && named.length) {
    yield named.map((path) => ({ key: path.slice(bucket.length + 1) })).filter(({ key }) => key.startsWith(prefix));
  } else if (!isAllowed && expectsDenial) {
    throw new Refusal("AccessDenied", "You are not allowed to list this folder.");
  } else {
    // Without any permission, the request is still sent. That records the denial, for the user and for administrators.
    yield* objectsIn(bucket, prefix, "/", traits);
  }
}

/**
 * Yields the files whose newest version is a delete marker, including those in subfolders.
 * @param {string} bucket
 * @param {string} prefix
 * @returns {Pages}
 */
export async function* deletedEntries(bucket, prefix) {
  for await (const page of versionsOf(bucket, prefix)) {
    yield page.filter(({ latest, size }) => latest && size === undefined);
  }
}

/**
 * Yields entries in an order, folders first. S3 lists only by ascending key, so any other order reads all pages first.
 * @param {Pages} pages
 * @param {Order} order
 * @param {(count: number) => boolean} proceed receives the number of entries read; false cancels
 * @returns {Pages}
 */
export async function* sorted(pages, { column, descending }, proceed) {
  if (column === "key" && !descending) return yield* pages;
  /** @type {Entry[]} */
  const entries = [];
  for await (const page of pages) if (!proceed(entries.push(...page))) return;
  /** @type {(a: Entry, b: Entry) => number} */
  const compare = ({ [column]: a = 0 }, { [column]: b = 0 }) => (a < b ? -1 : a > b ? 1 : 0) * (descending ? -1 : 1);
  entries.sort((a, b) => Number(isFolder(b.key)) - Number(isFolder(a.key)) || compare(a, b));
  for (let start = 0; start < entries.length; start += pageSize) yield entries.slice(start, start + pageSize);
}

/**
 * Searches for the names that contain a text, in a folder and its subfolders. It omits the entries of the folder that
 * begin with the text, because the list shows them.
 * @param {string} bucket
 * @param {string} prefix
 * @param {string} text
 * @returns {HTMLElement}
 */
export function searchNames(bucket, prefix, text) {
  const isListed = (/** @type {string} */ key) =>
    key.startsWith(prefix + text) && !key.slice(prefix.length + text.length, -1).includes("/");
  const isMatch = (/** @type {Entry} */ { key }) =>
    !isListed(key) && baseName(key).toLowerCase().includes(text.toLowerCase());
  const results = element("div", {}, note("Searching for other matches…"));
  const item = (/** @type {Entry} */ { key }) => element("li", {},
    icon(isFolder(key) ? "folder" : "file"),
    element("div", {}, link(key.slice(prefix.length), ...pageOf(bucket, key))));
  const search = async () => {
    /** @type {Entry[]} */
    const found = [];
    let searched = 0;
    for await (const page of await mayList(bucket, prefix, "") ? objectsIn(bucket, prefix, "") : []) {
      found.push(...page.filter(isMatch));
      if ((searched += page.length) >= maxSearched || found.length >= maxFound) break;
    }
    results.replaceChildren(
      note(searched >= maxSearched && `Only the first ${number(maxSearched)} files were searched. `,
        found.length >= maxFound && `Only the first ${maxFound} matches are shown. `,
        found.length > 0 ? "Matches in this folder and its subfolders:" : "No further matches."),
      element("ul", { class: "lines-with" }, found.slice(0, maxFound).map(item)));
  };
  search().catch((error) => results.replaceChildren(problem(error)));
  return results;
}
