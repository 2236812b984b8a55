// Object keys as files and folders, and their addresses in the console.

import { element, link } from "../view.js";

/** @typedef {{key: string, size?: number, modified?: string}} Entry A file, or a folder, which has only a key. */

/** @param {string} key */
export const isFolder = (key) => key === "" || key.endsWith("/");

/**
 * Returns the folder that contains a file or folder.
 * @param {string} key
 */
export const parentOf = (key) => key.slice(0, key.slice(0, -1).lastIndexOf("/") + 1);

/**
 * Returns the last segment of a key, without a trailing slash.
 * @param {string} key
 */
export const baseName = (key) => key.slice(parentOf(key).length).replace(/\/$/, "");

/**
 * Returns the segments of the console address of a file or folder.
 * @param {string} bucket
 * @param {string} [key]
 */
export const pageOf = (bucket, key) => (key ? ["buckets", bucket, "files", key] : ["buckets", bucket]);

/**
 * Returns the path to a key, with a link to each folder above it.
 * @param {string} bucket
 * @param {string} key
 * @returns {HTMLElement}
 */
export function breadcrumbs(bucket, key) {
  const nameOf = (/** @type {string} */ path) => (path ? baseName(path) || "(no name)" : "All files");
  const parts = [element("bdi", {}, nameOf(key))];
  for (let path = key; path;) {
    path = parentOf(path);
    parts.unshift(link(nameOf(path), ...pageOf(bucket, path)), element("span", { class: "note" }, "/"));
  }
  return element("div", { class: "crumbs" }, parts);
}

/**
 * Reports whether a key is the same as another, or is a folder above it.
 * @param {string} key
 * @param {string} other
 */
export const contains = (key, other) => key === other || key.endsWith("/") && other.startsWith(key);
