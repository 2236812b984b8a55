// Reads the lifecycle rules of a bucket, and says what they mean for some of its files.

import { mayCall, parse } from "../api.js";
import { s3 } from "../s3.js";
import { flag } from "../sign.js";
import { many } from "../view.js";
import { contains, isFolder } from "./paths.js";

/** @typedef {{rules: Element[], headers: Record<string, string>}} Lifecycle The headers belong to the configuration. */

const transitionHeader = "x-amz-transition-default-minimum-object-size";

/** Selects the elements of a rule that its sentences describe. */
const described = [
  "Rule > :is(ID, Status, Prefix, Filter, Expiration, NoncurrentVersionExpiration, AbortIncompleteMultipartUpload)",
  "Filter > Prefix",
  "Expiration > :is(Days, ExpiredObjectDeleteMarker)",
  "NoncurrentVersionExpiration > :is(NoncurrentDays, NewerNoncurrentVersions)",
  "AbortIncompleteMultipartUpload > DaysAfterInitiation",
].join();

/** Select the elements by which a rule deletes files, or old versions. */
export const deletesFiles = "Expiration > Days, Expiration > Date", deletesVersions = "NoncurrentDays";

/** @type {(rule: Element, name: string) => string} */
export const valueOf = (rule, name) => rule.querySelector(name)?.textContent || "";

/** @param {Element} rule */
export const nameOf = (rule) => valueOf(rule, "ID") || "without an ID";

/**
 * Returns no sentences for a rule with an element that they would omit.
 * @param {Element} rule
 * @returns {string[]}
 */
export function describeRule(rule) {
  if (![...rule.querySelectorAll("*")].every((node) => node.matches(described))) return [];
  const prefix = valueOf(rule, "Prefix"), count = (/** @type {string} */ name) => Number(valueOf(rule, name));
  const place = isFolder(prefix) ? `in ${prefix || "the whole bucket"}` : `whose path starts with ${prefix}`;
  const days = (/** @type {string} */ name) => many(count(name), "day"), newer = count("NewerNoncurrentVersions");
  return [
    count("Days") > 0 && `Delete files ${place} after ${days("Days")}.`,
    count("NoncurrentDays") > 0
      && `Permanently delete old versions ${place} ${days("NoncurrentDays")} after their replacement.`,
    newer > 0 && `Keep the newest ${many(newer, "old version")} of each file.`,
    valueOf(rule, "ExpiredObjectDeleteMarker") === "true" && `Remove delete markers ${place} when no version remains.`,
    count("DaysAfterInitiation") > 0 && `Abort unfinished uploads ${place} after ${days("DaysAfterInitiation")}.`,
  ].flatMap((sentence) => sentence || []);
}

/**
 * @param {string} bucket
 * @returns {Promise<Lifecycle>}
 */
export async function readLifecycle(bucket) {
  try {
    const response = await s3("GET", bucket, "", { parameters: { lifecycle: flag } });
    const minimum = response.headers.get(transitionHeader);
    const rules = [...parse(response.responseText).querySelectorAll("Rule")];
    return { rules, headers: minimum ? { [transitionHeader]: minimum } : {} };
  } catch (/** @type {any} */ error) {
    if (error.code === "NoSuchLifecycleConfiguration") return { rules: [], headers: {} };
    throw error;
  }
}

/**
 * Returns the enabled rules that apply to some files, or to any file in some folders.
 * @param {Element[]} rules
 * @param {string[]} keys
 * @param {string} action deletesFiles or deletesVersions, or both
 */
export const selectRules = (rules, keys, action) => rules.filter((rule) => {
  const prefix = valueOf(rule, "Prefix");
  return valueOf(rule, "Status") === "Enabled" && rule.querySelector(action)
    && keys.some((key) => !key || key.startsWith(prefix) || contains(key, prefix));
});

/**
 * Returns the current rules of a bucket, or undefined if the user is not allowed to read them.
 * @param {string} bucket
 * @returns {Promise<Element[] | undefined>}
 */
export async function readRules(bucket) {
  if (!await mayCall("s3:GetLifecycleConfiguration", `arn:aws:s3:::${bucket}`)) return undefined;
  const { rules } = await readLifecycle(bucket).catch((error) => {
    if (error.status !== 501) throw error;
    return { rules: [] };
  });
  return rules;
}

/**
 * Is selectRules for the result of readRules.
 * @param {string} bucket
 * @param {string[]} keys
 * @param {string} action
 */
export const findRules = (bucket, keys, action) =>
  readRules(bucket).then((rules) => rules && selectRules(rules, keys, action));

/** @param {Element} rule */
export const quoteRule = (rule) => `“${describeRule(rule).join(" ") || nameOf(rule)}”`;

/**
 * Returns a sentence that ends with the rules that findRules finds, or "".
 * @param {string} beginning
 * @param {string} bucket
 * @param {string[]} keys
 * @param {string} action
 */
export const warnOfRules = (beginning, bucket, keys, action) => findRules(bucket, keys, action).then(
  (rules) => (rules?.length ? `${beginning}: ${rules.map(quoteRule).join(" ")}` : ""),
  () => "The lifecycle rules could not be read.",
);
