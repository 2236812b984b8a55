// The sentences with which dialogs say what their requests will do.

import { untilWhen } from "./components/expiration.js";
import { element, listed } from "./view.js";

/** @type {Record<string, string>} */
const verbs = { read: "read", write: "upload to", delete: "delete from", versions: "read earlier versions in" };

/** @param {string} text */
export const strong = (text) => element("strong", {}, text);

/**
 * Describes kinds of access as verbs, as in "read and upload to".
 * @param {string[]} access
 */
export const describeVerbs = (access) => listed(access.map((kind) => verbs[kind]));

/**
 * Says who will be able to do what, where, and until when.
 * @param {any} who a text or elements
 * @param {string} doing
 * @param {string} place
 * @param {string | null} [expires]
 */
export const describeAccess = (who, doing, place, expires) =>
  [who, ` will be able to ${doing} `, strong(place), untilWhen(expires)];

/**
 * Describes the body of POST /v1/grants.
 * @param {any} who
 * @param {{bucket: string, prefix?: string, access: string[], expires?: string | null}} grant
 */
export const describeGrant = (who, { bucket, prefix, access, expires }) =>
  describeAccess(who, describeVerbs(access), prefix ? `${bucket}/${prefix}` : bucket, expires);

/**
 * Returns a folder as the store names it: with a slash at its end, and none at its start.
 * @param {string} typed
 */
export const asFolder = (typed) => typed.trim().replace(/^\/+/, "").replace(/[^/]$/, "$&/");
