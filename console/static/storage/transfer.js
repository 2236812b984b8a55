// Copies and moves files and folders. S3 has no move: each file is copied, verified, and only then deleted.

import { own } from "../api.js";
import { mayList, objectsIn, s3 } from "../s3.js";
import { copyObject, headObject, sendIf } from "./objects.js";
import { isFolder } from "./paths.js";
import { runAll } from "./pool.js";

/** @typedef {import("./objects.js").ObjectHead} ObjectHead */

/**
 * @typedef {object} Step One object of a transfer.
 * @property {string} key
 * @property {string} target the key at the destination
 * @property {number} size
 * @property {boolean} [conflicts] the target exists, or the user is not allowed to check that
 */

/**
 * @typedef {object} Transfer
 * @property {string} bucket
 * @property {string} destination the bucket of the targets
 * @property {boolean} isMove
 * @property {boolean} canVerify the user is allowed to read the targets; a move requires that
 */

/** @typedef {{done: number, left: {key: string, reason: string}[]}} Outcome */

/**
 * Returns a step for each object in the selected files and folders, and marks conflicts. It changes nothing.
 * @param {Transfer} transfer
 * @param {Step[]} selected
 * @param {() => boolean} proceed
 * @param {import("../s3.js").Traits} traits receives those of the selected folders and of the bucket
 * @returns {Promise<Step[]>}
 */
export async function planTransfer({ bucket, destination, canVerify }, selected, proceed, traits) {
  /** @type {Step[]} */
  const steps = [], unchecked = [];
  for (const item of selected) {
    if (bucket === destination && item.target === item.key) throw new Error("Choose a different name or destination.");
    if (!isFolder(item.key)) {
      steps.push(item);
      unchecked.push(item);
      if (item === selected[0] && await mayList(bucket, item.key, "/")) {
        const nearby = { isShared: false }; // the omissions of this listing concern other files
        await objectsIn(bucket, item.key, "/", nearby).next();
        traits.isShared ||= nearby.isShared;
      }
      continue;
    }
    if (bucket === destination && item.target.startsWith(item.key)) {
      throw new Error(`The destination is inside ${item.key}. Choose a folder outside it.`);
    }
    const canList = await mayList(destination, item.target, "");
    const existing = new Set((canList ? await listAll(destination, item.target, proceed) : []).map(({ key }) => key));
    for (const { key, size } of await listAll(bucket, item.key, proceed, traits)) {
      const target = item.target + key.slice(item.key.length);
      const step = { key, target, size, conflicts: !isFolder(key) && existing.has(target) };
      steps.push(step);
      if (!canList && !isFolder(key)) unchecked.push(step);
    }
  }
  const sources = new Set(bucket === destination ? steps.map(({ key }) => key) : []);
  const overlap = steps.find(({ target }) => sources.has(target));
  if (overlap) throw new Error(`${overlap.target} is both a source and a destination. Choose another destination.`);
  await runAll(unchecked, proceed, async (step) => {
    step.conflicts = !canVerify || !!await headObject({ bucket: destination, key: step.target });
  });
  return steps;
}

/**
 * Returns all objects below a prefix, or those read until proceed returns false.
 * @param {string} bucket
 * @param {string} prefix
 * @param {() => boolean} proceed
 * @param {import("../s3.js").Traits} [traits]
 * @returns {Promise<{key: string, size: number}[]>}
 */
export async function listAll(bucket, prefix, proceed, traits) {
  /** @type {any[]} */
  const objects = [];
  for await (const page of objectsIn(bucket, prefix, "", traits)) {
    objects.push(...page);
    if (!proceed()) break;
  }
  return objects;
}

/**
 * Carries out a plan. A file that fails does not stop the others, unless the S3 server is unreachable.
 * @param {Transfer} transfer
 * @param {Step[]} steps
 * @param {boolean} replace whether the user agreed to replace the conflicts of the plan
 * @param {(files: number, bytes: number) => boolean} report receives the progress; false cancels the transfer
 * @returns {Promise<Outcome>}
 */
