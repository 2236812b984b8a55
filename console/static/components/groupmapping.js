// Maps the groups of an identity provider to permissions: to groups of the store, or to separate roles.

import { all, each, may, might, query, v1 } from "../api.js";
import { dialog } from "../form.js";
import { table } from "../table.js";
import { button, code, element, link, listed, many, note, span } from "../view.js";
import { roleHomeFolders } from "./homefolders.js";
import { whole } from "./allornone.js";
import { attach, policiesField } from "./permissions.js";
import { presetOf } from "./presets.js";
import { add } from "./rolechanges.js";
import { changeMapping, mappingTable } from "./ssomappings.js";

/** @param {string} arn of a provider */
export const hostOf = (arn) => arn.split(":oidc-provider/")[1];

const maxShown = 50; // roles; each takes a request

export const mightMap = () => might("iam:CreateRole") || might("iam:UpdateAssumeRolePolicy");

// mappedRoles lists the mappings of a provider, and the roles that trust it.
export async function mappedRoles(provider, again) {
  const roles = [];
  if (may("iam:ListRoles")) {
    for await (const role of each("ListRoles", "Roles")) {
      const statements = [JSON.parse(decodeURIComponent(role.AssumeRolePolicyDocument)).Statement].flat()
        .filter(({ Effect, Principal }) => Effect === "Allow" && [Principal?.Federated].flat().includes(provider.arn));
      if (statements.length) roles.push({ ...role, statements });
    }
  }
  const rows = await Promise.all(roles.slice(0, maxShown).map(async ({ RoleName, MaxSessionDuration, statements }) => [
    link(RoleName, "roles", RoleName),
    statements.map(({ Condition }) => element("p", {},
      describeClaims(Condition, hostOf(provider.arn), provider.mapped_only_roles?.includes(RoleName)))),
    await all(each("ListAttachedRolePolicies", "AttachedPolicies", { RoleName }))
      .then((policies) => listed(policies.map((p) => p.PolicyName), 5) || "None attached", () => ""),
    span(Number(MaxSessionDuration)),
  ]));
  return [
    provider.mappings && mappingTable(provider.mappings, "Group", again),
    rows.length > 0 ? table(["Role", "Granted to", "Policies", "Maximum session"], rows, (row) => row)
      : note(may("iam:ListRoles") ? "No role trusts this provider yet, so its tokens grant nothing."
        : "You are not allowed to list roles."),
    roles.length > maxShown && note(`${roles.length - maxShown} more roles trust this provider.`),
    provider.sign_in && mightMap() && element("div", { class: "buttons" },
      button("Map a group to permissions", () => mapGroup(provider, again), rows.length ? "" : "main", "plus"),
      roles.length > 0 && roleHomeFolders(roles.map(({ RoleName }) => RoleName), again)),
  ];
}

// describeClaims summarizes the conditions of a trust statement, apart from the client ID.
function describeClaims(conditions = {}, host, isMappedOnly = false) {
  const parts = Object.entries(conditions).flatMap(([operator, keys]) => Object.entries(keys)
    .filter(([key]) => key !== `${host}:aud`)
    .map(([key, values]) => [
      key.replace(`${host}:`, ""), /(^|:)StringEquals$/.test(operator) ? ": " : ` ${operator} `,
      code([values].flat().join(", ")),
    ]));
  if (isMappedOnly) parts.unshift(["Members of mapped groups"]);
  return parts.length ? parts.map((part, i) => [i > 0 && " and ", part]) : "All users of the provider";
}

/** @typedef {{arn: string, url: string, sign_in: {client_id: string}, mapped_only_roles?: string[]}} Provider */

/**
 * mapGroup maps a value of a claim to a new or existing group, or creates a role for it.
 * @param {Provider} provider
 * @param {(result: any) => any} again
 * @param {string} [group]
 */
export function mapGroup(provider, again, group = "") {
  const preset = presetOf(provider.url), under = "Another claim or role";
  const defaultName = "Default: the name at the provider.";
  return dialog({
    title: "Map a group to permissions",
    verb: "Map the group",
    done: "Mapped. Members of the group can sign in now.",
    again,
    fields: [
      { name: "group", label: "Group", required: true, value: group, hint: preset.group },
      {
        name: "target", label: "Map to",
        tiles: [
          ["new", "New group", "Users have the permissions of all their groups."],
          ["existing", "Existing group", "Its SSO and local members share its policies."],
          ["role", "Separate role", "Users choose it at sign-in. No group's Deny applies."],
        ],
      },
      { name: "groupName", label: "Name of the new group", hint: defaultName, only: ["target", "new"] },
      { name: "existing", label: "Name of the existing group", required: true, only: ["target", "existing"] },
      { name: "name", label: "Role name", hint: defaultName, only: ["target", "role"] },
      {
        name: "seconds", label: "Maximum session duration", chosen: "43200", only: ["target", "role"],
        options: [1, 4, 8, 12].map((hours) => [String(hours * 3600), many(hours, "hour")]),
        hint: "How long a session of doorward login lasts. A console session lasts one hour.",
      },
      { ...policiesField, only: ["target", "new", "role"] },
      {
        name: "claim", label: "Claim", value: preset.claim || "groups", required: true, under,
        hint: ["The email claim needs a separate role, and a verified address.", preset.email].join(" ").trim(),
      },
      {
        name: "role", label: "Sign-in role", value: provider.mapped_only_roles?.[0] || "sso", under,
        only: ["target", "new", "existing"],
        hint: "The role that the members of all groups share. It is created if necessary.",
      },
    ],
    run: async ({ target, policies, seconds, ...texts }) => {
      const [value, claim, role] = [texts.group, texts.claim, texts.role].map((text) => text.trim());
      const name = { new: texts.groupName, existing: texts.existing, role: texts.name }[target].trim()
        || value.replace(/[^\w+=,.@-]+/g, "-").replace(/^-|-$/g, "").slice(0, 64);
      if (target === "role") return add(separateRole(provider, { name, claim, value, seconds }), policies);
      const map = () => changeMapping("map", { group: name, provider: hostOf(provider.arn), claim, value, role });
      if (target === "existing") return map();
      await query("CreateGroup", { GroupName: name });
      const remove = () => v1("DELETE", ["groups", name], { parameters: { cascade: true } });
      return whole(name, () => attach("Group", name, policies).then(map), remove);
    },
  });
}

/**
 * separateRole returns the parameters of CreateRole for a role that trusts one value of a claim.
 * @param {Provider} provider
 * @param {{name: string, claim: string, value: string, seconds: string}} role
 */
function separateRole({ arn, sign_in: { client_id } }, { name, claim, value, seconds }) {
  const host = hostOf(arn);
  const verified = claim.toLowerCase() === "email" && { [`${host}:email_verified`]: "true" };
  const Statement = [{
    Effect: "Allow", Principal: { Federated: arn }, Action: "sts:AssumeRoleWithWebIdentity",
    Condition: {
      StringEquals: { [`${host}:aud`]: client_id, ...verified },
      "ForAnyValue:StringEquals": { [`${host}:${claim}`]: value.replaceAll("${", "${$}{") }, // not a variable
    },
  }];
  return {
    RoleName: name, AssumeRolePolicyDocument: JSON.stringify({ Version: "2012-10-17", Statement }),
    Description: `Members of a group at ${host}`, MaxSessionDuration: seconds,
  };
}
