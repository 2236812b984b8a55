// Roles: permissions that somebody else takes on for a while, and who may.

import { list, may, might, query, who } from "../api.js";
import { finder } from "../finder.js";
import { asSeen, dialog, risky, wrong } from "../form.js";
import { face } from "../icons.js";
import { flag } from "../sign.js";
import { policyView } from "../syntax.js";
import { button, code, element, facts, go, head, link, menu, named, renew, section, span, tabs, title, when } from "../view.js";
import { buckets } from "../components/bucketaccess.js";
import { changesTab } from "../components/changes.js";
import { give } from "../components/give.js";
import { asPolicies, laidOut, permissions, policiesField } from "../components/permissions.js";
import { add, remove } from "../components/rolechanges.js";
import { sessions } from "../components/sessions.js";
import { suggestButton } from "../components/suggestion.js";
import { confirmSuspensions } from "../components/suspension.js";

const trust = (Principal, Action = "sts:AssumeRole", Condition = undefined) =>
  JSON.stringify({ Version: "2012-10-17", Statement: [{ Effect: "Allow", Principal, Action, Condition }] }, null, 2);
const tokens = (issuer, conditions) => trust({ Federated: `arn:aws:iam::${who.account}:oidc-provider/${issuer}` }, "sts:AssumeRoleWithWebIdentity",
  { StringEquals: Object.fromEntries(Object.entries(conditions).map(([claim, value]) => [`${issuer}:${claim}`, value])) });

const templates = () => ({
  "Users of this account whose policies allow it": trust({ AWS: `arn:aws:iam::${who.account}:root` }),
  "One user": trust({ AWS: `arn:aws:iam::${who.account}:user/alice` }),
  "Kubernetes service account": tokens("kubernetes.example.com", { sub: "system:serviceaccount:NAMESPACE:NAME", aud: "sts.amazonaws.com" }),
  "GitHub Actions": tokens("token.actions.githubusercontent.com", { sub: "repo:OWNER/REPOSITORY:ref:refs/heads/main", aud: "sts.amazonaws.com" }),
});

const trustField = (text, replaces) => ({
  name: "assumeRolePolicyDocument", label: "Trust policy", kind: "trust", value: laidOut(text || Object.values(templates())[0]), replaces, templates: templates(), required: true,
});

