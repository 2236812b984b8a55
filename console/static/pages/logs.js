// The two logs: S3 requests, and changes to identities, access and settings.

import { may } from "../api.js";
import { element, filters, keepFilters, note, soon, title } from "../view.js";
import { accessLog, maySearchLog } from "../components/accesslog.js";
import { mayRead } from "../components/changelog.js";
import { changeLog } from "../components/changes.js";

/**
 * Shows a log below a field that limits it to one access key and the credentials that the key issued.
 * @param {string} description
 * @param {(subject: {accessKey?: string}) => HTMLElement} showLog
 */
function withKeyFilter(description, showLog) {
  const accessKey = filters().get("key") || undefined;
  let log = showLog({ accessKey });
  const filter = /** @type {HTMLInputElement} */ (element("input", {
    type: "search", "aria-label": "Filter by access key ID", placeholder: "Filter by access key ID",
    autocapitalize: "none", spellcheck: "false", value: accessKey,
    oninput: soon(() => {
      keepFilters({ key: filter.value.trim() });
      const filtered = showLog({ accessKey: filter.value.trim() || undefined });
      log.replaceWith(filtered);
      log = filtered;
    }),
  }));
  return [title("Logs", filter), note(description), log];
}

export function requestsPage() {
  if (maySearchLog()) return withKeyFilter("S3 requests to buckets and files, from the access log.", accessLog);
  return [title("Logs"), element("section", {}, note(may("doorward:SearchAccessLog")
    ? "The log of requests needs a gateway, and its address in the setting s3_url."
    : "The log of requests needs the permission doorward:SearchAccessLog."))];
}

export function changesPage() {
  if (!mayRead.some(may)) return [title("Logs"), note("Your changes to your own service accounts."), changeLog()];
  return withKeyFilter(
    "Changes to identities, access and settings. To undo a change, you need the permissions to make it yourself.",
    changeLog);
}
