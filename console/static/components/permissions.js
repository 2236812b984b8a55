// What a user, group or role may do: the policies that are attached to it, and those inline. Kind is User, Group or
// Role.

import { all, each, list, might, query, v1, who } from "../api.js";
import { asSeen, dialog, risky } from "../form.js";
import { table } from "../table.js";
import { policyView } from "../syntax.js";
import { button, element, link, note, section } from "../view.js";
import { allOrNone } from "./allornone.js";
import { ending, expiresOf, isExpired, markAdded, showExpiry } from "./expiration.js";
import { revoking } from "./revocation.js";
import { undoHint } from "./undohint.js";

const example = JSON.stringify({
  Version: "2012-10-17",
  Statement: [
    {
      Effect: "Allow",
      Action: ["s3:GetObject", "s3:ListBucket"],
      Resource: ["arn:aws:s3:::photos", "arn:aws:s3:::photos/*"],
    },
  ],
}, null, 2);

/**
 * laidOut is a document as people read it, also if it was saved on a single line.
 * @param {string} text
 */
export const laidOut = (text) =>
  (text.trim().includes("\n") ? unescapePolicy(text) : JSON.stringify(JSON.parse(text), null, 2));

/**
 * Reverses escapePolicy, except for characters that are invisible.
 * @param {string} text
 */
const unescapePolicy = (text) => text.replace(/\\\\|(?:\\u(?!00)[\da-fA-F]{4})+/g, (escapes) => {
  const characters = JSON.parse(`"${escapes}"`);
  return /[\\\p{C}\p{Z}\p{DI}]/u.test(characters) ? escapes : characters;
});

/**
 * documentField takes a policy. What it replaces is compared with it.
 * @param {string} [text]
 * @param {string} [replaces]
 */
export const documentField = (text = example, replaces = undefined) =>
  ({ name: "policyDocument", label: "Policy", kind: "identity", value: laidOut(text), replaces, required: true });

// policiesField chooses managed policies.
export const policiesField = {
  name: "policies",
  label: "Policies",
  choices: async (search, most) => {
    const found = await all(list(["policies"], "policies", { search, MaxItems: most }), most);
    const hasNamesake = (p) => found.some((other) => other !== p && other.policy === p.policy);
    const kindOf = (p) => (p.builtin ? "built in" : "custom");
    return found.map((p) => [p.arn, hasNamesake(p) ? `${p.policy} (${kindOf(p)})` : p.policy, p.description]);
  },
};

/**
 * permissions ends with what can be changed, unless own tells that there is nothing: people of identity providers have
 * the permissions of a role.
 * @param {string} kind
 * @param {string} name
 * @param {boolean | Promise<boolean>} [own]
 */
export const permissions = (kind, name, own = true) => [kind !== "Group" && effective(kind, name),
  attached(kind, name, { [kind + "Name"]: name }, own), inline(kind, name, { [kind + "Name"]: name }, own)];

const sources = {
  direct: () => "Attached",
  inline: () => "Inline",
  group: (p) => ["Group ", might("iam:GetGroup") ? link(p.group, "groups", p.group) : p.group],
  role: (p) => ["Role ", might("iam:GetRole") ? link(p.role, "roles", p.role) : p.role],
  "inherited-deny": (p) => ["Deny only, inherited from ", p.group ? sources.group(p) : ["User ", p.user]],
  boundary: () => "Permissions boundary: limits the other policies",
  "service-control": () => "Service control policy: limits all principals",
};

/**
 * read shows a service control policy to those whom it limits.
 * @param {{policy?: string, document?: string}} record
 */
const read = ({ policy, document }) => element("details", {},
  element("summary", {}, "Show"),
  policyView(policy, laidOut(document)));

/**
 * effective lists all that decides what a user or role may do, whatever it comes from.
 * @param {string} kind
 * @param {string} name
 */
