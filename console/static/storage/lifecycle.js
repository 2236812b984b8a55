// The lifecycle rules of a bucket, which delete its files and old versions after some days.

import { mayCall, parse } from "../api.js";
import { findFolder } from "../components/pickers.js";
import { asSeen, dialog, risky } from "../form.js";
import { mayList, objectsIn, s3 } from "../s3.js";
import { asFolder } from "../sentence.js";
import { flag } from "../sign.js";
import { table } from "../table.js";
import { badge, button, element, listed, many, note, section } from "../view.js";
import { describeRule, nameOf, quoteRule, readLifecycle, selectRules, valueOf } from "./rules.js";
import { deleteWarning } from "./versioning.js";
import { putConfiguration, text, xml } from "./xml.js";

/** @typedef {import("./rules.js").Lifecycle} Lifecycle */

const maxDays = 36500;

/** The rules that the console can add. */
const kinds = {
  files: { title: "Delete old files", action: "Expiration", days: "Days" },
  versions: { title: "Delete old versions", action: "NoncurrentVersionExpiration", days: "NoncurrentDays" },
};

/** @type {(node: Element) => string} */
const toXML = (node) => (node.children.length
  ? xml(node.localName, ...[...node.children].map(toXML))
  : text(node.localName, node.textContent || ""));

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
 * Returns the enabled rules with the same folder and action. A second such rule would not help: the shortest prevails.
 * @param {Element[]} rules
 * @param {Element} wanted
 * @param {string} days the name of the element
 */
const findSame = (rules, wanted, days) => rules.filter((rule) => describeRule(rule).length && rule.querySelector(days)
  && ["Status", "Prefix"].every((name) => valueOf(rule, name) === valueOf(wanted, name)));

/**
 * Adds a rule, or changes only the days of the rules that findSame returns.
 * @param {Element[]} rules
 * @param {Element} wanted
 * @param {string} days
 */
function mergeRule(rules, wanted, days) {
  const merged = rules.map((rule) => /** @type {Element} */ (rule.cloneNode(true)));
  const same = findSame(merged, wanted, days);
  same.forEach((rule) => rule.querySelector(days)?.replaceChildren(valueOf(wanted, days)));
  return same.length ? merged : [...rules, wanted];
}

/**
 * Names the rules for an enclosing folder that delete the files or versions of a rule earlier, or returns "".
 * @param {Element[]} rules
 * @param {Element} rule
 */
function describeShorter(rules, rule) {
  const prefix = valueOf(rule, "Prefix");
  const shorter = Object.values(kinds).flatMap(({ action, days }) => selectRules(rules, [prefix], `${action} > ${days}`)
    .filter((other) => describeRule(other).length && prefix.startsWith(valueOf(other, "Prefix")))
    .filter((other) => Number(valueOf(other, days)) < Number(valueOf(rule, days))));
  return shorter.length ? `A shorter rule prevails: ${[...new Set(shorter)].map(quoteRule).join(" ")}` : "";
}

/**
 * Reports whether a folder is known to have no files.
 * @param {string} bucket
 * @param {string} prefix
 */
async function isEmptyFolder(bucket, prefix) {
  if (!prefix || !await mayList(bucket, prefix, "/")) return false;
  const { value } = await objectsIn(bucket, prefix).next();
  return !value?.length;
}

/**
 * Says what saving a rule will do.
 * @param {string} bucket
 * @param {Element[]} rules
 * @param {Element} wanted
 * @param {string} days
 */
async function describeChange(bucket, rules, wanted, days) {
  const [sentence] = describeRule(wanted), prefix = valueOf(wanted, "Prefix"), same = findSame(rules, wanted, days);
  if (!sentence) return "Enter the number of days.";
  const changes = same.map((rule) =>
    `the rule ${nameOf(rule)} from ${valueOf(rule, days)} to ${many(Number(valueOf(wanted, days)), "day")}`);
  return [
    sentence,
    changes.length > 0 && `This changes ${listed(changes)}.`,
    describeShorter(rules.filter((rule) => !same.includes(rule)), wanted),
    await isEmptyFolder(bucket, prefix).catch(() => false) && `The folder ${prefix} has no files. Check its name.`,
  ].filter(Boolean).join(" ");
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
    kind === kinds.files ? await deleteWarning(bucket, [""]) : "Deleted versions cannot be restored.",
  ],
  fields: [
    { name: "prefix", label: "Folder", placeholder: "The whole bucket", find: findFolder(() => bucket) },
    { name: "days", label: "Days", type: "number", min: 1, max: maxDays, required: true },
  ],
  verb: "Save",
  danger: true,
  again,
  done: "The lifecycle rule is saved.",
  request: ({ prefix, days }) => parse(xml("Rule", text("ID", crypto.randomUUID()), text("Status", "Enabled"),
    xml("Filter", text("Prefix", asFolder(prefix))), xml(kind.action, text(kind.days, Number(days))))),
  sentence: (rule) => describeChange(bucket, seen.rules, rule, kind.days),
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
    const sentences = describeRule(rule).join(" "), name = nameOf(rule);
    const isDisabled = valueOf(rule, "Status") === "Disabled";
    const effects = [
      `This deletes all parts of the rule ${name}:`,
      element("ul", {}, describeRule(rule).map((sentence) => element("li", {}, sentence))),
    ];
    const remove = () => writeRules(bucket, seen, seen.rules.filter((other) => other !== rule));
    return [
      [isDisabled && [badge("Disabled"), " "],
        sentences || `The console cannot show the rule ${name}. Use an S3 client to read or change it.`,
        sentences && note(`Rule ${name}. `, !isDisabled && describeShorter(seen.rules, rule))],
      canChange && sentences && risky("Delete", "the lifecycle rule", effects, remove, reload),
    ];
  };
  return [
    seen.rules.length ? table(["Rule", ""], seen.rules, cells) : element("p", {}, "No lifecycle rules."),
    seen.rules.length > 0 && note("A rule stays in effect if its author loses the permission to delete."),
    canChange && element("div", { class: "buttons" },
      Object.values(kinds).map((kind) => button(kind.title, () => setRule(bucket, seen, kind, reload)))),
  ];
});
