// Creates and deletes roles.

import { query, v1 } from "../api.js";
import { whole } from "./allornone.js";
import { sendOnce } from "./outcome.js";
import { attach } from "./permissions.js";

/** @param {string} name */
export const remove = (name) => v1("DELETE", ["roles", name], { parameters: { cascade: true } });

/**
 * add creates a role with policies, or none at all.
 * @param {Record<string, any>} role
 * @param {string[]} policies
 */
export function add(role, policies) {
  const { RoleName } = role;
  const find = async (isNew) => {
    const found = await query("GetRole", { RoleName });
    return isNew(found.Role.CreateDate) && found;
  };
  const finish = () => whole(RoleName, () => attach("Role", RoleName, policies), remove);
  return sendOnce([role, policies], () => query("CreateRole", role), find, finish);
}
