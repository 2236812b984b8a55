// The lifecycle rules of a bucket, which delete its files and old versions after some days.

import { mayCall, parse } from "../api.js";
import { findFolder } from "../components/pickers.js";
import { asSeen, dialog, risky } from "../form.js";
import { s3 } from "../s3.js";
import { asFolder } from "../sentence.js";
import { flag } from "../sign.js";
import { table } from "../table.js";
import { badge, button, element, many, note, section } from "../view.js";
import { isFolder } from "./paths.js";
import { deleteWarning } from "./versioning.js";
import { putConfiguration, text, xml } from "./xml.js";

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

/** The rules that the console can add. */
const kinds = {
  files: { title: "Delete old files", action: "Expiration", days: "Days" },
  versions: { title: "Delete old versions", action: "NoncurrentVersionExpiration", days: "NoncurrentDays" },
};

/** @type {(rule: Element, name: string) => string} */
const valueOf = (rule, name) => rule.querySelector(name)?.textContent || "";

/** @type {(node: Element) => string} */
const toXML = (node) => (node.children.length
  ? xml(node.localName, ...[...node.children].map(toXML))
  : text(node.localName, node.textContent || ""));

/**
 * Returns no sentences for a rule with an element that they would omit.
 * @param {Element} rule
 * @returns {string[]}
 */
function describeRule(rule) {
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
async function readLifecycle(bucket) {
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
 * @param {string} bucket
 * @param {Lifecycle} seen what the user saw; the change fails if that is outdated
 * @param {Element[]} rules
 */
async function writeRules(bucket, seen, rules) {
  const textsOf = (/** @type {Lifecycle} */ lifecycle) => lifecycle.rules.map(toXML);
  await asSeen(textsOf(seen), () => readLifecycle(bucket), textsOf);
  const document = xml("LifecycleConfiguration", ...rules.map(toXML));
  if (rules.length) await putConfiguration(bucket, "", "lifecycle", document, seen.headers);
  else await s3("DELETE", bucket, "", { parameters: { lifecycle: flag } });
}

/**
 * Adds a rule, or changes the days of the enabled rules for the same folder, because the shortest would prevail.
 * @param {Element[]} rules
 * @param {Element} wanted
 * @param {string} days the name of the element
 */
function mergeRule(rules, wanted, days) {
  const merged = rules.map((rule) => /** @type {Element} */ (rule.cloneNode(true)));
  const same = merged.filter((rule) => describeRule(rule).length)
    .filter((rule) => ["Status", "Prefix"].every((name) => valueOf(rule, name) === valueOf(wanted, name)))
    .flatMap((rule) => [...rule.querySelectorAll(days)]);
  same.forEach((node) => node.replaceChildren(valueOf(wanted, days)));
  return same.length ? merged : [...rules, wanted];
}

/**
 * @param {string} bucket
 * @param {Lifecycle} seen
 * @param {typeof kinds.files} kind
 * @param {() => void} again
 */
const setRule = async (bucket, seen, kind, again) => dialog({
  title: kind.title,
  text: [
    "The rule also applies to existing files. If they are old enough, it can delete them right away.",
    kind === kinds.files ? await deleteWarning(bucket, []) : "Deleted versions cannot be restored.",
  ],
  fields: [
    { name: "prefix", label: "Folder", placeholder: "The whole bucket", find: findFolder(() => bucket) },
    { name: "days", label: "Days", type: "number", min: 1, required: true },
  ],
  verb: "Save",
  danger: true,
  again,
  done: "The lifecycle rule is saved.",
  request: ({ prefix, days }) => parse(xml("Rule", text("ID", crypto.randomUUID()), text("Status", "Enabled"),
    xml("Filter", text("Prefix", asFolder(prefix))), xml(kind.action, text(kind.days, Number(days))))),
  sentence: (rule) => describeRule(rule)[0] || "Enter the number of days.",
  run: (rule) => writeRules(bucket, seen, mergeRule(seen.rules, rule, kind.days)),
});

/**
 * The section that lists, sets and deletes the rules.
 * @param {string} bucket
 */
export const lifecycleSetting = (bucket) => section("Lifecycle rules", async (/** @type {() => void} */ reload) => {
  const seen = await readLifecycle(bucket);
  const canChange = await mayCall("s3:PutLifecycleConfiguration", `arn:aws:s3:::${bucket}`);
  const cells = (/** @type {Element} */ rule) => {
    const sentences = describeRule(rule).join(" "), name = valueOf(rule, "ID") || "without an ID";
    const remove = () => writeRules(bucket, seen, seen.rules.filter((other) => other !== rule));
    return [
      [valueOf(rule, "Status") === "Disabled" && [badge("Disabled"), " "],
        sentences || `The console cannot show the rule ${name}. Use an S3 client to read or change it.`],
      canChange && sentences && risky("Delete", "the lifecycle rule", "It then deletes nothing more.", remove, reload),
    ];
  };
  return [
    seen.rules.length ? table(["Rule", ""], seen.rules, cells) : element("p", {}, "No lifecycle rules."),
    seen.rules.length > 0 && note("A rule stays in effect if its author loses the permission to delete."),
    canChange && element("div", { class: "buttons" },
      Object.values(kinds).map((kind) => button(kind.title, () => setRule(bucket, seen, kind, reload)))),
  ];
});
