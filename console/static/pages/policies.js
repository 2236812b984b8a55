// Managed policies: one text that users, groups and roles share, with its last versions.

import { all, each, escapePolicy, list, might, query, v1 } from "../api.js";
import { check } from "../editor.js";
import { finder } from "../finder.js";
import { asSeen, dialog, form, risky } from "../form.js";
import { face } from "../icons.js";
import { table } from "../table.js";
import { policyView } from "../syntax.js";
import { badge, button, code, element, facts, go, head, link, many, menu, named, note, number, renew, section, tabs, tell, title, when } from "../view.js";
import { inSteps } from "../components/allornone.js";
import { changesTab } from "../components/changes.js";
import { sendOnce } from "../components/outcome.js";
import { documentField, laidOut } from "../components/permissions.js";
import { replayOf } from "../components/replay.js";
import { revoking } from "../components/revocation.js";
import { undoHint } from "../components/undohint.js";

const builtin = (p) => p.Arn.includes("::aws:") || ["readonly", "writeonly", "readwrite"].includes(p.PolicyName);
const remove = (name) => v1("DELETE", ["policies", name], { parameters: { cascade: true } });
const removal = (PolicyName) => ({ action: "DELETE /v1/policies/{name}", parameters: { PolicyName, cascade: "true" } });
const loss = () => "The policy is detached from all users, groups and roles. They immediately lose the permissions that only this policy grants. Its versions are deleted too. " + undoHint();

const kinds = { all: ["All"], custom: ["Custom"], warnings: ["With warnings"], idle: ["Without effect"] };

export const policies = () => [
  title("Access", might("iam:CreatePolicy") && button("Create a policy", () => go("policies", "new"), "main", "plus")),
  finder({
    titles: ["Name", "Attached to", "Warnings", "Size", "Versions", "Changed"], records: (asked) => list(["policies"], "policies", asked), stored: true, name: (p) => p.policy, kinds, file: "policies",
    cells: (p) => [named(face("", "access"), link(p.policy, "policies", p.arn), p.builtin && element("span", { "data-csv": "omit" }, "Built in")), p.holders || "None",
      p.idle ? badge("never applies", "bad") : p.warnings > 0 && badge(many(p.warnings, "warning"), "warn"), number(p.size), p.versions, when(p.updated)],
    actions: [{ verb: "Delete", needs: "iam:DeletePolicy", text: loss(), danger: true, final: true, change: (p) => removal(p.policy), run: (p) => remove(p.policy) }], fixed: (p) => p.builtin,
    empty: "No policies yet. Create one and attach it to users or groups.",
  }),
];

export function policy(PolicyArn, part) {
  if (PolicyArn === "new") return create();
  if (part === "edit") return edit(PolicyArn);
  return [identity(PolicyArn), tabs(["policies", PolicyArn], {
    Document: () => text(PolicyArn), Holders: () => holders(PolicyArn), Versions: () => versions(PolicyArn), ...changesTab("policy/" + nameOf(PolicyArn)),
  }, part)];
}

const create = () => [title("Create a policy"), element("section", { class: "wide" }, form({
  verb: "Create", tools: button("Cancel", () => go("policies")),
  fields: [{ name: "policyName", label: "Name", required: true }, { name: "description", label: "Description" }, documentField()],
  run: async (given) => {
    const made = await query("CreatePolicy", { PolicyName: given.policyName, Description: given.description, PolicyDocument: given.policyDocument });
    go("policies", made.Policy.Arn, "holders");
  },
}))];

