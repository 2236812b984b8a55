// Creates a group or role together with its policies.

import { query, who } from "../api.js";
import { whole } from "./allornone.js";
import { sendOnce } from "./outcome.js";
import { attach } from "./permissions.js";

/** The unique IDs of the records whose policies may be missing, by request. A later attempt finishes only these. */
const unfinished = new Map();

/**
 * Creates a record with all its policies, or none at all.
 * @param {"Group" | "Role"} kind
 * @param {Record<string, any>} parameters of CreateGroup or CreateRole
 * @param {string[]} policies
 * @param {(name: string) => Promise<any>} remove
 */
export async function createWithPolicies(kind, parameters, policies, remove) {
  const name = parameters[kind + "Name"], request = JSON.stringify([who.arn, who.account, parameters, policies]);
  const read = () => query("Get" + kind, { [kind + "Name"]: name, ...(kind === "Group" && { MaxItems: 1 }) });
  const idIn = (/** @type {any} */ response) => response[kind][kind + "Id"];
  const find = async (/** @type {(created: string) => boolean} */ isNew) => {
    const found = await read();
    return isNew(found[kind].CreateDate) && found;
  };
  const earlier = unfinished.has(request) && await read().catch(() => undefined);
  const made = earlier && idIn(earlier) === unfinished.get(request)
    ? earlier
    : await sendOnce(parameters, () => query("Create" + kind, parameters), find);
  unfinished.set(request, idIn(made));
  await whole(name, () => attach(kind, name, policies), remove);
  unfinished.delete(request);
  return made;
}
