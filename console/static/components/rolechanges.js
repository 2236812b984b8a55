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
export async function add(role, policies) {
  const made = await sendOnce(role, () => query("CreateRole", role), async (isNew) => {
    const found = await query("GetRole", { RoleName: role.RoleName });
    return isNew(found.Role.CreateDate) && found;
  });
  await whole(role.RoleName, () => attach("Role", role.RoleName, policies), remove);
  return made;
}
