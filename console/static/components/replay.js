// Replay in the policy editor: which recent requests a document would deny once it is saved.

import { may, v1 } from "../api.js";
import { ago, badge, code, element, many, note, when } from "../view.js";

/**
 * @typedef {{action: string, parameters: Record<string, string>}} Change
 * @typedef {{action?: string, resource?: string, prefix?: boolean, last_used: string}} Access
 * @typedef {Access & {verdict: string, kind: string, name?: string, account?: string, reason: string}} Finding
 */

const maxFindings = 20; // that are shown

/**
 * Returns the bucket, object or prefix of an access.
 * @param {Access} access
 */
export const resourceOf = ({ resource, prefix }) => (resource ? code(resource + (prefix ? "*" : "")) : "");

/**
 * Returns the note about the end of the observed period.
 * @param {string} until
 */
export const untilNote = (until) => note("Requests after ", when(until, "medium"), " may not be recorded yet.");

/** @param {Finding} f */
const findingLine = (f) => element("li", {},
  f.verdict === "denied" ? badge("Denied", "bad") : badge("Cannot tell", "warn"), " ",
  element("strong", {}, f.name || f.kind), f.account && ` (account ${f.account})`, ": ",
  f.action?.replace(/^s3:/, "") || "other requests", f.resource && [" in ", resourceOf(f)],
  ", last used ", element("span", { class: "day-of-use" }, ago(f.last_used)),
  note(f.reason));

/**
 * Replays a change and returns the elements that report the result. Nothing is saved.
 * @param {Change} change
 * @returns {Promise<any[]>}
 */
export async function replayReport(change) {
  if (!may("doorward:GetAccessSummary")) return [];
  let report;
  try {
    report = await v1("POST", ["replay"], { body: { changes: [change] } });
  } catch (error) {
    return [element("p", { class: "warning" }, `Cannot tell which recent requests this would deny. ${error.message}`)];
  }
  const { verdict, findings, gaps, since, until } = report;
  const heading = {
    denied: element("p", { class: "problem" }, "Saving would deny requests that were made since ", when(since), "."),
    unaffected: note(badge("Unaffected", "good"), " Saving would deny no request recorded since ", when(since), "."),
  }[verdict] || element("p", { class: "warning" }, "Cannot tell whether saving would deny recent requests.");
  return [
    heading,
    findings.length > 0 && element("ul", { class: "findings" }, findings.slice(0, maxFindings).map(findingLine)),
    findings.length > maxFindings && note(`${many(findings.length - maxFindings, "more finding")} not shown.`),
    ...gaps.map((/** @type {string} */ gap) => note(gap)),
    untilNote(until),
  ].filter(Boolean);
}