export const effective = (kind, name) => section("Permissions", async (again) => {
  if (name !== who.user && !might(`iam:ListAttached${kind}Policies`)) return hidden();
  const { permissions } = await v1("GET", [kind.toLowerCase() + "s", name, "permissions"]);
  const gives = permissions.some((p) =>
    ["direct", "inline", "group", "role"].includes(p.source) && !isExpired(p.expires));
  const remedy = might(`iam:Attach${kind}Policy`)
    ? `Attach one${kind === "User" ? `, or add ${name} to a group` : ""}.`
    : "An administrator can attach one.";
  return [!gives && note(`Without a policy, ${name} has no permissions. ${remedy}`),
    permissions.length > 0 && table(["Policy", "Source"], permissions,
      (p) => [
        p.arn && might("iam:GetPolicy") ? link(p.policy, "policies", p.arn) : [p.policy, p.document && read(p)],
        [
          sources[p.source](p), p.expires && [", until ", showExpiry(p.expires)],
          p.source === "boundary" && [" ", removeBoundary(kind, name, again)],
        ],
      ])];
});

/**
 * @param {string} kind
 * @param {string} name
 * @param {() => void} again
 */
const removeBoundary = (kind, name, again) => might(`iam:Delete${kind}PermissionsBoundary`) && risky(
  "Remove", `the permissions boundary of ${name}`, `${name} gets all permissions that the other policies allow.`,
  () => query(`Delete${kind}PermissionsBoundary`, { [kind + "Name"]: name }), again);

/** hidden is the placeholder for content that the user is not allowed to see. */
export const hidden = () => note("You are not allowed to see this.");

const loss = "Permissions that only this policy grants are revoked immediately.";

/**
 * @param {string} kind
 * @param {string} name
 * @param {Record<string, any>} whose
 * @param {boolean | Promise<boolean>} own
 */
const attached = (kind, name, whose, own) => section("Attached policies", async (again) => {
  if (!await own) return;
  if (!might(`iam:ListAttached${kind}Policies`)) return hidden();
  const policies = await all(each(`ListAttached${kind}Policies`, "AttachedPolicies", whose));
  if (!policies.length) return note(`No policy is attached directly to ${name}.`);
  return table(["Policy", "Expires", ""], policies, ({ PolicyName, PolicyArn, Expires }) => [
    link(PolicyName, "policies", PolicyArn),
    showExpiry(Expires) || "Never",
    might(`iam:Detach${kind}Policy`) && revoking(
      { action: `Detach${kind}Policy`, parameters: { ...whose, PolicyArn } },
      "Detach",
      PolicyName,
      loss,
      () => query(`Detach${kind}Policy`, { ...whose, PolicyArn }),
      again,
    ),
  ]);
}, (again) => might(`iam:Attach${kind}Policy`) && button("Attach policies", () => {
  const current = might(`iam:ListAttached${kind}Policies`)
    && each(`ListAttached${kind}Policies`, "AttachedPolicies", whose);
  return dialog({
    title: `Attach policies to ${name}`, verb: "Attach", again, done: "Attached.",
    fields: [markAdded({ ...policiesField, required: true }, current, "PolicyArn"), ...ending()],
    run: (values) => attach(kind, name, values.policies, expiresOf(values)),
  });
}));

/**
 * attach attaches all policies or none.
 * @param {string} kind
 * @param {string} name
 * @param {string[]} policies
 * @param {string} [Expires]
 */
export function attach(kind, name, policies, Expires) {
  const whose = { [kind + "Name"]: name };
  return allOrNone(policies, {
    list: async () =>
      (await all(each(`ListAttached${kind}Policies`, "AttachedPolicies", whose))).map((p) => p.PolicyArn),
    add: (PolicyArn) => query(`Attach${kind}Policy`, { ...whose, PolicyArn, Expires }),
    remove: (PolicyArn) => query(`Detach${kind}Policy`, { ...whose, PolicyArn }),
  });
}

