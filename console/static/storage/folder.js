// The view of one folder: its toolbar and its list of files.

import { mayCall } from "../api.js";
import { maySee } from "../components/holders.js";
import { mayShare, share } from "../components/links.js";
import { dialog } from "../form.js";
import { icon } from "../icons.js";
import { rows } from "../rows.js";
import { omittedEntries, s3 } from "../s3.js";
import { selection } from "../selection.js";
import { panel } from "../uploads.js";
import {
  button, element, empty, go, keep, link, many, menu, note, problem, refresh, since, size, soon,
} from "../view.js";
import { deletedActions, selectionActions } from "./actions.js";
import { accessAt, accessDenied, can, missingPermissions } from "./guard.js";
import { currentEntries, deletedEntries, searchNames, sorted } from "./listing.js";
import { findOwnFolder, ownerLabel } from "./owners.js";
import { breadcrumbs, isFolder, pageOf } from "./paths.js";
import { imageNames } from "./preview.js";
import { checkPath } from "./transferdialog.js";
import { enableUploads } from "./upload.js";
import { mayListVersions } from "./versions.js";

/** @typedef {import("./paths.js").Entry} Entry */
/** @typedef {import("./listing.js").Order} Order */

/**
 * @typedef {object} Folder The state of the view.
 * @property {string} bucket
 * @property {string} prefix
 * @property {import("./guard.js").Access} access
 * @property {string[]} named paths below the folder that the user's policies name
 * @property {boolean} mayPurge the user is allowed to delete versions
 * @property {HTMLInputElement} search
 * @property {HTMLSelectElement} show has the value "deleted" for deleted files
 * @property {Order} order
 * @property {HTMLElement} view
 * @property {HTMLElement} omissions the warning about an incomplete listing
 * @property {HTMLElement} table
 * @property {HTMLElement} footer shows progress, errors and the empty state
 * @property {() => void} [chooseFiles] is set if the user is allowed to upload
 */

const rowHeight = 40; // pixels, as in style.css

/**
 * @param {string} bucket
 * @param {string} prefix
 */
export function folderView(bucket, prefix) {
  const search = element("input", {
    type: "search", placeholder: "Find a file", "aria-label": "File name prefix", autocomplete: "off",
    spellcheck: "false",
  });
  const show = element("select", { "aria-label": "Show", hidden: true },
    element("option", { value: "" }, "Files"), element("option", { value: "deleted" }, "Deleted files"));
  const tools = element("div", { class: "buttons" });
  const table = element("div", { class: "list", role: "table", "aria-label": "Files" });
  const footer = element("div", { "aria-busy": "true" }, note("Loading…"));
  const filters = element("div", { class: "filters" }, search, show);
  const bar = element("div", { class: "toolbar" }, breadcrumbs(bucket, prefix), filters, tools);
  const omissions = element("p", { class: "warning", hidden: true }, `This list is incomplete. ${omittedEntries}`);
  const view = element("section", { class: "objects", tabindex: -1 }, bar, omissions, table, footer);

  const checks = Promise.all([accessAt(bucket, prefix), mayListVersions(bucket, prefix)]);
  checks.then(async ([{ access, named }, hasVersions]) => {
    const mayPurge = hasVersions && await mayCall("s3:DeleteObjectVersion", `arn:aws:s3:::${bucket}/${prefix}any-file`);
    const home = findOwnFolder(bucket, prefix);
    const hasOnlyHome = home && !can(access, "read") && named.every((path) => `${bucket}/${home}`.startsWith(path));
    if (hasOnlyHome && view.isConnected) {
      keep(...pageOf(bucket, home));
      refresh();
      return;
    }
    /** @type {Folder} */
    const folder = {
      bucket, prefix, access, named, mayPurge, search, show, view, omissions, table, footer,
      order: { column: "key", descending: false },
    };
    show.hidden = !hasVersions;
    search.addEventListener("input", soon(() => load(folder)));
    show.addEventListener("change", () => load(folder));
    tools.append(...toolbar(folder));
    view.append(missingPermissions(bucket, prefix, access) || "");
    load(folder);
  }).catch((error) => footer.replaceChildren(problem(error))).then(() => footer.removeAttribute("aria-busy"));
  return [panel, view];
}