const edit = (PolicyArn) => [title(`Edit ${nameOf(PolicyArn)}`), section("Document", async () => {
  const { Policy } = await query("GetPolicy", { PolicyArn }), document = await textOf(PolicyArn, Policy.DefaultVersionId);
  const affected = Number(Policy.AttachmentCount) + Number(Policy.PermissionsBoundaryUsageCount || 0);
  const spare = await findSpareVersion(PolicyArn).catch(() => undefined); // the replay then reports the limit
  const replay = (PolicyDocument) => [
    spare && { action: "DeletePolicyVersion", parameters: { PolicyArn, VersionId: spare.VersionId } },
    { action: "CreatePolicyVersion", parameters: { PolicyArn, PolicyDocument, SetAsDefault: "true" } },
  ].filter(Boolean);
  return [note("The new version applies immediately to ", link(many(affected, "holder"), "policies", PolicyArn, "holders"), "."), form({
    fields: [{ ...documentField(document, document), replay }], verb: "Save", tools: button("Cancel", () => go("policies", PolicyArn)),
    run: async ({ policyDocument }) => {
      const send = async () => {
        const seen = await asSeen(Policy.DefaultVersionId, () => query("GetPolicy", { PolicyArn }), (now) => now.Policy.DefaultVersionId);
        await query("CreatePolicyVersion", { PolicyArn, PolicyDocument: policyDocument, SetAsDefault: true }, undefined, seen);
      };
      const isSaved = async () => await textOf(PolicyArn, await defaultOf(PolicyArn)) === laidOut(policyDocument);
      const save = () => sendOnce([PolicyArn, policyDocument], send, isSaved);
      await save().catch(async (error) => {
        const isFull = error.code === "LimitExceeded" && /version/i.test(error.message);
        const oldest = isFull && await findSpareVersion(PolicyArn);
        if (!oldest || !await confirmDeletion(oldest)) throw error;
        const { VersionId } = oldest;
        await inSteps([[`delete version ${VersionId}`, () => query("DeletePolicyVersion", { PolicyArn, VersionId })], ["save the new version", save]]);
      });
      go("policies", PolicyArn);
    },
  })];
})];

const maxVersions = 5;

// findSpareVersion returns the version to delete before a new one fits, if the policy is full and the caller is allowed to delete it.
async function findSpareVersion(PolicyArn) {
  if (!might("iam:DeletePolicyVersion") || !might("iam:ListPolicyVersions")) return undefined;
  const kept = await all(each("ListPolicyVersions", "Versions", { PolicyArn }));
  if (kept.length < maxVersions) return undefined;
  return kept.filter((v) => v.IsDefaultVersion !== "true").sort((a, b) => a.VersionId.slice(1) - b.VersionId.slice(1))[0];
}

const confirmDeletion = ({ VersionId, CreateDate }) => dialog({
  title: `Delete version ${VersionId}?`, verb: "Delete and save", danger: true, run: () => {},
  text: element("p", {}, `The policy has the maximum of ${maxVersions} versions. The oldest that is not in use is from `, when(CreateDate), "."),
});

const nameOf = (arn) => arn.split("/").pop();
const textOf = async (PolicyArn, VersionId) =>
  laidOut(decodeURIComponent((await query("GetPolicyVersion", { PolicyArn, VersionId })).PolicyVersion.Document));
const defaultOf = async (PolicyArn) => (await query("GetPolicy", { PolicyArn })).Policy.DefaultVersionId;
const shown = (document) => policyView("Policy document", document);

const identity = (PolicyArn) => {
  const name = nameOf(PolicyArn), about = element("span"), tools = element("span", { class: "buttons" });
  return [head(["policies", "Policies"], face("", "access"), name, about, tools), section("About", async () => {
    const { Policy } = await query("GetPolicy", { PolicyArn });
    about.replaceChildren(Policy.Description || "Policy");
    tools.replaceChildren(...(builtin(Policy) ? [] : [might("iam:CreatePolicyVersion") && button("Edit", () => go("policies", PolicyArn, "edit"), "main"), might("iam:DeletePolicy") && menu("More", revoking(removal(Policy.PolicyName), "Delete", Policy.PolicyName, loss(), () => remove(Policy.PolicyName), () => go("policies")))].filter(Boolean)));
    const bounded = Number(Policy.PermissionsBoundaryUsageCount || 0);
    return facts({ "Attached to": many(Number(Policy.AttachmentCount), "holder"), "Permissions boundary of": bounded > 0 && many(bounded, "holder"), "Default version": Policy.DefaultVersionId, Changed: when(Policy.UpdateDate), ARN: code(PolicyArn) });
  })];
};

const text = (PolicyArn) => section("Document", async () => {
  const { Policy } = await query("GetPolicy", { PolicyArn }), document = await textOf(PolicyArn, Policy.DefaultVersionId);
  const { warnings = [], size, max_size } = might("iam:SimulateCustomPolicy") ? await v1("POST", ["policies", "check"], { body: { document } }).catch(() => ({})) : {};
  return [shown(document), warnings.map((w) => element("p", { class: "warning" }, w.text)), size > 0 && note(`${size} of ${max_size} characters.`)];
});