export async function runTransfer(transfer, steps, replace, report) {
  const files = steps.filter(({ key }) => !isFolder(key));
  const left = new Map(steps.map(({ key }) => [key, "Not started."]));
  let finished = 0, bytes = 0, isReachable = true;
  const proceed = () => report(finished, bytes) && isReachable;
  /** @type {(step: Step, task: () => Promise<unknown>) => Promise<unknown>} */
  const attempt = ({ key }, task) => own(task).then(() => left.delete(key), (error) => {
    left.set(key, error.message);
    isReachable &&= error.code !== "Unreachable";
  });

  await runAll(files, proceed, async (step) => {
    if (step.conflicts && !replace) left.set(step.key, "Skipped: the destination has a file with this name.");
    else await attempt(step, () => transferFile(transfer, step, (part) => report(finished, bytes + part)));
    finished++;
    bytes += step.size;
  });

  // Folder markers come last, the innermost first. A folder stays as long as a file in it stays.
  const remaining = files.filter(({ key }) => left.has(key));
  const occupied = new Set(remaining.flatMap(({ key }) => foldersOf(key)));
  for (const step of steps.filter(({ key }) => isFolder(key)).reverse()) {
    if (occupied.has(step.key)) left.delete(step.key); // its files are reported
    else if (proceed()) await attempt(step, () => transferFolder(transfer, step));
  }
  return { done: files.length - remaining.length, left: [...left].map(([key, reason]) => ({ key, reason })) };
}

/** @param {string} key */
const foldersOf = (key) => [...key.matchAll(/\//g)].map(({ index = 0 }) => key.slice(0, index + 1));

/**
 * @param {Transfer} transfer
 * @param {Step} step
 */
async function transferFolder({ bucket, destination, isMove }, { key, target, size }) {
  if (size > 0) throw new Error("This folder marker has content. Use an S3 client for it.");
  await own(() => s3("PUT", destination, target, { body: "" }));
  if (isMove) await s3("DELETE", bucket, key);
}

/**
 * @param {Transfer} transfer
 * @param {Step} step
 * @param {(bytes: number) => boolean} proceed
 */
async function transferFile({ bucket, destination, isMove, canVerify }, step, proceed) {
  const source = { bucket, key: step.key }, target = { bucket: destination, key: step.target };
  const original = await own(() => headObject(source));
  if (!original) throw new Error("The file no longer exists.");
  if (!step.conflicts && canVerify && await own(() => headObject(target))) {
    throw new Error("Skipped: a file with this name was created at the destination in the meantime.");
  }
  const etag = await own(() => copyObject(source, original, target, { isNew: !step.conflicts, proceed }));
  if (!canVerify && !isMove) return;
  try {
    if (!isCopyOf(original, await own(() => headObject(target)), etag)) {
      throw new Error("It differs from the original.");
    }
  } catch (/** @type {any} */ error) {
    throw rephrase(error, "The copy could not be verified, so the original was kept.");
  }
  if (!isMove) return;
  try {
    const current = await own(() => headObject(source));
    if (!current) return;
    if (current.etag !== original.etag || current.size !== original.size) throw new Error("It changed after the copy.");
    await sendIf("DELETE", source, original.etag ? { "if-match": original.etag } : {});
  } catch (/** @type {any} */ error) {
    throw rephrase(error, "Copied, but the original was not deleted.");
  }
}

/**
 * @param {Error} error
 * @param {string} consequence
 */
const rephrase = (error, consequence) => Object.assign(error, { message: `${consequence} ${error.message}` });

/**
 * Reports whether the object at the destination is the copy that was just made, and is complete. An ETag is the
 * MD5 of the content only for objects that are neither encrypted nor uploaded in parts.
 * @param {ObjectHead} original
 * @param {ObjectHead | undefined} copy
 * @param {string} etag that the S3 server returned for the copy
 */
function isCopyOf(original, copy, etag) {
  const bare = (/** @type {string} */ value) => value.replace(/^W\/|"/g, "");
  const hasMD5 = (/** @type {ObjectHead} */ head) =>
    /^[0-9a-f]{32}$/.test(bare(head.etag)) && !head.headers["x-amz-server-side-encryption"];
  if (!copy || copy.size !== original.size || bare(copy.etag) !== bare(etag)) return false;
  return !hasMD5(original) || !hasMD5(copy) || bare(copy.etag) === bare(original.etag);
}
