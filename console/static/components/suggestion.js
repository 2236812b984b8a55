// A least-privilege policy for a user or role, from its recent requests.

import { might, query, v1 } from "../api.js";
import { copier, dialog } from "../form.js";
import { table } from "../table.js";
import { ago, button, element, go, note, when } from "../view.js";
import { allOrNone } from "./allornone.js";
import { resourceOf } from "./replay.js";

const maxCompared = 4e6; // pairs of lines

/**
 * Returns the lines of two texts, each marked as removed ("-"), added ("+") or common (" ").
 * @param {string} before
 * @param {string} after
 * @returns {string[][]}
 */
function diffLines(before, after) {
  const [a, b] = [before, after].map((text) => text.split("\n").filter(Boolean));
  if (a.length * b.length > maxCompared) return [...a.map((line) => ["-", line]), ...b.map((line) => ["+", line])];
  // common[i][j] is the length of the longest common subsequence of a from i and b from j.
  const common = Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1));
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      common[i][j] = a[i] === b[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
  }
  const lines = [];
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    if (a[i] === b[j]) {
      lines.push([" ", a[i++]]);
      j++;
    } else if (j === b.length || i < a.length && common[i + 1][j] >= common[i][j + 1]) {
      lines.push(["-", a[i++]]);
    } else {
      lines.push(["+", b[j++]]);
    }
  }
  return lines;
}

/**
 * @param {string} current
 * @param {string} suggested
 */
const diff = (current, suggested) => element("pre",
  { class: "diff", tabindex: 0, "aria-label": "Difference between the current and the suggested policy" },
  diffLines(current, suggested).map(([mark, line]) =>
    element({ "-": "del", "+": "ins" }[mark] || "span", {}, `${mark} ${line}\n`)));

/** @param {any[]} access */
const observed = (access) => element("details", {}, element("summary", { class: "note" }, "Observed access"),
  table(["Action", "Resource", "First used", "Last used"], access, (a) => [
    a.action, [resourceOf(a), a.omitted && note("Omitted: not allowed by the principal's own policies"),
      a.widened && note(`Widened: ${a.widened}`)],
    ago(a.first_used), ago(a.last_used),
  ]));

/**
 * Creates one managed policy for each document, and opens the first. It attaches nothing.
 * @param {string} name
 * @param {string[]} documents
 */
async function createPolicies(name, documents) {
  const names = documents.map((_, i) => (documents.length > 1 ? `${name}-${i + 1}` : name)), arns = {};
  await allOrNone(names, {
    list: async () => [], // CreatePolicy rejects a name that exists
    add: async (PolicyName) => {
      const PolicyDocument = documents[names.indexOf(PolicyName)];
      arns[PolicyName] = (await query("CreatePolicy", { PolicyName, PolicyDocument })).Policy.Arn;
    },
    remove: (PolicyName) => query("DeletePolicy", { PolicyArn: arns[PolicyName] }),
  });
  go("policies", arns[names[0]]);
}

/**
 * @param {string} kind
 * @param {string} name
 */
async function showSuggestion(kind, name) {
  const { documents, current = "", access, since, gaps, warnings = [] } =
    await v1("GET", [kind + "s", name, "suggested-policy"]);
  const creates = documents.length > 0 && might("iam:CreatePolicy");
  const text = [
    element("p", {}, documents.length > 0
      ? ["This policy covers the requests of ", name, " since ", when(since),
        ". Jobs that did not run in this period are not covered."]
      : [access.length > 0 ? "The principal's own policies allow none of its requests" : "No request is recorded",
        " since ", when(since), "."]),
    ...[...gaps, ...warnings].map((warning) => element("p", { class: "warning" }, warning)),
    documents.length > 1 && note(`It is split into ${documents.length} policies, which must be attached together.`),
    documents.length > 0 && diff(current, documents.join("")),
    documents.length > 0 && element("div", { class: "buttons" }, documents.map(
      (/** @type {string} */ document, /** @type {number} */ i) =>
        copier(document, documents.length > 1 ? `Copy policy ${i + 1}` : "Copy the policy"),
    )),
    access.length > 0 && observed(access),
  ].filter(Boolean);
  const title = `Suggested policy for ${name}`;
  if (!creates) return dialog({ title, text, verb: "Close", run: () => {} });
  return dialog({
    title, text, verb: "Create the policy", done: "The policy is created. It is not attached.",
    fields: [{
      name: "policyName", label: "Name", value: name + "-least-privilege", required: true,
      hint: "Nothing is attached or detached.",
    }],
    run: ({ policyName }) => createPolicies(policyName, documents),
  });
}

/**
 * Returns the button that shows a suggestion, if the caller is allowed to request one.
 * @param {"user" | "role"} kind
 * @param {string} name
 */
export const suggestButton = (kind, name) =>
  might("doorward:AnalyzeTraffic") && button("Suggest a policy", () => showSuggestion(kind, name));
