// The mappings that make SSO users members of groups.

import { might, v1 } from "../api.js";
import { dialog, risky } from "../form.js";
import { table } from "../table.js";
import { code, element, link, many, note, renew, section } from "../view.js";

/** @typedef {{group: string, provider: string, claim: string, value: string, role: string}} Mapping */

/**
 * changeMapping adds or removes a mapping. If that suspends users, it throws unless the administrator confirms.
 * @param {"map" | "unmap"} verb
 * @param {Mapping} mapping
 */
export async function changeMapping(verb, { group, ...body }) {
  const path = ["groups", group, verb];
  const { suspended, suspended_users: names } = await v1("POST", path, { body: { ...body, dry_run: true } });
  const isConfirmed = !suspended || await dialog({
    title: `Suspend ${many(suspended, "user")}?`, verb: "Suspend", danger: true, run: () => {},
    text: [
      verb === "map" ? `Their last sign-in did not store the claim ${body.claim}.` : "They have no other mapped group.",
      "Their sessions, service accounts and links stop working until they can sign in again.",
      element("ul", {}, names.map((/** @type {string} */ name) => element("li", {}, name))),
    ],
  });
  if (!isConfirmed) throw new Error("Nothing was changed.");
  return v1("POST", path, { body });
}

/**
 * mappingTable lists mappings, with a column for the group or for the provider.
 * @param {Mapping[]} mappings
 * @param {"Group" | "Provider"} column
 * @param {(result: any) => any} again
 */
export const mappingTable = (mappings, column, again) =>
  table(["Claim and value", column, "Role", ""], mappings, (/** @type {Mapping} */ m) => [
    element("span", {}, `${m.claim}: `, code(m.value)),
    column === "Group" ? link(m.group, "groups", m.group) : m.provider,
    link(m.role, "roles", m.role),
    might("iam:RemoveUserFromGroup") && risky("Unmap", m.value,
      `Its SSO users immediately lose the permissions and the Deny statements of group ${m.group}.`,
      () => changeMapping("unmap", m), again),
  ]);

/**
 * groupMappings is the section of a group's page. A group without mappings has none.
 * @param {string} name
 * @param {(isMapped: boolean) => unknown} onLoad
 */
export const groupMappings = (name, onLoad) => section("SSO mappings", async () => {
  const { mappings } = await v1("GET", ["groups", name, "sso-mappings"]);
  onLoad(mappings.length > 0);
  if (!mappings.length) return;
  return [
    note("SSO users are members while their newest token has one of these values. Manage them at the provider."),
    mappingTable(mappings, "Provider", renew),
  ];
});