// checkTrust rejects the placeholders of a template, and returns a warning about identity providers that are not registered.
async function checkTrust(document) {
  const [placeholder] = /OWNER\/REPOSITORY|NAMESPACE:NAME/.exec(document) || [];
  if (placeholder) throw wrong("assumeRolePolicyDocument", `Replace ${placeholder} in the trust policy.`);
  const named = document.match(/arn:aws:iam::\d+:oidc-provider\/[^"]+/g);
  if (!named || !may("iam:ListOpenIDConnectProviders")) return "";
  const registered = ((await query("ListOpenIDConnectProviders")).OpenIDConnectProviderList || []).map(({ Arn }) => Arn);
  const missing = named.find((arn) => !registered.includes(arn));
  return missing ? `Warning: the identity provider ${tokensOf(missing)} is not registered, so its tokens are rejected.` : "";
}

// withCheckedTrust saves a trust policy, and adds the warning of checkTrust to the result.
async function withCheckedTrust(document, save) {
  const warning = await checkTrust(document), result = await save();
  return { ...result, told: [result.told, warning].filter(Boolean).join(" ") };
}

const lasting = (seconds = 3600) => ({
  name: "maxSessionDuration", label: "Maximum session duration (seconds)", type: "number", min: 3600, max: 43200, value: seconds, required: true,
});
const loss = "The role's inline policies are also deleted, and its sessions stop working immediately.";
const deleteRole = (role) => confirmSuspensions({ role }).then(() => remove(role));

export const roles = () => [
  title("Users and apps", might("iam:CreateRole") && button("Create a role", create, "main", "plus")),
  finder({
    titles: ["Name", "Description", "Created"], records: (asked) => list(["roles"], "roles", asked), stored: true, name: (r) => r.name, file: "roles",
    cells: (r) => [named(face(r.name, "role"), link(r.name, "roles", r.name)), r.description, when(r.created)],
    actions: [{ verb: "Delete", needs: "iam:DeleteRole", text: loss, danger: true, final: true, run: (r) => deleteRole(r.name) }],
    empty: "No roles yet. Create one for applications that sign in with a token, or for users who need additional permissions temporarily.",
  }),
];

const create = () => dialog({
  title: "Create a role", verb: "Create", done: "The role is created.", again: (made) => go("roles", made.Role.RoleName),
  fields: [
    { name: "roleName", label: "Name", required: true }, { name: "description", label: "Description" }, trustField(),
    policiesField, lasting(),
  ],
  run: (given) => withCheckedTrust(given.assumeRolePolicyDocument, () => add({
    RoleName: given.roleName, Description: given.description, AssumeRolePolicyDocument: given.assumeRolePolicyDocument, MaxSessionDuration: given.maxSessionDuration,
  }, given.policies)),
});

// role is the page of one. What it is about is asked for once, and again after a change.
export function role(RoleName, tab) {
  const read = () => query("GetRole", { RoleName }), about = element("span"), tools = element("span", { class: "buttons" });
  const describe = async () => {
    const { Role } = await read();
    about.replaceChildren(Role.Description || "Role");
    const hadFocus = tools.contains(document.activeElement);
    tools.replaceChildren(menu("More", suggestButton("role", RoleName), might("iam:UpdateRole") && button("Edit description and duration", () => describing(Role, read)), might("iam:DeleteRole") && risky("Delete", RoleName, loss, () => deleteRole(RoleName), () => go("roles"))));
    if (hadFocus) tools.querySelector("summary").focus();
    return Role;
  };
  return [head(["roles", "Roles"], face(RoleName, "role"), RoleName, about, might("iam:PutRolePolicy") && button("Grant access", () => give({ kind: "role", name: RoleName }), "main", "plus"), tools), identity(RoleName, describe, read), tabs(["roles", RoleName], {
    Access: () => [may("iam:SimulatePrincipalPolicy") && buckets("Bucket access", "role", RoleName), might("iam:ListAttachedRolePolicies") && asPolicies(() => permissions("Role", RoleName))],
    ...(may("doorward:ListSessions") && { Sessions: () => sessions({ role: RoleName }) }),
    ...changesTab("role/" + RoleName),
  }, { permissions: "access" }[tab] || tab)];
}

const describing = (Role, read) => dialog({
  title: Role.RoleName, verb: "Save", again: renew, done: "Saved.", fields: [{ name: "description", label: "Description", value: Role.Description }, lasting(Role.MaxSessionDuration)],
  run: async (given) => {
    const of = (now) => [now.Role.Description, now.Role.MaxSessionDuration], seen = await asSeen(of({ Role }), read, of);
    return query("UpdateRole", { RoleName: Role.RoleName, Description: given.description || flag, MaxSessionDuration: given.maxSessionDuration }, undefined, seen);
  },
});

const tokensOf = (arn) => arn.split("oidc-provider/")[1];

// trusted says whom a statement of a trust policy lets in.
function trusted({ Effect, Principal, Condition }) {
  const all = (kind) => [Principal[kind] || []].flat(), one = (arn) => {
    const [, , , , account, what = ""] = arn.split(":"), name = what.split("/").pop(), elsewhere = account && account !== who.account && ` of account ${account}`;
    if (arn === "*") return "Any principal with an access key for this cluster";
    if (/^A(IDA|ROA)\w+$/.test(arn)) return arn.startsWith("AIDA") ? "Deleted user" : "Deleted role"; // the store shows its unique ID
    if (!account || what === "root") return `Principals of ${elsewhere ? "account " + account : account ? "this account" : "account " + arn} whose policies allow it`;
    return [what.startsWith("user/") && !elsewhere ? link(name, "users", name) : name, elsewhere];
  };
  const names = Principal === "*" ? [one("*")] : [...all("AWS").map(one), ...all("Federated").map((arn) => `Any caller with a token from ${tokensOf(arn) || arn}`), ...all("Service")];
  return names.map((name) => element("li", {}, Effect === "Deny" && "Denied: ", name, Condition && ", under conditions"));
}

const identity = (RoleName, describe, read) => section("Trusted principals", async (again) => {
  const Role = await describe(), document = laidOut(decodeURIComponent(Role.AssumeRolePolicyDocument));
  return [element("ul", {}, [JSON.parse(document).Statement].flat().filter(({ Principal }) => Principal).map(trusted)), element("details", {}, element("summary", { class: "note" }, "Policy document"), policyView("Trust policy", document)), facts({ "Maximum session duration": span(Role.MaxSessionDuration), Created: when(Role.CreateDate), ARN: code(Role.Arn) }),
    element("div", { class: "buttons" }, might("iam:UpdateAssumeRolePolicy") && button("Edit trust policy", () => dialog({
      title: `Trust policy of ${RoleName}`, fields: [trustField(document, document)], verb: "Save", again, done: "The trust policy is saved.",
      text: "The policy applies to new sessions. Open sessions continue until they expire, or until you revoke them under Sessions.",
      run: ({ assumeRolePolicyDocument }) => withCheckedTrust(assumeRolePolicyDocument, async () => {
        await confirmSuspensions({ role: RoleName, trust: assumeRolePolicyDocument });
        const seen = await asSeen(Role.AssumeRolePolicyDocument, read, (now) => now.Role.AssumeRolePolicyDocument);
        return query("UpdateAssumeRolePolicy", { RoleName, PolicyDocument: assumeRolePolicyDocument }, undefined, seen);
      }),
    })))];
});