/** @param {Folder} folder */
function toolbar(folder) {
  const { bucket, prefix, access } = folder;
  const uploads = can(access, "write") ? enableUploads(folder.view, bucket, prefix, () => load(folder)) : undefined;
  folder.chooseFiles = uploads?.chooseFiles;
  const canShare = prefix && can(access, "read") && can(access, "list") && mayShare();
  const more = [
    uploads && button("Upload a folder", uploads.chooseFolder),
    prefix && maySee() && button("View access", () => go("buckets", bucket, "access", prefix)),
  ].filter(Boolean);
  const home = findOwnFolder(bucket, prefix);
  return [
    home && button("My home folder", () => go(...pageOf(bucket, home)), "compact", "folder"),
    canShare && button("Share this folder", () => share(bucket, prefix), "compact", "link"),
    uploads && button("New folder", () => createFolder(bucket, prefix), "compact", "folder"),
    uploads && button("Upload", uploads.chooseFiles, "main compact", "upload"),
    more.length > 0 && menu("Folder actions", more),
  ].filter(Boolean);
}

/**
 * @param {string} bucket
 * @param {string} prefix
 */
const createFolder = (bucket, prefix) => dialog({
  title: "Create a folder",
  fields: [{ name: "name", label: "Name", required: true }],
  verb: "Create",
  again: ({ key }) => go(...pageOf(bucket, key)),
  run: async ({ name }) => {
    const key = prefix + checkPath(name.replace(/\/+$/, ""), "name") + "/";
    await s3("PUT", bucket, key, { body: "" });
    return { key };
  },
});

/**
 * Lists the folder from its beginning. Further pages are read as the user scrolls.
 * @param {Folder} folder
 */
function load(folder) {
  const { bucket, prefix, access, table, footer } = folder;
  const start = prefix + folder.search.value, showsDeleted = !!folder.show.value, reload = () => load(folder);
  const expectsDenial = can(access, "write") || can(access, "read") || start !== prefix;
  /** @type {import("../s3.js").Traits} */
  const traits = {};
  const entries = showsDeleted ? deletedEntries(bucket, start)
    : currentEntries(bucket, start, folder.named, expectsDenial, traits);
  const isCurrent = () => list.body.isConnected;
  const pages = sorted(entries, folder.order, (count) => {
    if (isCurrent()) footer.replaceChildren(note(`Sorting: ${many(count, "item")} read…`));
    return isCurrent();
  });

  /** @type {Promise<boolean> | undefined} */
  let reading;
  /** Reads the next page, and reports whether there was one. */
  const readPage = () => reading ||= pages.next().then(({ done, value }) => {
    if (!isCurrent()) return false;
    folder.omissions.hidden = !traits.isIncomplete;
    if (done) {
      if (start !== prefix && !showsDeleted) footer.replaceChildren(searchNames(bucket, prefix, folder.search.value));
      else footer.replaceChildren(list.records.length || traits.isIncomplete ? "" : emptyState(folder));
      return false;
    }
    reading = undefined;
    list.add(value.filter(({ key }) => key !== prefix)); // the marker of the folder itself
    return true;
  }).catch(async (error) => {
    const state = await errorState(folder, error);
    if (isCurrent()) footer.replaceChildren(state);
    return false;
  });
  const readAll = async () => {
    while (await readPage());
    return list.records;
  };

  const actions = showsDeleted
    ? deletedActions(bucket, access, folder.mayPurge)
    : selectionActions(bucket, access, reload);
  const chosen = selection((/** @type {Entry} */ { key }) => key.slice(prefix.length), actions, readAll, reload);
  const canShare = !showsDeleted && can(access, "read") && mayShare();
  const row = (/** @type {Entry} */ entry) =>
    entryRow(folder, entry, actions.length > 0 && chosen.box(entry), canShare);
  /** @type {{body: HTMLElement, records: Entry[], add: (entries: Entry[]) => void}} */
  const list = rows(rowHeight, row, readPage);
  const hadFocus = table.contains(document.activeElement);
  table.replaceChildren(chosen.bar, headerRow(folder, actions.length > 0 && chosen.all()), list.body);
  if (hadFocus) folder.view.focus();
  footer.replaceChildren(note("Loading…"));
  readPage();
}

