// The dialogs that rename, move and copy files and folders.

import { listHolders, maySee } from "../components/holders.js";
import { dialog, wrong } from "../form.js";
import { omittedEntries } from "../s3.js";
import { csvOf, save, table } from "../table.js";
import { button, element, listed, many, note, number, size } from "../view.js";
import { folderChooser } from "./chooser.js";
import { findFileLinks, warnOfServingLinks } from "./filelinks.js";
import { accessAt, can, isAtSameServer } from "./guard.js";
import { baseName, contains, isFolder, parentOf } from "./paths.js";
import { deletesFiles, deletesVersions, warnOfRules } from "./rules.js";
import { planTransfer, runTransfer } from "./transfer.js";
import { replaceWarning } from "./versioning.js";

/** @typedef {import("./paths.js").Entry} Entry */
/** @typedef {import("./transfer.js").Step} Step */
/** @typedef {import("./transfer.js").Outcome & {bucket: string, key: string}} Result key is the first target */

const maxReported = 100; // rows in the report; the export has all

/**
 * @param {string} bucket
 * @param {Entry} entry
 */
export const rename = (bucket, entry) => transferDialog(bucket, [entry], {
  verb: "Rename",
  makeFields: () => [{ name: "name", label: "New name", value: baseName(entry.key), required: true, autofocus: true }],
  locate: ({ name }) => {
    if (name.includes("/")) throw wrong("name", "A name cannot contain a slash. To change the folder, use Move.");
    const target = parentOf(entry.key) + checkPath(name, "name") + (isFolder(entry.key) ? "/" : "");
    return { destination: bucket, root: target, targetOf: () => target };
  },
});

/**
 * @param {"Move" | "Copy"} verb
 * @param {string} bucket
 * @param {Entry[]} entries of one folder
 */
export const moveOrCopy = (verb, bucket, entries) => transferDialog(bucket, entries, {
  verb,
  makeFields: () => folderChooser(bucket, parentOf(entries[0].key)),
  locate: (values) => {
    const path = values.folder.replace(/^\/+|\/+$/g, ""), root = path && checkPath(path, "folder") + "/";
    return { destination: values.bucket.trim(), root, targetOf: (key) => root + key.slice(parentOf(key).length) };
  },
});

/**
 * Returns a path that the user typed, unless a segment of it cannot be requested.
 * @param {string} path
 * @param {string} field
 */
export function checkPath(path, field) {
  if (path.split("/").some((segment) => ["", ".", ".."].includes(segment.trim()))) {
    throw wrong(field, 'A file or folder name cannot be empty, "." or "..".');
  }
  return path;
}

/**
 * @typedef {object} Question
 * @property {"Rename" | "Move" | "Copy"} verb
 * @property {() => object[]} makeFields is called just before the dialog opens
 * @property {(values: Record<string, string>) => {
 *   destination: string, root: string, targetOf: (key: string) => string}} locate
 */

/**
 * Asks for the destination, runs the transfer, and reports what was left.
 * @param {string} bucket
 * @param {Entry[]} entries
 * @param {Question} question
 * @returns {Promise<Result | undefined>} undefined if nothing was changed
 */
async function transferDialog(bucket, entries, { verb, makeFields, locate }) {
  const past = { Rename: "renamed", Move: "moved", Copy: "copied" }[verb];
  const bar = element("progress", { hidden: true, "aria-label": "Progress" });
  const keys = entries.map(({ key }) => key);
  const links = verb === "Copy" ? undefined : await findFileLinks(bucket, keys);
  const warnings = !links ? [] : [
    links.warning,
    await describeStayingAccess(bucket, keys),
    await warnOfRules("Lifecycle rules stay with the old path", bucket, keys, `${deletesFiles}, ${deletesVersions}`),
  ].filter(Boolean);
  const result = await dialog({
    title: `${verb} ${entries.length === 1 ? baseName(entries[0].key) : many(entries.length, "item")}`,
    text: warnings.map((warning) => element("p", { class: "warning" }, warning)),
    fields: [...makeFields(), { part: bar }],
    verb,
    run: async (values, progress) => {
      const { destination, root, targetOf } = locate(values);
      const checked = await checkDestination(bucket, destination, root, verb !== "Copy");
      const transfer = { bucket, destination, ...checked };
      const selected = entries.map(({ key, size = 0 }) => ({ key, size, target: targetOf(key) }));
      const isOpen = () => progress("Checking the destination…");
      /** @type {import("../s3.js").Traits} */
      const traits = {};
      const steps = await planTransfer(transfer, selected, isOpen, traits);
      if (!isOpen()) throw new Error("Canceled.");
      if (!steps.length && traits.isIncomplete) throw new Error(`No file can be ${past}. ${omittedEntries}`);
      if (!steps.length) throw new Error("The selected folders are empty or no longer exist.");
      await confirmDestination(destination, selected.map(({ target }) => target));
      if (traits.isShared || traits.isIncomplete) await confirmSharedTransfer(past, !!traits.isIncomplete);
      const replace = await askToReplace(destination, steps.filter((step) => step.conflicts), transfer.canVerify);
      const files = steps.filter(({ key }) => !isFolder(key)), total = files.reduce((sum, step) => sum + step.size, 0);
      const outcome = await runTransfer(transfer, steps, replace, (finished, bytes) => {
        Object.assign(bar, { hidden: false, max: total + files.length || 1, value: bytes + finished });
        return progress(`${number(finished)} of ${many(files.length, "file")}, ${size(bytes)} of ${size(total)}`);
      });
      const messages = [!outcome.left.length && `${files.length ? many(outcome.done, "file") : "Folder"} ${past}.`];
      const left = new Set(outcome.left.map(({ key }) => key));
      for (const { key } of files) if (links && !left.has(key)) messages.push(await links.revoke(key));
      const told = messages.filter(Boolean).join(" ");
      return { ...outcome, bucket: destination, key: selected[0].target, told };
    },
  });
  if (result?.left.length) await reportLeft(result, past);
  return result;
}

