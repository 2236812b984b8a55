// Creates a user or an application with its credentials, groups, policies and grants.

import { now, v1 } from "../api.js";
import { credentials } from "../sign.js";
import { generated } from "./secretkey.js";
import { notItsName } from "./users.js";

/** @typedef {Record<string, any>} User */

/**
 * Returns the user that a request has created although its response was lost, or undefined.
 * @param {User} body
 * @param {number} sent when the request was sent
 * @returns {Promise<User | undefined>}
 */
async function findCreated({ name, secret_key: secret }, sent) {
  const user = await v1("GET", ["users", name]);
  if (secret) await v1("GET", ["caller"], { by: await credentials(user.access_key_id, secret) });
  return secret || Date.parse(user.created) >= sent - 2000 ? user : undefined; // clocks are compared in seconds
}

/**
 * An application gets an access key, which can be replaced while it works.
 * @param {User} user
 */
const withAccessKey = (user) => v1("POST", ["users", user.name, "access-keys"], { body: {} }).then(
  (key) => ({ ...user, ...key }),
  ({ message }) => ({ ...user, about: `${user.name} was added, but the access key could not be created: ${message}` }));

/** Returns the function that creates the user of one dialog. A repeated attempt recovers from a lost response. */
export function userCreator() {
  const fresh = generated();
  const lost = new Map(); // the times of the requests without a response, by the form's values

  /**
   * @param {User} body
   * @param {string} attempt
   */
  async function send(body, attempt) {
    const sent = now().getTime();
    try {
      return await v1("POST", ["users"], { body });
    } catch (/** @type {any} */ error) {
      const exists = error.code === "EntityAlreadyExists";
      if (["Unreachable", "Foreign", "ServiceUnavailable"].includes(error.code) && !lost.has(attempt)) {
        lost.set(attempt, sent);
      }
      const created = exists && lost.has(attempt) && await findCreated(body, lost.get(attempt)).catch(() => undefined);
      if (created) return created;
      throw Object.assign(error, (exists || error.parameter === "UserName") && { on: "who" });
    }
  }

  /** @type {(kind: string, user: User, values: object) => Promise<User>} */
  return async (kind, user, values) => {
    const isApplication = kind === "application", secret = user.secret_key || (isApplication ? undefined : fresh);
    const body = { ...user, path: isApplication ? "/applications/" : "/", secret_key: secret };
    const created = { ...await send(body, JSON.stringify([kind, values])), kind };
    if (!secret) return withAccessKey(created);
    const about = created.access_key_id !== user.name && notItsName(user.name);
    return { ...created, secret_access_key: secret, about };
  };
}
