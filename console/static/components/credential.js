// Describes the credential that signed a request.

import { badge, code } from "../view.js";

/** @typedef {{access_key_id: string, kind: string, owner: string, state: string, restricted?: boolean}} Credential */

/** @param {string} text */
const capitalize = (text) => text[0].toUpperCase() + text.slice(1);

/**
 * faultBadge names the state of a credential that does not work.
 * @param {string} [state]
 */
export const faultBadge = (state) => state && state !== "active" && badge(capitalize(state), "bad");

/** @param {Credential} credential */
export const describeCredential = ({ access_key_id: id, kind, owner, state, restricted }) => [
  capitalize(restricted ? `restricted ${kind} ` : `${kind} `), code(id), ` of ${owner.replace("/", " ")}. `,
  faultBadge(state),
];

/**
 * describeSigner names the key of a denied request, unless the caller's name already does.
 * @param {{credential?: Credential, principal?: string, access_key_id?: string}} request
 */
export function describeSigner({ credential, principal, access_key_id: id }) {
  if (!credential) return principal && id && [" Access key ", code(id), "."];
  const isUserName = credential.owner === `user/${id}` && credential.state === "active";
  return !isUserName && [" ", ...describeCredential(credential)];
}

/**
 * allowedTitle is the title for a denied request that the current policies allow.
 * For a deleted key, those are the policies of its owner.
 * @param {{credential?: Credential}} request
 */
export const allowedTitle = ({ credential }) =>
  (credential?.state === "deleted" && credential.kind !== "session"
    ? "The key is deleted, but its owner has this permission"
    : "The request is now allowed");