/** @param {{PolicyDocument?: string}} record */
const textIn = ({ PolicyDocument: text }) => text && decodeURIComponent(text);

/**
 * @param {string} kind
 * @param {Record<string, any>} which
 */
const inlineText = async (kind, which) => textIn(await query(`Get${kind}Policy`, which));

/**
 * putInline saves an inline policy in the place of the text that somebody saw, or a new one if that is none.
 * @param {string} kind
 * @param {string} name
 * @param {string} PolicyName
 * @param {string} PolicyDocument
 * @param {string} [seen]
 */
export async function putInline(kind, name, PolicyName, PolicyDocument, seen) {
  const which = { [kind + "Name"]: name, PolicyName };
  const sees = might(`iam:List${kind}Policies`) && might(`iam:Get${kind}Policy`);
  const there = !sees
    || (await all(each(`List${kind}Policies`, "PolicyNames", { [kind + "Name"]: name }))).includes(PolicyName);
  const now = !sees ? { hidden: true } : there ? await query(`Get${kind}Policy`, which) : {};
  if (now.hidden && !await dialog({
    title: `Replace ${PolicyName}?`, verb: "Replace", danger: true, run: () => {},
    text: `You are not allowed to see whether ${name} has an inline policy with this name. It would be overwritten.`,
  })) throw new Error("Nothing was saved.");
  if (textIn(now) && !seen) throw new Error(`${name} already has an inline policy ${PolicyName}. Choose another name.`);
  return query(`Put${kind}Policy`, { ...which, PolicyDocument }, undefined, await asSeen(seen, () => now, textIn));
}

/**
 * @param {string} kind
 * @param {string} name
 * @param {Record<string, any>} whose
 * @param {boolean | Promise<boolean>} own
 */
const inline = (kind, name, whose, own) => {
  const save = (again, PolicyName, text) => dialog({
    title: PolicyName || `Create an inline policy for ${name}`,
    verb: "Save",
    again,
    done: "The policy is saved and applies now.",
    fields: [...(PolicyName ? [] : [{ name: "policyName", label: "Name", required: true }]), {
      ...documentField(text, text),
      replay: (PolicyDocument) => ({
        action: `Put${kind}Policy`,
        parameters: { ...whose, PolicyName: PolicyName || `draft-${Date.now()}`, PolicyDocument },
      }),
    }],
    run: ({ policyName, policyDocument }) => putInline(kind, name, PolicyName || policyName, policyDocument, text),
  });
  const edit = async (again, PolicyName) => save(again, PolicyName, await inlineText(kind, { ...whose, PolicyName }));
  return section("Inline policies", async (again) => {
    if (!await own) return;
    if (!might(`iam:List${kind}Policies`)) return hidden();
    const names = await all(each(`List${kind}Policies`, "PolicyNames", whose));
    if (!names.length) {
      return note(`No inline policies. An inline policy belongs to one ${kind.toLowerCase()} and is deleted with it.`);
    }
    return table(["Policy", ""], names, (PolicyName) => [
      PolicyName,
      [might(`iam:Put${kind}Policy`) && button("Edit", () => edit(again, PolicyName)),
        might(`iam:Delete${kind}Policy`) && revoking(
          { action: `Delete${kind}Policy`, parameters: { ...whose, PolicyName } },
          "Delete",
          PolicyName,
          `${loss} ${undoHint()}`,
          () => query(`Delete${kind}Policy`, { ...whose, PolicyName }),
          again,
        )],
    ]);
  }, (again) => might(`iam:Put${kind}Policy`) && button("Create an inline policy", () => save(again)));
};

/**
 * policies are the same as documents, for those who want them.
 * @param {Function} held
 */
export const asPolicies = (held) => {
  const made = element(
    "details",
    {
      class: "policies",
      ontoggle: () => {
        if (made.open && made.children.length === 1) made.append(...[held()].flat(Infinity).filter(Boolean));
      },
    },
    element("summary", {}, "Policy details"),
  );
  return made;
};
