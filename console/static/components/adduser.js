// Creates a user or an application with its credentials, groups, policies and grants.

import { v1 } from "../api.js";
import { credentials } from "../sign.js";
import { sendOnce } from "./outcome.js";
import { generated } from "./secretkey.js";
import { issueUserKey } from "./userkeys.js";
import { notItsName } from "./users.js";

/** @typedef {Record<string, any>} User */

/**
 * Returns the user that a request has created although its response was lost, or undefined.
 * @param {User} body
 * @param {(created: string) => boolean} isNew
 * @returns {Promise<User | undefined>}
 */
async function findCreated({ name, secret_key: secret }, isNew) {
  const user = await v1("GET", ["users", name]);
  if (secret) await v1("GET", ["caller"], { by: await credentials(user.access_key_id, secret) });
  return secret || isNew(user.created) ? user : undefined;
}

/**
 * An application gets an access key, which can be replaced while it works.
 * @param {User} user
 */
const withAccessKey = (user) => issueUserKey(user.name, {}).then(
  (key) => ({ ...user, ...key }),
  ({ message }) => ({ ...user, about: `${user.name} was added, but has no usable access key. ${message}` }));

/** Returns the function that creates the user of one dialog. A repeated attempt recovers from a lost response. */
export function userCreator() {
  const fresh = generated();

  /**
   * @param {User} body
   * @param {any} attempt
   */
  const send = (body, attempt) =>
    sendOnce(attempt, () => v1("POST", ["users"], { body }), (isNew) => findCreated(body, isNew)).catch((error) => {
      const isAboutName = error.code === "EntityAlreadyExists" || error.parameter === "UserName";
      throw Object.assign(error, isAboutName && { on: "who" });
    });

  /** @type {(kind: string, user: User, values: object) => Promise<User>} */
  return async (kind, user, values) => {
    const isApplication = kind === "application", secret = user.secret_key || (isApplication ? undefined : fresh);
    const body = { ...user, path: isApplication ? "/applications/" : "/", secret_key: secret };
    const created = { ...await send(body, [kind, values]), kind };
    if (!secret) return withAccessKey(created);
    const about = created.access_key_id !== user.name && notItsName(user.name);
    return { ...created, secret_access_key: secret, about };
  };
}
