// The review of a leaked key: the credentials that it issued, their changes, and their object accesses.

import { may, own, who } from "../api.js";
import { describeRequest } from "../operations.js";
import { table } from "../table.js";
import { badge, code, element, note, when } from "../view.js";
import { describeCoverage, describeResult, fetchPage } from "./accesslog.js";
import { accountNames } from "./accountnames.js";
import { ChangeSearch, mayRead, wordEntry } from "./changelog.js";

const maxEvents = 200; // of one key
const maxShown = 20; // rows of a table, before the rest is unfolded

/**
 * Shows the first rows of a table, and the others on request.
 * @param {string[]} titles
 * @param {any[]} records
 * @param {(record: any) => any[]} cells
 */
const foldedTable = (titles, records, cells) => [
  table(titles, records.slice(0, maxShown), cells),
  records.length > maxShown && element("details", {},
    element("summary", {}, `Show ${records.length - maxShown} more`), table(titles, records.slice(maxShown), cells)),
];

/**
 * @param {string} heading
 * @param {any[]} content
 */
const part = (heading, ...content) => element("section", {}, element("h3", {}, heading), content);

/**
 * @param {Record<string, any>} result
 * @param {boolean} isDryRun
 */
function credentials(result, isDryRun) {
  /** @type {Record<string, [string, string]>} */
  const outcomes = {
    ended: [isDryRun ? "Will end" : "Ended", isDryRun ? "" : "good"], kept: ["Kept", ""],
    unconfirmed: [isDryRun ? "Needs confirmation" : "Still works", "warn"],
    left: [isDryRun ? "Keeps working" : "Still works", "bad"],
  };
  const more = result.ended + result.unconfirmed + result.left - result.credentials.length;
  return part("Credentials",
    result.credentials.length === 0 ? note("No credential still works.") : foldedTable(
      ["Credential", "User", "Outcome"], result.credentials, (one) => [
        [(one.access_key_id || one.name) && code(one.access_key_id || one.name), note(one.kind)],
        one.user || `Account ${one.account}`,
        [
          badge(...outcomes[one.outcome]),
          one.outcome === "unconfirmed" && one.user && note("Belongs to another user"),
          one.reason && note(one.reason[0].toUpperCase() + one.reason.slice(1)),
          one.remedy && code(one.remedy),
        ],
      ]),
    more > 0 && note(`${more} more are not listed.`),
    result.untraced > 0 && note(`The issuer of ${result.untraced} older keys of other users is unknown.`),
    (result.notes || []).map((/** @type {string} */ text) => element("p", { class: "warning" }, text)));
}

/**
 * Lists the changes of a review, worded as in the log of changes.
 * @param {{changes: any[], missing: string[]}} review with the oldest change first
 * @param {string} [account] of the calls, unless it is the current account
 */
async function changes({ changes: calls, missing }, account) {
  if (calls.length === 0) return note(missing.length ? "Nothing found, but the review is incomplete." : "No changes.");
  const nameAccount = await accountNames(), bare = calls.map((call) => ({ call }));
  const entries = mayRead.some(may) ? await new ChangeSearch({}, { account }).addChanges(bare).catch(() => bare) : bare;
  return foldedTable(["Time", "Access key", "Change"], entries, ({ call, change }) => {
    const { text, remark } = wordEntry({ call, change }, nameAccount);
    return [
      when(call.time), [code(call.access_key), call.source && note(call.source)],
      [text, remark && `, ${remark}`, note("Request ", call.request)],
    ];
  });
}

/**
 * Returns a placeholder that its content replaces.
 * @param {Promise<any>} content
 */
function whenLoaded(content) {
  const placeholder = element("div", { "aria-busy": "true" }, note("Loading…"));
  content.then((loaded) => placeholder.replaceWith(element("div", {}, loaded)));
  return placeholder;
}

/**
 * Searches the access log for each key of a review.
 * @param {{access_keys: string[], since: string}} review
 * @param {string} [account] of the keys, unless it is the current account
 */
async function accesses({ access_keys: keys, since }, account) {
  if (keys.length === 0) return note("There is no credential to search for.");
  if (!who.s3_url) throw new Error("The access log needs a gateway, and its address in the setting s3_url.");
  const events = [], remarks = [];
  for (const key of keys) {
    for (let Marker, found = 0; ;) {
      const query = { access_key: key, signed_only: true, since, MaxItems: maxEvents, Marker };
      const page = await own(() => fetchPage(query, account));
      if (key === keys[0]) remarks.push(...describeCoverage(page));
      events.push(...page.events || []);
      found += page.events?.length || 0;
      Marker = page.marker;
      if (Marker && found >= maxEvents) remarks.push(note(`${key} has older requests: filter Requests by that key.`));
      if (!Marker || found >= maxEvents) break;
    }
  }
  events.sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
  return [
    events.length === 0 ? note("No requests in the access log.") : foldedTable(
      ["Time", "Access key", "Object", "Outcome"], events, (e) => [
        when(e.time), [code(e.access_key), note(e.remote)],
        [[e.bucket, e.key].filter(Boolean).join("/"), note(describeRequest(e))], describeResult(e),
      ]),
    remarks,
  ];
}

/**
 * Shows the response to a quarantine, or to its dry run.
 * @param {Record<string, any>} result
 * @param {boolean} isDryRun
 */
export function keyReview(result, isDryRun) {
  const { review } = result;
  const requests = accesses(review, result.account)
    .catch((error) => element("p", { class: "warning" }, `The requests are unknown. ${error.message}`));
  return element("div", { class: "stack review" },
    result.account && note("This key belongs to account ", code(result.account), "."),
    credentials(result, isDryRun),
    review.changes && part("Changes", whenLoaded(changes(review, result.account))),
    part("Requests", whenLoaded(requests)),
    review.missing.map((/** @type {string} */ text) => element("p", { class: "warning" }, text)));
}
