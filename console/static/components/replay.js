// Replay in editors and dialogs: which recent requests a change would deny once it is saved.

import { may, v1 } from "../api.js";
import { ago, badge, code, element, many, note, when } from "../view.js";
import { affectsCaller, ownAccessWarning } from "./ownaccess.js";

/**
 * @typedef {{action: string, parameters?: Record<string, string>, body?: object}} Change
 * @typedef {{action?: string, resource?: string, prefix?: boolean, last_used: string}} Access
 * @typedef {Access & {verdict: string, kind: string, name?: string, account?: string, reason: string}} Finding
 */

const maxFindings = 20; // that are shown

/**
 * Returns the bucket, object or prefix of an access.
 * @param {Access} access
 */
export const resourceOf = ({ resource, prefix }) => (resource ? code(resource + (prefix ? "*" : "")) : "");

/** @param {Finding} f */
const findingLine = (f) => element("li", {},
  f.verdict === "denied" ? badge("Denied", "bad") : badge("Cannot tell", "warn"), " ",
  f.kind === "policy" && "Sessions with ", element("strong", {}, f.name || f.kind),
  f.account && ` (account ${f.account})`, ": ",
  f.action?.replace(/^s3:/, "") || "other requests", f.resource && [" in ", resourceOf(f)],
  ", last used ", element("span", { class: "day-of-use" }, ago(f.last_used)),
  note(f.reason));

/**
 * Replays changes and returns the elements that report the result. Nothing is saved.
 * @param {...Change} changes
 * @returns {Promise<any[]>}
 */
export async function replayReport(...changes) {
  if (!may("doorward:AnalyzeTraffic")) return [];
  let report;
  try {
    report = await v1("POST", ["replay"], { body: { changes } });
  } catch (error) {
    return [element("p", { class: "warning" }, `Cannot tell which recent requests this would deny. ${error.message}`)];
  }
  const { verdict, findings, gaps, since } = report;
  const heading = {
    denied: element("p", { class: "problem" }, "Saving would deny requests that were made since ", when(since), "."),
    unaffected: note(badge("Unaffected", "good"), " Saving would deny no request recorded since ", when(since), "."),
  }[verdict] || element("p", { class: "warning" }, "Cannot tell whether saving would deny recent requests.");
  return [
    heading,
    findings.length > 0 && element("ul", { class: "findings" }, findings.slice(0, maxFindings).map(findingLine)),
    findings.length > maxFindings && note(`${many(findings.length - maxFindings, "more finding")} not shown.`),
    ...gaps.map((/** @type {string} */ gap) => note(gap)),
  ].filter(Boolean);
}

/**
 * Returns the part of a dialog that reports the replay of its changes, and whether they concern the caller. The dialog
 * can be confirmed before the report arrives.
 * @param {Change[] | ((dialog: HTMLElement) => Change[])} changes a function is called again after each input
 */
export function replayOf(changes) {
  const verdicts = element("div", { class: "remarks replay", "aria-live": "polite" });
  let latest = "";
  const update = async (/** @type {HTMLElement} */ dialog) => {
    const all = Array.isArray(changes) ? changes : changes(dialog), key = JSON.stringify(all);
    if (key === latest) return;
    latest = key;
    const isReplayed = all.length > 0 && may("doorward:AnalyzeTraffic");
    verdicts.replaceChildren(...(isReplayed ? [note("Checking recent requests…")] : []));
    const warnings = await affectsCaller(all) ? [ownAccessWarning()] : [];
    if (key !== latest) return;
    verdicts.prepend(...warnings);
    const report = isReplayed ? await replayReport(...all) : [];
    if (key === latest) verdicts.replaceChildren(...warnings, ...report);
  };
  queueMicrotask(() => { // by then it is in its dialog
    const dialog = verdicts.closest("dialog");
    dialog?.addEventListener("input", () => update(dialog));
    if (dialog) update(dialog);
  });
  return verdicts;
}
