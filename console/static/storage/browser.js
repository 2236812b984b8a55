// The Files tab of a bucket.

import { who } from "../api.js";
import { code, element, empty, facts, note } from "../view.js";
import { fileView } from "./file.js";
import { folderView } from "./folder.js";
import { isFolder } from "./paths.js";

/**
 * Shows the file or folder at a key, with the permissions of the signed-in user.
 * @param {string} bucket
 * @param {string} [key]
 */
export function fileBrowser(bucket, key = "") {
  if (!who.s3_url) return connectionHelp();
  if (who.session.account) {
    return element("section", {}, note("You cannot browse files while acting as operator in this account. "
      + "Choose Leave to browse with your own permissions."));
  }
  return isFolder(key) ? folderView(bucket, key) : fileView(bucket, key);
}

/** Names the settings that connect the console to the S3 server. */
export const connectionHelp = () => element("section", {}, empty(
  "bucket",
  "Connect the S3 server",
  "The address of the S3 server is not configured. Add these two settings:",
  element("div", {}, facts({
    "On store nodes": code("s3_url: https://s3.example.org"),
    "On the gateway": code(`console: [${location.origin}]`),
  })),
));
