// The Settings tab of a bucket.

import { mayCall } from "../api.js";
import { element, note, problem } from "../view.js";
import { corsSetting } from "./cors.js";
import { lifecycleSetting } from "./lifecycle.js";
import { publicAccessSetting } from "./publicaccess.js";
import { readLogSetting } from "./readlog.js";
import { versioningSetting } from "./versioning.js";

/** @type {[string, (bucket: string) => HTMLElement][]} Each section with the permission to read it. */
const settings = [
  ["s3:GetBucketVersioning", versioningSetting],
  ["s3:GetLifecycleConfiguration", lifecycleSetting],
  ["s3:GetBucketPolicy", publicAccessSetting],
  ["s3:GetBucketCORS", corsSetting],
  ["doorward:GetBucket", readLogSetting],
];

/**
 * Returns the sections that the user is allowed to read.
 * @param {string} bucket
 */
export async function readableSettings(bucket) {
  const arn = `arn:aws:s3:::${bucket}`, allowed = await Promise.all(settings.map(([action]) => mayCall(action, arn)));
  const readable = settings.filter((_, i) => allowed[i]);
  // Every read grant includes the versioning state, which alone is no reason for a tab.
  const onlyVersioning = readable.length === 1 && readable[0][0] === "s3:GetBucketVersioning";
  if (onlyVersioning && !await mayCall("s3:PutBucketVersioning", arn)) return [];
  return readable.map(([, section]) => section);
}

/**
 * @param {string} bucket
 * @param {ReturnType<typeof readableSettings>} readable
 * @returns {HTMLElement}
 */
export function bucketSettings(bucket, readable) {
  const placeholder = element("p", { class: "note", "aria-busy": "true" }, "Loading…");
  readable
    .then((sections) => sections.map((section) => section(bucket)), (error) => [problem(error)])
    .then((parts) => placeholder.replaceWith(...(parts.length ? parts : [note("You are not allowed to see this.")])));
  return placeholder;
}
