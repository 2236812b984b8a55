// Reads and writes the XML documents of S3 subresources such as ?tagging, ?versioning and ?cors.

import { parse } from "../api.js";
import { s3 } from "../s3.js";
import { flag } from "../sign.js";

/**
 * Returns an element that contains other elements.
 * @param {string} name
 * @param {...string} children results of xml or text
 */
export const xml = (name, ...children) => `<${name}>${children.join("")}</${name}>`;

/**
 * Returns an element that contains escaped text.
 * @param {string} name
 * @param {string | number} value
 */
export const text = (name, value) => xml(name, String(value).replace(/[<>&\r]/g, (c) => `&#${c.charCodeAt(0)};`));

/**
 * @param {Element} parent
 * @param {string} name
 * @returns {string[]}
 */
export const childTexts = (parent, name) =>
  [...parent.children].filter((child) => child.localName === name).map((child) => child.textContent || "");

/**
 * @param {Element} parent
 * @param {string} name
 */
export const childText = (parent, name) => childTexts(parent, name)[0] || "";

/**
 * Returns the document of a subresource, or undefined if none is configured.
 * @param {string} bucket
 * @param {string} key empty for the bucket itself
 * @param {string} subresource
 * @param {object} [parameters]
 * @returns {Promise<Element | undefined>}
 */
export async function getConfiguration(bucket, key, subresource, parameters) {
  try {
    return parse((await s3("GET", bucket, key, { parameters: { ...parameters, [subresource]: flag } })).responseText);
  } catch (/** @type {any} */ error) {
    if (["NoSuchCORSConfiguration", "NoSuchTagSet"].includes(error.code)) return undefined;
    throw error;
  }
}

/**
 * Replaces the document of a subresource. S3 requires a checksum for these requests.
 * @param {string} bucket
 * @param {string} key empty for the bucket itself
 * @param {string} subresource
 * @param {string} document
 * @param {Record<string, string>} [more] headers
 */
export async function putConfiguration(bucket, key, subresource, document, more) {
  const body = document.replace(">", ' xmlns="http://s3.amazonaws.com/doc/2006-03-01/">');
  const sum = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(body)));
  const checksum = btoa(String.fromCharCode(...sum));
  const headers = { ...more, "content-type": "application/xml", "x-amz-checksum-sha256": checksum };
  await s3("PUT", bucket, key, { parameters: { [subresource]: flag }, headers, body });
}