const versions = (PolicyArn) => section("Versions", async () => {
  const kept = await all(each("ListPolicyVersions", "Versions", { PolicyArn }));
  return table(["Version", "Created", ""], kept, (v) => [v.VersionId, when(v.CreateDate),
    v.IsDefaultVersion === "true" ? badge("default", "good") : choices(PolicyArn, v.VersionId)]);
});

// setDefault compares a version with the default version, and switches to it unless the default has changed meanwhile.
async function setDefault(PolicyArn, VersionId) {
  const current = await defaultOf(PolicyArn), set = (id, seen) => query("SetDefaultPolicyVersion", { PolicyArn, VersionId: id }, undefined, seen);
  const documents = await Promise.all([VersionId, current].map(async (id) => escapePolicy(await textOf(PolicyArn, id))));
  return dialog({
    title: `Set version ${VersionId} as the default?`, verb: "Set as default", danger: true, again: renew, done: `Version ${VersionId} is the default.`,
    text: [`It replaces version ${current} immediately, for all holders.`, element("div", { class: "remarks" }, await check("identity", ...documents)),
      replayOf([{ action: "SetDefaultPolicyVersion", parameters: { PolicyArn, VersionId } }])],
    run: async () => set(VersionId, await asSeen(current, () => query("GetPolicy", { PolicyArn }), (now) => now.Policy.DefaultVersionId)),
    undo: async () => {
      await set(current);
      tell(`Version ${current} is the default again.`);
      renew();
    },
  });
}

const choices = (PolicyArn, VersionId) => [
  button("View", async () => dialog({
    title: `Version ${VersionId}`, text: Object.assign(shown(await textOf(PolicyArn, VersionId)), { autofocus: true }), verb: "Close", run: () => {},
  })),
  might("iam:SetDefaultPolicyVersion") && button("Set as default", () => setDefault(PolicyArn, VersionId)),
  might("iam:DeletePolicyVersion") && risky("Delete", `version ${VersionId}`, "The default version stays. " + undoHint(),
    () => query("DeletePolicyVersion", { PolicyArn, VersionId }), renew),
];

async function* holdersOf(PolicyArn) {
  for (const isBoundary of [false, true]) {
    const PolicyUsageFilter = isBoundary ? "PermissionsBoundary" : "PermissionsPolicy";
    for (const kind of ["User", "Group", "Role"]) {
      for await (const holder of each("ListEntitiesForPolicy", `Policy${kind}s`, { PolicyArn, EntityFilter: kind, PolicyUsageFilter })) yield { kind, name: holder[kind + "Name"], isBoundary };
    }
  }
}

const holders = (PolicyArn) => section("Holders", async () => finder({
  titles: ["Name", "Kind"], records: () => holdersOf(PolicyArn), name: (h) => h.name, file: nameOf(PolicyArn),
  cells: ({ kind, name, isBoundary }) => [link(name, kind.toLowerCase() + "s", name), isBoundary ? `${kind} (permissions boundary)` : kind], fixed: (h) => h.isBoundary,
  actions: [{
    verb: "Detach", needs: "iam:DetachUserPolicy", text: "They immediately lose the permissions that only this policy grants.", danger: true, final: true,
    change: ({ kind, name }) => ({ action: `Detach${kind}Policy`, parameters: { [kind + "Name"]: name, PolicyArn } }),
    run: ({ kind, name }) => query(`Detach${kind}Policy`, { [kind + "Name"]: name, PolicyArn }),
  }],
  empty: "Not attached yet. Attach the policy on the page of a user, group or role.",
}), (again) => ["User", "Group", "Role"].every((kind) => might(`iam:Detach${kind}Policy`)) && revoking(
  { action: "POST /v1/policies/detach", body: { policy: PolicyArn } },
  "Detach all", `holders of ${nameOf(PolicyArn)}`,
  "All users, groups and roles immediately lose the permissions that only this policy grants. The policy stays, also as a permissions boundary.", () => v1("POST", ["policies", "detach"], { body: { policy: PolicyArn } }), again, nameOf(PolicyArn)));
