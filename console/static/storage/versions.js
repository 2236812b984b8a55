// Earlier versions of a file, and the restoration of deleted files.

import { mayCall, own } from "../api.js";
import { s3, versionsOf } from "../s3.js";
import { table } from "../table.js";
import { badge, button, note, renew, section, size, tell, when } from "../view.js";
import { downloadFile } from "./download.js";
import { can } from "./guard.js";
import { copyObject, headObject } from "./objects.js";

/** @typedef {{key: string, id: string, latest: boolean, size?: number, modified: string}} Version */

/**
 * @param {string} bucket
 * @param {string} prefix
 */
export const mayListVersions = (bucket, prefix) =>
  mayCall("s3:ListBucketVersions", `arn:aws:s3:::${bucket}`, { "s3:prefix": [prefix] });

/**
 * Returns the versions of one file, the newest first. A version without a size is a delete marker.
 * @param {string} bucket
 * @param {string} key
 */
async function listVersions(bucket, key) {
  /** @type {Version[]} */
  const found = [];
  for await (const page of versionsOf(bucket, key)) {
    found.push(...page.filter((version) => version.key === key));
    if (page.some((version) => version.key !== key)) break; // keys are sorted, and this one is the shortest
  }
  // Some S3 servers list delete markers apart from the other versions.
  return found.sort((a, b) => Number(b.latest) - Number(a.latest) || Date.parse(b.modified) - Date.parse(a.modified));
}

/**
 * Copies a version over the current one, so that no version is lost.
 * @param {string} bucket
 * @param {Version} version
 */
async function restoreVersion(bucket, { key, id }) {
  const source = { bucket, key, versionId: id }, head = await headObject(source);
  if (!head) throw new Error("This version no longer exists.");
  await copyObject(source, head, { bucket, key });
}

/**
 * Restores the last content of a deleted file.
 * @param {string} bucket
 * @param {string} key
 */
export async function restoreDeleted(bucket, key) {
  const version = (await listVersions(bucket, key)).find(({ size }) => size !== undefined);
  if (!version) throw new Error("No earlier version exists.");
  if (!version.latest) await restoreVersion(bucket, version);
}

/**
 * Deletes all versions of a deleted file. The newest delete marker is last, so an interruption restores nothing.
 * @param {string} bucket
 * @param {string} key
 */
export async function purgeDeleted(bucket, key) {
  const versions = await listVersions(bucket, key);
  if (versions[0]?.size !== undefined) throw new Error("The file exists again, and was not deleted.");
  for (const { id } of versions.reverse()) {
    await own(() => s3("DELETE", bucket, key, { parameters: { versionId: id } }));
  }
}

/**
 * The section that lists the versions of a file.
 * @param {string} bucket
 * @param {string} key
 * @param {Promise<{access: import("./guard.js").Access}>} permissions
 */
export const versionsSection = (bucket, key, permissions) => section("Earlier versions", async () => {
  if (!await mayListVersions(bucket, key)) return undefined;
  const versions = await listVersions(bucket, key), { access } = await permissions;
  if (versions.every(({ latest, size }) => latest && size !== undefined)) return note("No earlier versions.");
  const restore = async (/** @type {Version} */ version) => {
    await restoreVersion(bucket, version);
    tell("The version is restored.");
    renew();
  };
  return table(["Modified", "Size", ""], versions, (/** @type {Version} */ version) => {
    if (version.size === undefined) return [when(version.modified), badge("Deleted", "bad"), ""];
    return [when(version.modified), [size(version.size), version.latest && [" ", badge("Current", "good")]], [
      can(access, "read") && button("Download", () => downloadFile(bucket, key, version.id)),
      !version.latest && can(access, "write") && button("Restore", () => restore(version)),
    ]];
  });
});
