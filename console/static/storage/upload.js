// Starts uploads into a folder, from a file chooser or by drag and drop.

import { who } from "../api.js";
import { dialog } from "../form.js";
import { mayList, objectsIn } from "../s3.js";
import { dropped, panel, upload } from "../uploads.js";
import { element, listed, many, tell } from "../view.js";
import { warnOfServingLinks } from "./filelinks.js";
import { replaceWarning } from "./versioning.js";

/** @typedef {{file: File, path: string}} Upload */

/**
 * Returns the names in a folder that an upload would overwrite or merge into, or undefined if the user is not
 * allowed to list the folder.
 * @param {string} bucket
 * @param {string} prefix
 * @param {Upload[]} uploads
 */
async function existingNames(bucket, prefix, uploads) {
  if (!await mayList(bucket, prefix, "/")) return undefined;
  const names = new Set(uploads.map(({ path }) => path.replace(/\/.*/s, "/")));
  /** @type {string[]} */
  const existing = [];
  for await (const page of objectsIn(bucket, prefix)) {
    const found = page.map(({ key }) => key.slice(prefix.length));
    existing.push(...found.filter((name) => names.has(name)));
  }
  return existing;
}

/**
 * @param {string} bucket
 * @param {string[] | undefined} existing
 * @param {string[]} keys of the uploads
 */
async function confirmReplace(bucket, existing, keys) {
  const what = !existing ? "existing files" : existing.length === 1 ? existing[0] : many(existing.length, "item");
  const text = existing ? `Already in this folder: ${listed(existing, 5)}.`
    : "You are not allowed to see whether files with these names exist.";
  const warnings = [await replaceWarning(bucket), await warnOfServingLinks(bucket, keys)].filter(Boolean);
  return dialog({ title: `Replace ${what}?`, text: [text, ...warnings], verb: "Replace", danger: true, run: () => {} });
}

/**
 * Accepts files that are dropped anywhere on the page, as long as a part of the page is shown.
 * @param {HTMLElement} part
 * @param {(transfer: DataTransfer) => void} accept
 */
function acceptDrops(part, accept) {
  const types = ["dragenter", "dragover", "dragleave", "drop"];
  let depth = 0;
  /** @type {(event: Event) => void} */
  function handle(event) {
    if (!part.isConnected) return types.forEach((type) => document.removeEventListener(type, handle));
    const { dataTransfer } = /** @type {DragEvent} */ (event);
    if (!dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    if (event.type === "dragenter") depth++;
    if (event.type === "dragleave") depth--;
    if (event.type === "drop") {
      depth = 0;
      accept(dataTransfer);
    }
    part.classList.toggle("over", depth > 0);
  }
  types.forEach((type) => document.addEventListener(type, handle));
}

/**
 * Adds uploading to the view of a folder, and returns the functions that open the browser's choosers.
 * @param {HTMLElement} view
 * @param {string} bucket
 * @param {string} prefix
 * @param {() => void} reload is called after each upload into the folder, including a retry
 */
export function enableUploads(view, bucket, prefix, reload) {
  const start = async (/** @type {Upload[]} */ uploads) => {
    if (!uploads.length) return;
    const existing = await existingNames(bucket, prefix, uploads);
    const keys = uploads.map(({ path }) => prefix + path);
    if (existing?.length !== 0 && !await confirmReplace(bucket, existing, keys)) return;
    await upload(uploads.map(({ file, path }) => ({ file, bucket, key: prefix + path })));
  };
  /** @type {(file: {bucket: string, key: string}) => boolean} */
  const isHere = (file) => file.bucket === bucket && file.key.startsWith(prefix);
  /** @type {(event: any) => void} */
  function refresh({ detail: files }) {
    if (!view.isConnected) panel.removeEventListener("uploaded", refresh);
    else if (who && files.some(isHere)) reload(); // a sign-out also ends the uploads
  }
  panel.addEventListener("uploaded", refresh);
  const report = (/** @type {Error} */ error) => tell(error.message);
  const chooser = (/** @type {object} */ attributes) => {
    const input = element("input", { type: "file", hidden: true, ...attributes });
    input.addEventListener("change", () => {
      start([...input.files].map((file) => ({ file, path: file.webkitRelativePath || file.name }))).catch(report);
      input.value = ""; // so that the same file can be chosen again
    });
    view.append(input);
    return () => input.click();
  };
  acceptDrops(view, (transfer) => dropped(transfer).then(start).catch(report));
  return {
    chooseFiles: chooser({ multiple: true, "aria-label": "Files" }),
    chooseFolder: chooser({ webkitdirectory: true, "aria-label": "Folder" }),
  };
}
