// Revokes the links to files that are deleted or moved. Otherwise a link would serve a later file with the same name.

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
  `${many(links.length, "link")} (${listed([...new Set(links.map(({ key, user }) => `${key} by ${user}`))], 3)})`;

/**
 * Finds the links to some files, and to the files in some folders. Links to folders are not among them.
 * @param {string} bucket
 * @param {string[]} keys
 * @returns {Promise<FileLinks>}
 */
export async function findFileLinks(bucket, keys) {
  const found = await listLinks(bucket).catch(() => undefined);
  if (!found) return { warning: `The links could not be read. Any link ${laterFile}.`, revoke: async () => "" };
  const links = found.map((one) => ({ ...one, key: one.resource.slice(`s3://${bucket}/`.length) }))
    .filter(({ key }) => key && !isFolder(key) && keys.some((selected) => contains(selected, key)));
  const revocable = links.filter(mayRevoke), kept = links.filter((one) => !mayRevoke(one));
  const warning = [
    revocable.length > 0 && `This also revokes ${describe(revocable)}.`,
    kept.length > 0 && `You are not allowed to revoke ${describe(kept)}, which ${laterFile}.`,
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
