// Downloads a file directly, and a selection as a ZIP archive that the browser assembles.

import { dialog } from "../form.js";
import { address, attached, omittedEntries } from "../s3.js";
import { save } from "../table.js";
import { fetchRead } from "../timeout.js";
import { isUploading } from "../uploads.js";
import { element, many, number, size, tell } from "../view.js";
import { headObject } from "./objects.js";
import { baseName, isFolder, parentOf } from "./paths.js";
import { runAll } from "./pool.js";
import { listAll } from "./transfer.js";
import { maxZipEntries, zip } from "./zip.js";

/** @typedef {import("./paths.js").Entry} Entry */

const maxArchiveBytes = 2e9; // browsers hold the archive in memory or in temporary files

/**
 * Downloads in a hidden frame, because Firefox stops all uploads when the page itself navigates.
 * @param {string} bucket
 * @param {string} key
 * @param {string} [versionId]
 */
export async function downloadFile(bucket, key, versionId) {
  const head = await headObject({ bucket, key, versionId }); // a frame cannot report an error
  if (!head) throw new Error(`${baseName(key)} no longer exists.`);
  const src = await address(bucket, key, { versionId, "response-content-disposition": attached(baseName(key)) });
  // A download fires no load event. WebKit fires one instead of downloading if the response has X-Frame-Options.
  const onload = () => downloadWithoutFrame(src, baseName(key), head.size).catch((error) => tell(error.message));
  const frame = element("iframe", { src, hidden: true, sandbox: "allow-downloads", onload });
  document.body.append(frame);
  setTimeout(() => frame.remove(), 600000); // a download that has started continues
}

/**
 * @param {string} href
 * @param {string} name
 * @param {number} bytes
 */
async function downloadWithoutFrame(href, name, bytes) {
  if (!isUploading()) return element("a", { href, rel: "noreferrer" }).click();
  if (bytes > maxArchiveBytes) throw new Error(`Download ${name} when the uploads have finished.`);
  tell(`Downloading ${name}…`);
  const response = await fetchRead(href, { cache: "no-store", credentials: "omit" });
  if (!response.ok) throw new Error(`${name} could not be downloaded: HTTP ${response.status}.`);
  save(name, await response.blob());
}

/**
 * @param {string} bucket
 * @param {Entry[]} selected entries of one folder
 */
export function downloadSelection(bucket, selected) {
  const [{ key }] = selected, folder = parentOf(key);
  if (selected.length === 1 && !isFolder(key)) return downloadFile(bucket, key);
  const name = `${baseName(selected.length === 1 ? key : folder) || bucket}.zip`;
  return dialog({
    title: `Download ${many(selected.length, "item")}`,
    text: `The selection is saved as ${name}.`,
    verb: "Download",
    run: async (_, progress) => {
      /** @type {import("../s3.js").Traits} */
      const traits = {};
      const files = await expand(bucket, selected, () => progress("Listing files…"), traits);
      /** @type {import("./zip.js").ZipEntry[]} */
      const entries = [];
      /** @type {string[]} */
      const decoded = [];
      const proceed = () => progress(`${number(entries.length)} of ${many(files.length, "file")}`);
      await runAll(files, proceed, async ({ key, modified, size: bytes }) => {
        const { content, isStored } = await fetchContent(bucket, key, bytes);
        if (!isStored) decoded.push(key);
        entries.push({ name: key.slice(folder.length), modified: new Date(modified || Date.now()), content });
      });
      if (!progress("Writing the archive…")) return;
      save(name, await zip(entries.sort((a, b) => (a.name < b.name ? -1 : 1))));
      const flaws = traits.isIncomplete ? [`The archive is saved, but it is incomplete. ${omittedEntries}`] : [];
      if (decoded.length) {
        flaws.push(`The archive is saved, but the browser has decompressed ${decoded.sort().join(", ")}. `
          + "Use an S3 client to download these files as they are stored.");
      }
      if (flaws.length) throw new Error(flaws.join("\n"));
    },
  });
}

/**
 * Returns the objects of a selection, unless they exceed the limits of an archive.
 * @param {string} bucket
 * @param {Entry[]} selected
 * @param {() => boolean} proceed
 * @param {import("../s3.js").Traits} traits
 */
async function expand(bucket, selected, proceed, traits) {
  /** @type {Entry[][]} */
  const lists = [];
  for (const entry of selected) {
    lists.push(isFolder(entry.key) ? await listAll(bucket, entry.key, proceed, traits) : [entry]);
  }
  const files = lists.flat(), bytes = files.reduce((sum, file) => sum + (file.size || 0), 0);
  if (bytes > maxArchiveBytes || files.length > maxZipEntries) {
    throw new Error(`The selection has ${size(bytes)} in ${many(files.length, "file")}. An archive is limited to `
      + `${size(maxArchiveBytes)} and ${many(maxZipEntries, "file")}. Select fewer files, or use an S3 client such as `
      + "rclone.");
  }
  return files;
}

/**
 * Returns the content of an object, and whether it has the stored size. Browsers decompress a response with a
 * Content-Encoding, so the request overrides that header. Some S3 servers ignore the override.
 * @param {string} bucket
 * @param {string} key
 * @param {number} [listedSize]
 */
async function fetchContent(bucket, key, listedSize) {
  if (isFolder(key)) return { content: new Blob(), isStored: true };
  try {
    const url = await address(bucket, key, { "response-content-encoding": "identity" });
    const response = await fetchRead(url, { cache: "no-store", credentials: "omit" });
    if (!response.ok) throw new Error(response.status === 403 ? "Access is denied." : `HTTP ${response.status}.`);
    const content = await response.blob(), storedSize = response.headers.get("Content-Length") ?? listedSize;
    return { content, isStored: content.size === Number(storedSize ?? content.size) };
  } catch (/** @type {any} */ error) {
    throw new Error(`${key} could not be downloaded, so no archive was saved. ${error.message}`);
  }
}