/**
 * @param {Folder} folder
 * @param {HTMLElement | false} selectAll
 */
function headerRow(folder, selectAll) {
  /** @type {(title: string, column: Order["column"]) => HTMLElement} */
  const sortable = (title, column) => {
    const isSorted = folder.order.column === column, { descending } = folder.order;
    const sort = button(title, () => {
      folder.order = { column, descending: isSorted ? !descending : column !== "key" };
      load(folder);
      /** @type {HTMLElement} */ (folder.table.querySelector("[aria-sort] button")).focus();
    }, "sort");
    if (isSorted) sort.append(icon("down"));
    const direction = isSorted && (descending ? "descending" : "ascending");
    return element("span", { role: "columnheader", "aria-sort": direction }, sort);
  };
  return element("div", { class: "row heads", role: "row" },
    element("span", { role: "columnheader" }, selectAll),
    sortable("Name", "key"), sortable("Size", "size"), sortable("Modified", "modified"),
    element("span", { role: "columnheader" }));
}

/**
 * @param {Folder} folder
 * @param {Entry} entry
 * @param {HTMLElement | false} checkbox
 * @param {boolean} canShare
 */
function entryRow({ bucket, prefix }, { key, size: bytes, modified }, checkbox, canShare) {
  const name = key.slice(prefix.length);
  const symbol = icon(isFolder(key) ? "folder" : imageNames.test(key) ? "picture" : "file");
  symbol.classList.toggle("is-folder", isFolder(key));
  const shareButton = canShare && button("", () => share(bucket, key), "plain", "link");
  if (shareButton) Object.assign(shareButton, { ariaLabel: `Share ${name}`, title: "Share with a link" });
  const cells = [
    checkbox,
    [link([symbol, name.replace(/\/$/, "")], ...pageOf(bucket, key)), isFolder(key) && ownerLabel(name.slice(0, -1))],
    bytes !== undefined && size(bytes),
    modified && since(modified),
    shareButton,
  ];
  return element("div", { class: "row", role: "row" }, cells.map((cell) => element("span", { role: "cell" }, cell)));
}

/** @param {Folder} folder */
const chooseButton = ({ chooseFiles }) => chooseFiles && button("Choose files", chooseFiles, "main", "upload");

/** @param {Folder} folder */
function emptyState(folder) {
  const { prefix, search, show } = folder;
  if (show.value) return note(search.value ? "No matches." : "No deleted files. They are kept only with versioning.");
  const text = element("span", {},
    folder.chooseFiles ? "Drop files anywhere on this page, or choose them." : "It has no files.");
  const mentionDeleted = async () => {
    const { value: deleted } = await deletedEntries(folder.bucket, prefix).next();
    if (deleted?.length) text.prepend("It still has deleted files: choose Deleted files above to see them. ");
  };
  if (!show.hidden) mentionDeleted().catch(() => text.prepend("Its deleted files could not be read. "));
  return empty("bucket", `This ${prefix ? "folder" : "bucket"} is empty`, text, chooseButton(folder));
}

/**
 * @param {Folder} folder
 * @param {Error & {code?: string}} error
 * @returns {Promise<HTMLElement>}
 */
async function errorState(folder, error) {
  if (error.code !== "AccessDenied" || folder.show.value) return problem(error);
  if (!folder.chooseFiles) return accessDenied(folder.bucket, folder.prefix);
  return empty("bucket", "Upload only", "You can upload files here, but not list them.", chooseButton(folder));
}
