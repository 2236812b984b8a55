// Creates and deletes roles.

import { query, v1 } from "../api.js";
import { whole } from "./allornone.js";
import { attach } from "./permissions.js";

/** @param {string} name */
export const remove = (name) => v1("DELETE", ["roles", name], { parameters: { cascade: true } });

/**
 * add creates a role with policies, or none at all.
 * @param {Record<string, any>} role
 * @param {string[]} policies
 */
export async function add(role, policies) {
  const made = await query("CreateRole", role);
  await whole(role.RoleName, () => attach("Role", role.RoleName, policies), remove);
  return made;
}
