// Explains an authorization decision.

import { dialog } from "../form.js";
import { table } from "../table.js";
import { badge, code, element, note } from "../view.js";
import { deed, describeImplicitDeny, given, pathOf, placeOf } from "../words.js";
import { describeCredential } from "./credential.js";

/** @type {Record<string, string>} */
export const layers = {
  "service-control": "Service control policies",
  identity: "Identity policies",
  parent: "Policies of the service account's user",
  boundary: "Permissions boundary",
  session: "Session policy", resource: "Bucket policy",
};
const verdicts = { ALLOW: ["Allowed", "good"], DENY: ["Denied", "bad"], NEED: ["Conditional", ""] };

// where a word of the API says too little
const results = { open: "depends on condition keys", "has no say": "does not apply" };

/** @param {Record<string, any>} by */
export const statement = (by) =>
  by && [
    code(by.policy),
    ` statement ${by.index + 1}${by.sid ? ` (${by.sid})` : ""}${by.line ? `, line ${by.line}` : ""}`,
  ];

/**
 * miss says why a statement does not apply.
 * @param {Record<string, any>} m
 * @param {string} name
 * @param {any} [grant] what the statement's policy grants
 */
const miss = (m, name, grant) => grant
  ? element("li", {}, `${name} can ${given[grant.access]} `, code(pathOf(grant)), ".")
  : element("li", {},
    code(m.statement.policy),
    m.element === "Action"
      ? " allows only "
      : m.element === "Resource" ? " applies to "
        : ` requires that ${m.key || m.element} is ${m.none ? "none of " : ""}`,
    code(m.expected.map(placeOf).join(", ")),
    m.element === "Resource" || m.element === "Action"
      ? "."
      : m.got ? [", but the value was ", code(m.got.join(", ")), "."] : ", but the request had no value.",
    m.note && ` ${m.note}.`);

/**
 * explained renders a decision: a summary sentence, the closest matching statements, and the policy details.
 * @param {Record<string, any>} x
 * @param {string} [name]
 */
export function explained(x, name = "This caller") {
  const [word, mood] = verdicts[x.needs_file_permissions || x.depends_on ? "NEED" : x.effect];
  const near = x.layers.flatMap((layer) => layer.near || []);
  const what = [` ${deed(x.action)} `, code(placeOf(x.resource) || "all")];
  const isOwnPolicy = x.layer === "identity" && x.layers.some(({ layer }) => layer === "parent");
  const denial = isOwnPolicy ? "The service account's policy does not allow this." : describeImplicitDeny(x.layer);
  const because = x.fault
    ? `The access key is rejected before policies are evaluated: ${x.fault}.`
    : x.missing ? ["The result depends on ", code(x.missing.join(", ")), ". Enter the missing values."]
      : x.by
        ? [x.effect === "DENY" ? "Explicitly denied by " : "Allowed by ", statement(x.by), "."]
        : x.effect === "DENY" ? denial : "";
  return element("div", { class: "verdict" },
    element("p", {},
      badge(word, mood),
      ` ${name} ${x.effect === "ALLOW" ? "can" : x.effect === "DENY" ? "cannot" : "can, depending on the request,"}`,
      what,
      x.needs_file_permissions && ", if the file permissions allow it",
      x.depends_on && [", unless a condition on ", code(x.depends_on.join(" or ")), " denies it"],
      ". ",
      because),
    x.credential && name !== "You" && note(describeCredential(x.credential)),
    x.told && note(x.told),
    near.length > 0 && [
      element("h3", {}, "Closest matches"),
      element("ul", {}, near.slice(0, 3).map((m) => miss(m, name, x.grants?.[m.statement.policy]))),
    ],
    element("details", {},
      element("summary", { class: "note" }, "Policy details"),
      table(["Layer", "Result", "Statement"], x.layers, (l) => [
        layers[l.layer] || l.layer, results[l.verdict] || l.verdict, statement(l.by) || "",
      ])));
}

/**
 * @param {string} title
 * @param {string} name
 * @param {Record<string, any>} answer
 */
export const tellWhy = async (title, name, answer) => dialog({
  title, text: explained(answer, name), verb: "Close", run: () => {},
});
