// The permissions that denied requests lacked: the choice among them, and the policy and the sentence for that choice.

import { strong } from "../sentence.js";
import { listed } from "../view.js";
import { deed, describeMarker, placeOf } from "../words.js";

/**
 * @typedef {object} Part An entry of parts in the response to POST /v1/refused-requests/drafts.
 * @property {string} action
 * @property {string} resource
 * @property {string} [version_id]
 * @property {Record<string, any>} [statement]
 * @property {boolean} [in_exact]
 */

export const everyVersion = "every version, including the current one";

/** @param {string} action */
export const isOnVersions = (action) => action.includes("ObjectVersion");

/**
 * A write without versioning puts new content into the version null.
 * @param {Part} part
 */
export const hasNoFixedVersion = ({ action, version_id: id = "null" }) => isOnVersions(action) && id === "null";

/**
 * Deleting several versions of a file can destroy it.
 * @param {Part[]} parts
 */
export function deletesSeveralVersions(parts) {
  const deleted = parts.filter(({ action }) => action === "s3:DeleteObjectVersion").map(({ resource }) => resource);
  return new Set(deleted).size < deleted.length;
}

/**
 * @param {string} action
 * @param {string} [versions] replaces the words for one version
 */
export const verbOf = (action, versions = "") => deed(action).replace(" a version of", versions);

/** @param {string} resource */
export function nameResource(resource) {
  const place = placeOf(resource);
  return place.endsWith("/") ? describeMarker(place) : place;
}

/** @param {Part} part */
function nameTarget(part) {
  const name = nameResource(part.resource), id = part.version_id;
  if (hasNoFixedVersion(part)) return `${everyVersion}, of ${name}${id ? " while its version ID is null" : ""}`;
  return id ? `version ${id} of ${name}` : name;
}

/**
 * Says what some parts allow, as in "upload a.txt, and to tag uploads of a.txt".
 * @param {Part[]} parts
 * @param {string} [listing] the path of a denied listing, which its resource does not have
 */
export const describeParts = (parts, listing) => [...new Set(parts.map(({ action }) => action))].map((action, i) => {
  const some = parts.filter((part) => part.action === action);
  const widestFirst = [...some].sort((a, b) => Number(hasNoFixedVersion(b)) - Number(hasNoFixedVersion(a)));
  const verb = some.every(({ statement }) => statement?.Condition?.Null) ? "tag uploads of" : verbOf(action);
  return [i > 0 && ", and to ", verb, " ", strong(listing || listed(widestFirst.map(nameTarget), 3))];
});

/** @param {Part} part */
const keyOf = ({ resource, version_id: id }) => JSON.stringify([resource, id]);

/**
 * Returns the fields with which each file, version and each action can be left out of the first scope.
 * @param {Part[]} parts
 * @param {string[]} ticked actions
 */
export function partFields(parts, ticked) {
  const files = [...new Map(parts.map((part) => [keyOf(part), nameTarget(part)]))].map((box) => [...box, true]);
  const actions = [...new Set(parts.map(({ action }) => action))].map((one) => [one, one, ticked.includes(one)]);
  return [{ name: "files", label: "Files", boxes: files }, { name: "actions", label: "Actions", boxes: actions }]
    .filter(({ boxes }) => boxes.length > 1);
}

/**
 * @param {Part[]} parts
 * @param {{files?: string[], actions?: string[]}} values of partFields
 */
export const chooseParts = (parts, { files, actions }) =>
  parts.filter((part) => files?.includes(keyOf(part)) !== false && actions?.includes(part.action) !== false);

/**
 * Returns the policy that allows some parts. Statements that differ only in their resources are merged.
 * @param {Part[]} parts
 */
export function policyOf(parts) {
  const merged = new Map();
  for (const { statement = {} } of parts) {
    const key = JSON.stringify([statement.Action, statement.Condition]), known = merged.get(key);
    merged.set(key, known ? { ...known, Resource: [known.Resource, statement.Resource].flat() } : statement);
  }
  return { Version: "2012-10-17", Statement: [...merged.values()] };
}
