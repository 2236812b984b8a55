// Creates and deletes roles.

import { v1 } from "../api.js";
import { createWithPolicies } from "./creation.js";

/** @param {string} name */
export const remove = (name) => v1("DELETE", ["roles", name], { parameters: { cascade: true } });

/**
 * add creates a role with policies, or none at all.
 * @param {Record<string, any>} role
 * @param {string[]} policies
 */
export const add = (role, policies) => createWithPolicies("Role", role, policies, remove);
