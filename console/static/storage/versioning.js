// The versioning state of a bucket, its setting, and its consequences for deletions and overwrites.

import { mayCall } from "../api.js";
import { dialog } from "../form.js";
import { badge, button, element, problem, section } from "../view.js";
import { headObject } from "./objects.js";
import { isFolder } from "./paths.js";
import { deletesVersions, warnOfRules } from "./rules.js";
import { childText, getConfiguration, putConfiguration, text, xml } from "./xml.js";

/**
 * @param {string} bucket
 * @returns {Promise<string>} "Enabled", "Suspended" or "Off"
 */
async function getVersioning(bucket) {
  const root = await getConfiguration(bucket, "", "versioning");
  return root && childText(root, "Status") || "Off";
}

/**
 * Returns the state like getVersioning, or "Unknown" if the user is not allowed to read it or the request fails.
 * @param {string} bucket
 */
async function versioningState(bucket) {
  if (!await mayCall("s3:GetBucketVersioning", `arn:aws:s3:::${bucket}`)) return "Unknown";
  return getVersioning(bucket).catch(() => "Unknown");
}

/** While versioning is suspended, each write or deletion replaces the version null, even a noncurrent one. */
const suspendedLoss = "content that was written without versioning is lost, even in an earlier version.";

/**
 * Describes what a change destroys if versioning is or may be suspended. It returns "" for other states.
 * @param {string} state
 */
const describeSuspension = (state) => ({
  Suspended: `Versioning is suspended: ${suspendedLoss}`,
  Unknown: `If versioning is suspended, ${suspendedLoss}`,
})[state] || "";

/**
 * Describes what the copy of a version over its file can destroy. It returns "" if nothing.
 * @param {string} bucket
 */
export const restoreWarning = async (bucket) => describeSuspension(await versioningState(bucket));

/**
 * Describes whether a deletion can be undone.
 * @param {string} bucket
 * @param {string[]} keys
 * @returns {Promise<string>}
 */
export async function deleteWarning(bucket, keys) {
  const state = await versioningState(bucket);
  if (state === "Off") return "Versioning is off: this cannot be undone.";
  const limit = await warnOfRules("Lifecycle rules limit that", bucket, keys, deletesVersions);
  if (state === "Enabled") {
    const folders = keys.some((key) => key.endsWith("/")) && "Empty folders may not be restorable.";
    return ["Versioning is enabled: deleted files can be restored under Deleted files.", limit, folders]
      .filter(Boolean).join(" ");
  }
  if (keys.length === 1 && !isFolder(keys[0]) && await hasVersion(bucket, keys[0])) {
    return `This file is versioned: it can be restored under Deleted files. ${limit} ${describeSuspension(state)}`;
  }
  return state === "Suspended"
    ? describeSuspension(state)
    : "You cannot see the versioning setting of this bucket. Without versioning, this cannot be undone.";
}

/**
 * Reports whether an object has a version id. A deletion keeps such a version, whatever the state of the bucket.
 * @param {string} bucket
 * @param {string} key
 */
async function hasVersion(bucket, key) {
  if (!await mayCall("s3:GetObject", `arn:aws:s3:::${bucket}/${key}`)) return false;
  const head = await headObject({ bucket, key }).catch(() => undefined);
  return (head?.headers["x-amz-version-id"] || "null") !== "null";
}

/**
 * Describes whether an overwritten file can be restored.
 * @param {string} bucket
 */
export async function replaceWarning(bucket) {
  const state = await versioningState(bucket);
  if (state === "Enabled") return "Versioning is enabled: replaced content is kept as an earlier version.";
  if (state === "Unknown") return "Unless the bucket has versioning, replaced content is lost.";
  return describeSuspension(state) || "Versioning is off: replaced content is lost.";
}

/** @type {Record<string, string>} */
const meanings = {
  Enabled: "Deleted and replaced files can be restored. Earlier versions use storage.",
  Suspended: `New changes cannot be undone. When a file is replaced or deleted, ${suspendedLoss}`,
  Off: "Deleted and replaced files cannot be restored.",
};

/**
 * The section that enables and suspends versioning.
 * @param {string} bucket
 */
export function versioningSetting(bucket) {
  /** @type {Error | undefined} Some S3 servers report the state, but cannot change it. */
  let unavailable;
  return section("Versioning", async (/** @type {() => void} */ reload) => {
    const state = await getVersioning(bucket), isEnabled = state === "Enabled";
    const [verb, next] = isEnabled ? ["Suspend", "Suspended"] : ["Enable", "Enabled"];
    const change = () => dialog({
      title: `${verb} versioning for ${bucket}?`,
      text: [meanings[next], state === "Off" && "Versioning can be suspended later, but not turned off."],
      verb,
      again: reload,
      done: `Versioning is ${next.toLowerCase()}.`,
      run: () => putConfiguration(bucket, "", "versioning", xml("VersioningConfiguration", text("Status", next)))
        .catch((error) => {
          if (error.status === 501) unavailable = error;
          reload();
          throw error;
        }),
    });
    const canChange = !unavailable && await mayCall("s3:PutBucketVersioning", `arn:aws:s3:::${bucket}`);
    return [
      element("p", {}, badge(state, isEnabled ? "good" : ""), " ", meanings[state]),
      unavailable && problem(unavailable),
      canChange && element("div", { class: "buttons" }, button(`${verb} versioning`, change)),
    ];
  });
}
