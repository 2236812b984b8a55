// The view of one file: its preview, actions, tags, metadata, links and versions.

import { maySearchLog } from "../components/accesslog.js";
import { maySee } from "../components/holders.js";
import { links, mayShare, share } from "../components/links.js";
import { dialog } from "../form.js";
import { s3 } from "../s3.js";
import { panel } from "../uploads.js";
import { button, element, facts, go, menu, note, section, size, when } from "../view.js";
import { downloadFile } from "./download.js";
import { findFileLinks } from "./filelinks.js";
import { accessAt, accessDenied, can, missingPermissions } from "./guard.js";
import { headObject } from "./objects.js";
import { baseName, breadcrumbs, pageOf, parentOf } from "./paths.js";
import { preview } from "./preview.js";
import { metadataSection, tagsSection } from "./properties.js";
import { publicAddress } from "./publicaccess.js";
import { moveOrCopy, rename } from "./transferdialog.js";
import { deleteWarning } from "./versioning.js";
import { versionsSection } from "./versions.js";

/**
 * @param {string} bucket
 * @param {string} key
 */
const requestsButton = (bucket, key) => button("View requests", () => go("buckets", bucket, "requests", key));

/**
 * @param {string} bucket
 * @param {import("./paths.js").Entry} entry
 * @param {string} type the media type
 * @param {import("./guard.js").Access} access
 */
function fileActions(bucket, entry, type, access) {
  const { key } = entry;
  const follow = (/** @type {import("./transferdialog.js").Result | undefined} */ result) =>
    result?.done && go(...pageOf(result.bucket, result.key));
  const remove = async () => {
    const { warning, revoke } = await findFileLinks(bucket, [key]);
    return dialog({
      title: `Delete ${baseName(key)}?`,
      text: [await deleteWarning(bucket, [key]), warning].filter(Boolean),
      verb: "Delete",
      danger: true,
      done: "Deleted.",
      run: async () => {
        await s3("DELETE", bucket, key);
        return { told: await revoke(key) };
      },
      again: () => go(...pageOf(bucket, parentOf(key))),
    });
  };
  return [
    button("Download", () => downloadFile(bucket, key), "main", "download"),
    mayShare() && button("Share", () => share(bucket, key, type), "", "link"),
    menu("File actions",
      can(access, "delete") && button("Rename", () => rename(bucket, entry).then(follow)),
      can(access, "delete") && button("Move", () => moveOrCopy("Move", bucket, [entry]).then(follow)),
      button("Copy", () => moveOrCopy("Copy", bucket, [entry])),
      maySee() && button("View access", () => go("buckets", bucket, "access", key)),
      maySearchLog() && requestsButton(bucket, key),
      can(access, "delete") && button("Delete", remove, "danger")),
  ].filter(Boolean);
}

/** @param {string} [header] x-amz-expiration */
function describeExpiration(header = "") {
  const date = new Date(/expiry-date="([^"]+)"/.exec(header)?.[1] || "");
  return !Number.isNaN(date.getTime()) && [when(date.toISOString()), ", by a lifecycle rule"];
}

/**
 * @param {string} bucket
 * @param {string} key
 */
export function fileView(bucket, key) {
  const object = { bucket, key }, permissions = accessAt(bucket, key), tools = element("div", { class: "buttons" });
  const main = section(breadcrumbs(bucket, key), async () => {
    const { access } = await permissions, missing = missingPermissions(bucket, key, access);
    if (!can(access, "read")) {
      // The user did try to open the file. Sending the request records the denial, for the user and for administrators.
      await s3("GET", bucket, key, { headers: { range: "bytes=0-0" } }).catch(() => {});
      return [await accessDenied(bucket, key), missing];
    }
    const head = await headObject(object);
    if (!head) {
      tools.replaceChildren(...(maySearchLog() ? [requestsButton(bucket, key)] : []));
      return note("This file does not exist. It may have been deleted, moved or renamed.");
    }
    const { "content-type": type = "", "last-modified": modified } = head.headers;
    tools.replaceChildren(...fileActions(bucket, { key, size: head.size }, type, access));
    return [
      facts({
        Size: size(head.size), Type: type, Modified: modified && when(new Date(modified).toISOString()),
        Expires: describeExpiration(head.headers["x-amz-expiration"]),
      }),
      maySee() && await publicAddress(bucket, key).catch(() => note("Could not check whether the file is public.")),
      // A browser cannot decode a range of a compressed file, for example.
      await preview(bucket, key, type, head.size).catch(() => note("No preview: the partial download failed.")),
      missing,
    ];
  }, () => tools);
  // The main section reports errors of the file itself.
  const readHead = async () =>
    (can((await permissions).access, "read") ? headObject(object).catch(() => undefined) : undefined);
  return [
    panel,
    main,
    element("div", { class: "pair properties" },
      tagsSection(object, readHead), metadataSection(object, readHead, permissions)),
    (mayShare() || maySee()) && links(`s3://${bucket}/${key}`),
    versionsSection(bucket, key, permissions),
  ];
}
