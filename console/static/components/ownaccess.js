// Warns a caller who is about to reduce her own access.

import { isCaller, v1, who } from "../api.js";
import { element } from "../view.js";

export const ownAccessWarning = () =>
  element("p", { class: "warning" }, "This changes your own access, and you may not be able to undo it.");

/**
 * Reports whether changes concern the caller's user or role, or a group or policy from which it has permissions.
 * @param {import("./replay.js").Change[]} changes
 */
export async function affectsCaller(changes) {
  if (who.session.account) return false;
  const subjects = changes.map(({ parameters, body }) => /** @type {any} */ ({ ...parameters, ...body }));
  const isOwnRole = (name) => who.arn.includes(`:assumed-role/${name}/`);
  if (subjects.some(({ UserName, RoleName }) => UserName && isCaller(UserName) || isOwnRole(RoleName))) return true;
  const shared = subjects.filter(({ UserName, RoleName }) => !UserName && !RoleName);
  if (!who.user || !shared.length) return false;
  const { permissions } = await v1("GET", ["users", who.user, "permissions"]).catch(() => ({ permissions: [] }));
  return shared.some(({ GroupName, PolicyName, PolicyArn, policy = PolicyArn }) => permissions.some((p) =>
    (GroupName ? p.group === GroupName : p.arn && (p.arn === policy || p.policy === PolicyName))));
}
