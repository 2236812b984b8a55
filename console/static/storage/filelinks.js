// A link names a path, so it serves whatever is stored there later. This module names the links that a change affects,
// and revokes the links to files that are deleted or moved.

import { v1 } from "../api.js";
import { listLinks, mayRevoke } from "../components/links.js";
import { listed, many } from "../view.js";
import { contains, isFolder } from "./paths.js";

/** @typedef {import("../components/links.js").Link & {key: string}} FileLink */

/**
 * @typedef {object} FileLinks
 * @property {string} warning says what happens to the links; it is empty if there are none
 * @property {(key: string) => Promise<string>} revoke is called after a file is gone; it returns a failure, or ""
 */

const laterFile = "would serve a later file with the same name";

/** @param {FileLink[]} links */
const describe = (links) =>
  `${many(links.length, "link")} (${listed([...new Set(links.map(nameLink))], 3)})`;

/** @param {FileLink} link */
const nameLink = ({ key, user }) => `${key || "the whole bucket"} by ${user}`;

/**
 * @param {string} bucket
 * @returns {Promise<FileLink[]>}
 */
const readLinks = async (bucket) =>
  (await listLinks(bucket)).map((one) => ({ ...one, key: one.resource.slice(`s3://${bucket}/`.length) }));

/**
 * Names the links that would serve what is written to some keys. It returns "" if there are none.
 * @param {string} bucket
 * @param {string[]} keys
 */
export const warnOfServingLinks = (bucket, keys) => readLinks(bucket).then((found) => {
  const links = found.filter((one) => keys.some((key) => !one.key || contains(one.key, key) || contains(key, one.key)));
  return links.length ? `The new content will be served by ${describe(links)}.` : "";
}, () => "The links could not be read. Any link to the destination will serve the new content.");

/**
 * Finds the links to some files and folders, and to their contents. Links to folders are named, but not revoked.
 * @param {string} bucket
 * @param {string[]} keys
 * @returns {Promise<FileLinks>}
 */
export async function findFileLinks(bucket, keys) {
  const found = await readLinks(bucket).catch(() => undefined);
  if (!found) return { warning: `The links could not be read. Any link ${laterFile}.`, revoke: async () => "" };
  const affected = found.filter(({ key }) => keys.some((selected) => contains(selected, key)));
  const links = affected.filter(({ key }) => !isFolder(key)), folders = affected.filter(({ key }) => isFolder(key));
  const revocable = links.filter(mayRevoke), kept = links.filter((one) => !mayRevoke(one));
  const warning = [
    revocable.length > 0 && `This also revokes ${describe(revocable)}.`,
    kept.length > 0 && `You are not allowed to revoke ${describe(kept)}, which ${laterFile}.`,
    folders.length > 0 && `This leaves ${describe(folders)}, which would serve later files in a folder with that name.`,
  ].filter(Boolean).join(" ");
  const revoke = async (/** @type {string} */ gone) => {
    /** @type {FileLink[]} */
    const failed = [];
    for (const one of revocable.filter(({ key }) => key === gone)) {
      await v1("DELETE", ["links", one.access_key_id]).catch(() => failed.push(one));
    }
    return failed.length ? `Could not revoke ${describe(failed)}, which ${laterFile}.` : "";
  };
  return { warning, revoke };
}
