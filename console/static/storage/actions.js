// The actions on a selection of files and folders.

import { own } from "../api.js";
import { objectsIn, s3 } from "../s3.js";
import { downloadSelection } from "./download.js";
import { findFileLinks } from "./filelinks.js";
import { can } from "./guard.js";
import { isFolder } from "./paths.js";
import { runAll } from "./pool.js";
import { moveOrCopy, rename } from "./transferdialog.js";
import { deleteWarning, restoreWarning } from "./versioning.js";
import { newExpiryTest, purgeDeleted, restoreDeleted } from "./versions.js";

/** @typedef {import("./paths.js").Entry} Entry */
/** @typedef {import("./guard.js").Access} Access */
/** @typedef {import("./filelinks.js").FileLinks} FileLinks */

/**
 * Deletes a file, or a folder with its contents.
 * @param {string} bucket
 * @param {string} key
 * @param {FileLinks} links
 * @param {() => boolean} proceed
 */
async function deleteEntry(bucket, key, links, proceed) {
  const remove = async (/** @type {Entry} */ entry) => {
    await own(() => s3("DELETE", bucket, entry.key));
    const failure = await links.revoke(entry.key);
    if (failure) throw new Error(`${entry.key} is deleted. ${failure}`);
  };
  if (!isFolder(key)) return void await remove({ key });
  /** @type {Entry[]} */
  const markers = [];
  for await (const page of objectsIn(bucket, key, "")) {
    markers.push(...page.filter((entry) => isFolder(entry.key)));
    await runAll(page.filter((entry) => !isFolder(entry.key)), proceed, remove);
    if (!proceed()) throw new Error("Stopped.");
  }
  for (const marker of markers.reverse()) await remove(marker); // the innermost first
}

/**
 * Returns the actions for selection.js that the user's permissions allow.
 * @param {string} bucket
 * @param {Access} access
 * @param {() => void} reload
 */
export function selectionActions(bucket, access, reload) {
  const after = (/** @type {object | undefined} */ result) => result && reload();
  const canRead = can(access, "read"), canMove = canRead && can(access, "delete");
  /** @type {[boolean, string, (entries: Entry[]) => unknown][]} */
  const dialogs = [
    [canRead, "Download", (entries) => downloadSelection(bucket, entries)],
    [canMove && can(access, "write"), "Rename", ([entry]) => rename(bucket, entry).then(after)],
    [canMove, "Move", (entries) => moveOrCopy("Move", bucket, entries).then(after)],
    [canRead, "Copy", (entries) => moveOrCopy("Copy", bucket, entries).then(after)],
  ];
  /** @type {FileLinks} */
  let links; // those that the open dialog names
  const deletion = {
    verb: "Delete",
    danger: true,
    final: true,
    describe: async (/** @type {Entry[]} */ entries) => {
      const keys = entries.map(({ key }) => key);
      links = await findFileLinks(bucket, keys);
      return (keys.some(isFolder) ? "Folders are deleted with all their contents. " : "")
        + (links.warning && links.warning + " ")
        + await deleteWarning(bucket, keys);
    },
    /** @type {(entry: Entry, values: object, proceed: () => boolean) => Promise<void>} */
    run: ({ key }, _, proceed) => deleteEntry(bucket, key, links, proceed),
  };
  return [
    ...dialogs.filter(([isAllowed]) => isAllowed).map(([, verb, open]) => ({ verb, open, single: verb === "Rename" })),
    ...(can(access, "delete") ? [deletion] : []),
  ];
}

/**
 * Returns a function that restores one file of a selection. It reads the rules once for each submission of the dialog.
 * @param {string} bucket
 * @returns {(entry: Entry, submitted: object) => Promise<void>}
 */
function newRestorer(bucket) {
  const expiryTests = new WeakMap();
  return ({ key }, submitted) => {
    if (!expiryTests.has(submitted)) expiryTests.set(submitted, newExpiryTest(bucket));
    return restoreDeleted(bucket, key, expiryTests.get(submitted));
  };
}

/**
 * Returns the actions on deleted files.
 * @param {string} bucket
 * @param {Access} access
 * @param {boolean} mayPurge
 */
export const deletedActions = (bucket, access, mayPurge) => [
  ...(can(access, "write") || mayPurge ? [{
    verb: "Restore",
    describe: async () =>
      `Each file is restored with the content that it had before it was deleted. ${await restoreWarning(bucket)}`,
    run: newRestorer(bucket),
  }] : []),
  ...(mayPurge ? [{
    verb: "Delete permanently",
    danger: true,
    typed: "delete",
    text: "All versions of these files are deleted. This cannot be undone.",
    run: (/** @type {Entry} */ { key }) => purgeDeleted(bucket, key),
  }] : []),
];