/**
 * Warns that permissions name paths, so they do not follow a moved file or folder.
 * @param {string} bucket
 * @param {string[]} keys
 */
async function describeStayingAccess(bucket, keys) {
  const isMoved = (/** @type {string} */ place) => keys.some((key) => contains(key, place));
  const holders = maySee() ? await listHolders(bucket).catch(() => []) : [];
  const names = holders.filter(({ sources = [] }) => sources.some(({ places = [] }) => places.some(isMoved)))
    .map(({ name }) => name);
  const folders = keys.some(isFolder) && "Grants, folder links and public access stay with the old folder name.";
  const losses = names.length > 0 && `The permissions of ${listed(names, 5)} name the old path, and do not move.`;
  return [losses, folders].filter(Boolean).join(" ");
}

/**
 * @param {string} source the bucket of the files
 * @param {string} bucket
 * @param {string} root the folder or file that is written
 * @param {boolean} isMove
 */
async function checkDestination(source, bucket, root, isMove) {
  const { access } = await accessAt(bucket, root);
  if (!can(access, "write")) throw new Error(`You are not allowed to upload to ${bucket}/${root}.`);
  if (!await isAtSameServer(source, bucket)) {
    throw wrong("bucket", `${source} and ${bucket} are at different S3 servers. Download and upload the files.`);
  }
  const canVerify = can(access, "read");
  if (isMove && !canVerify) {
    throw new Error(`You are not allowed to read ${bucket}/${root}, so the move cannot be verified. Use Copy instead.`);
  }
  return { isMove, canVerify };
}

/**
 * Names the lifecycle rules and links that will apply at the destination, and throws if the user cancels.
 * @param {string} bucket
 * @param {string[]} targets
 */
async function confirmDestination(bucket, targets) {
  const warnings = (await Promise.all([
    warnOfRules("Lifecycle rules delete files at the destination", bucket, targets, deletesFiles),
    warnOfServingLinks(bucket, targets),
  ])).filter(Boolean);
  if (!warnings.length) return;
  const text = warnings.map((warning) => element("p", { class: "warning" }, warning));
  const answer = await dialog({ title: "Use this destination?", text, verb: "Continue", run: () => ({}) });
  if (!answer) throw new Error("Canceled. Nothing was changed.");
}

/**
 * Warns of what a transfer loses on a shared file system, and throws if the user cancels.
 * @param {string} past the verb in the past tense
 * @param {boolean} isIncomplete
 */
async function confirmSharedTransfer(past, isIncomplete) {
  const answer = await dialog({
    title: "File permissions can change",
    text: [
      "This bucket is on a shared file system. Your own files keep their permissions within their folder. "
        + "Other files and all folders become yours, and get the group and ACL of the destination, "
        + "so other users may lose access, and the members of a project may gain it. "
        + "To keep the permissions, use a shell.",
      isIncomplete && element("p", { class: "warning" }, `Some files will not be ${past}. ${omittedEntries}`),
    ],
    verb: "Continue",
    run: () => ({}),
  });
  if (!answer) throw new Error("Canceled. Nothing was changed.");
}

/**
 * Returns whether to replace existing files, and throws if the user cancels.
 * @param {string} bucket
 * @param {Step[]} conflicts
 * @param {boolean} areKnown false if the user is not allowed to see the destination
 */
async function askToReplace(bucket, conflicts, areKnown) {
  if (!conflicts.length) return false;
  const choices = [["skip", "Skip existing files"], ["replace", "Replace existing files"]];
  const answer = await dialog({
    title: areKnown ? `The destination already has ${many(conflicts.length, "file")}` : "Replace existing files?",
    text: [
      areKnown
        ? listed(conflicts.map(({ target }) => target), 5)
        : "You are not allowed to see which files exist there.",
      await replaceWarning(bucket),
    ],
    fields: areKnown ? [{ name: "choice", label: "Action", tiles: choices }] : [],
    verb: areKnown ? "Continue" : "Replace",
    danger: !areKnown,
    run: ({ choice }) => ({ replace: choice !== "skip" }),
  });
  if (!answer) throw new Error("Canceled. Nothing was changed.");
  return answer.replace;
}

/**
 * @param {Result} result
 * @param {string} past the verb in the past tense
 */
function reportLeft({ done, left }, past) {
  const titles = ["File", "Reason"], lines = left.map(({ key, reason }) => [key, reason]);
  const download = button("Export list", () => save(`not-${past}.csv`, csvOf(titles, lines)));
  return dialog({
    title: `${many(done, "file")} ${past}, ${number(left.length)} not ${past}`,
    text: [
      table(titles, lines.slice(0, maxReported), (/** @type {string[]} */ line) => line),
      left.length > maxReported && note(`The first ${maxReported} are shown. The export lists all.`),
      element("div", { class: "buttons" }, download),
    ],
    verb: "Close",
    run: () => {},
  });
}
