// Earlier versions of a file, and the restoration of deleted files.

import { mayCall, own } from "../api.js";
import { dialog } from "../form.js";
import { s3, versionsOf } from "../s3.js";
import { table } from "../table.js";
import { badge, button, note, renew, section, size, tell, when } from "../view.js";
import { downloadFile } from "./download.js";
import { can } from "./guard.js";
import { copyObject, headObject } from "./objects.js";
import { isFolder } from "./paths.js";
import { deletesFiles, readRules, selectRules } from "./rules.js";
import { restoreWarning } from "./versioning.js";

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
 * Copies a version over the current one. No version is lost, unless versioning is suspended.
 * @param {string} bucket
 * @param {Version} version
 */
async function restoreVersion(bucket, { key, id }) {
  const source = { bucket, key, versionId: id }, head = await headObject(source);
  if (!head) throw new Error("This version no longer exists.");
  await copyObject(source, head, { bucket, key });
}

/** @typedef {(key: string) => Promise<boolean>} ExpiryTest */

/**
 * Reads a bucket's lifecycle rules once, and returns a test of whether one may expire a file. Unknown rules may.
 * @param {string} bucket
 * @returns {ExpiryTest}
 */
export function newExpiryTest(bucket) {
  const reading = readRules(bucket).catch(() => undefined);
  return (key) => reading.then((rules) => !rules || selectRules(rules, [key], deletesFiles).length > 0);
}

/**
 * Removes the delete markers above a file's content, the current one last, if that restores the file permanently.
 * @param {string} bucket
 * @param {string} key
 * @param {Version[]} markers the newest first
 * @param {ExpiryTest} mayExpire
 */
async function removeMarkers(bucket, key, markers, mayExpire) {
  if (markers.some(({ id }) => !id || id === "null")) return; // a write can put content into that version at any time
  if (!await mayCall("s3:DeleteObjectVersion", `arn:aws:s3:::${bucket}/${key}`) || await mayExpire(key)) return;
  try {
    for (const { id } of [...markers].reverse()) {
      await own(() => s3("DELETE", bucket, key, { parameters: { versionId: id } }));
    }
  } catch (/** @type {any} */ error) {
    if (error.code !== "AccessDenied") throw error; // a condition can depend on the version
  }
}

const copyExceedsQuota = "The file must be restored as a copy, because of your permissions or a lifecycle rule.";

/**
 * Restores the last content of a deleted file. A copy is the second choice, because it counts toward quotas.
 * @param {string} bucket
 * @param {string} key
 * @param {ExpiryTest} mayExpire
 * @param {string} [seen] the version that the user has chosen
 */
export async function restoreDeleted(bucket, key, mayExpire, seen) {
  const versions = await listVersions(bucket, key), at = versions.findIndex(({ size }) => size !== undefined);
  if (at < 0) throw new Error("No earlier version exists.");
  if (seen && versions[at].id !== seen) throw new Error("The file has a newer version. Load the page again.");
  if (versions[at].latest && isFolder(key)) return;
  if (versions[at].latest) throw new Error("The file exists again. Its deleted content is under Earlier versions.");
  await removeMarkers(bucket, key, versions.slice(0, at), mayExpire);
  const [current] = await listVersions(bucket, key);
  if (current?.size !== undefined) return;
  await restoreVersion(bucket, versions[at]).catch((/** @type {any} */ error) => {
    if (error.code === "QuotaExceeded") error.message = `${copyExceedsQuota} ${error.message.replaceAll("`", "")}`;
    throw error;
  });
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
    const isDeletedContent = version === versions.find(({ size }) => size !== undefined); // it is not the current one
    const run = () => (isDeletedContent
      ? restoreDeleted(bucket, key, newExpiryTest(bucket), version.id)
      : restoreVersion(bucket, version));
    const done = "The version is restored.";
    const isLoss = version.id !== "null" && versions.some(({ id, size }) => id === "null" && size !== undefined);
    const text = isLoss && await restoreWarning(bucket);
    if (text) {
      return dialog({ title: "Restore this version?", text, verb: "Restore", danger: true, run, done, again: renew });
    }
    await run();
    tell(done);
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
