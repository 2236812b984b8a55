// S3 operations on single objects: metadata, tags and copies.

import { mayCall, parse } from "../api.js";
import { pathOf, s3 } from "../s3.js";
import { encode, escape, flag } from "../sign.js";
import { childText, getConfiguration, putConfiguration, text, xml } from "./xml.js";

/** @typedef {{bucket: string, key: string, versionId?: string}} ObjectName */
/** @typedef {{size: number, etag: string, headers: Record<string, string>}} ObjectHead */
/** @typedef {[string, string][]} Pairs */

export const metadataPrefix = "x-amz-meta-";
export const contentHeaders = [
  "content-type", "cache-control", "content-disposition", "content-encoding", "content-language", "expires",
];

// S3 resets these to the defaults of the bucket unless a copy repeats them.
const storageHeaders = [
  "x-amz-storage-class", "x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id",
  "x-amz-website-redirect-location",
];

/** Sizes in bytes: the largest object that CopyObject accepts, and the part size for larger objects. */
export const copyLimits = { single: 5 * 2 ** 30, part: 2 ** 30 };

/**
 * Returns the size and headers of an object, or undefined if it does not exist.
 * @param {ObjectName} object
 * @returns {Promise<ObjectHead | undefined>}
 */
export async function headObject({ bucket, key, versionId }) {
  const response = await s3("HEAD", bucket, key, { parameters: { versionId } });
  if (response.status === 404) return undefined;
  const headers = Object.fromEntries(response.headers);
  return { size: Number(headers["content-length"]), etag: headers.etag || "", headers };
}

/**
 * Returns the content headers and user metadata of an object.
 * @param {ObjectHead} head
 * @returns {Record<string, string>}
 */
export function metadataOf({ headers }) {
  // Date is visible only if CORS exposes all headers. Otherwise metadata would look empty, and a copy would drop it.
  if (!headers.date) {
    const reason = "Unavailable: the S3 endpoint does not expose metadata to browsers. Update the gateway.";
    throw Object.assign(new Error(reason), { status: 501 });
  }
  const isMetadata = (/** @type {string} */ name) => contentHeaders.includes(name) || name.startsWith(metadataPrefix);
  return Object.fromEntries(Object.entries(headers).filter(([name]) => isMetadata(name)));
}

/**
 * @param {ObjectName} object
 * @returns {Promise<Pairs>}
 */
export async function getTags({ bucket, key, versionId }) {
  const root = await getConfiguration(bucket, key, "tagging", { versionId });
  return [...root?.querySelectorAll("Tag") || []].map((tag) => [childText(tag, "Key"), childText(tag, "Value")]);
}

/**
 * @param {ObjectName} object
 * @param {Pairs} tags
 */
export function putTags({ bucket, key }, tags) {
  const set = tags.map(([name, value]) => xml("Tag", text("Key", name), text("Value", value)));
  return putConfiguration(bucket, key, "tagging", xml("Tagging", xml("TagSet", ...set)));
}

/** @type {Set<string>} Methods for which the S3 server has rejected a precondition as not implemented. */
const unconditional = new Set();

/**
 * Sends a request with a precondition, or without it if the S3 server does not support it. Callers check the same
 * condition just before, so the precondition only closes the gap between that check and the request.
 * @param {string} method
 * @param {ObjectName} object
 * @param {Record<string, string>} precondition
 * @param {{headers?: object, parameters?: object, body?: string}} [options]
 */
export async function sendIf(method, { bucket, key }, precondition, options = {}) {
  const isConditional = Object.keys(precondition).length > 0 && !unconditional.has(method);
  if (isConditional) {
    try {
      return await s3(method, bucket, key, { ...options, headers: { ...options.headers, ...precondition } });
    } catch (/** @type {any} */ error) {
      if (error.status !== 501) throw error;
    }
  }
  const response = await s3(method, bucket, key, options);
  if (isConditional) unconditional.add(method);
  return response;
}

/**
 * @typedef {object} CopyOptions
 * @property {boolean} [isNew] the target must not exist
 * @property {Record<string, string>} [metadata] replaces the metadata of the source
 * @property {(bytes: number) => boolean} [proceed] receives the progress of a large object; false cancels the copy
 */

/**
 * Copies an object on the S3 server with its metadata and tags, and returns the ETag of the copy.
 * @param {ObjectName} source
 * @param {ObjectHead} head of the source; the copy fails if the source has changed since
 * @param {ObjectName} target
 * @param {CopyOptions} [options]
 * @returns {Promise<string>}
 */
export async function copyObject(source, head, target, options = {}) {
  const version = source.versionId ? `?versionId=${escape(source.versionId)}` : "";
  const from = {
    "x-amz-copy-source": pathOf(source.bucket, source.key) + version,
    ...(head.etag && { "x-amz-copy-source-if-match": head.etag }),
  };
  const storage = Object.fromEntries(Object.entries(head.headers)
    .filter(([name, value]) => storageHeaders.includes(name) && value !== "STANDARD"));
  if (head.size > copyLimits.single) {
    const tags = await tagsToCopy(source, head);
    const tagging = tags.map(([name, value]) => encode({ [name]: value || flag })).join("&");
    const metadata = options.metadata || metadataOf(head);
    const headers = { ...storage, ...metadata, ...(tagging && { "x-amz-tagging": tagging }) };
    return copyInParts(from, head.size, target, headers, options);
  }
  const replaced = options.metadata && { ...options.metadata, "x-amz-metadata-directive": "REPLACE" };
  return etagOf(await sendIf("PUT", target, absence(options), { headers: { ...from, ...storage, ...replaced } }));
}

/**
 * Returns the tags for a copy in parts, which does not inherit them. Not every S3 server reports their number.
 * @param {ObjectName} source
 * @param {ObjectHead} head
 * @returns {Promise<Pairs>}
 */
async function tagsToCopy(source, { headers }) {
  if (Number(headers["x-amz-tagging-count"]) > 0) return getTags(source);
  if (!await mayCall("s3:GetObjectTagging", `arn:aws:s3:::${source.bucket}/${source.key}`)) return [];
  return getTags(source)
    .catch((error) => (error.status === 501 || error.code === "AccessDenied" ? [] : Promise.reject(error)));
}

/** @type {(options: CopyOptions) => Record<string, string>} */
const absence = ({ isNew }) => Object.fromEntries(isNew ? [["if-none-match", "*"]] : []);

/** @param {{responseText: string}} response */
const etagOf = ({ responseText }) => childText(parse(responseText), "ETag");

/**
 * @param {object} from the headers that name the source
 * @param {number} size
 * @param {ObjectName} target
 * @param {object} headers of the new object
 * @param {CopyOptions} options
 */
async function copyInParts(from, size, target, headers, options) {
  const { bucket, key } = target;
  const created = await s3("POST", bucket, key, { parameters: { uploads: flag }, headers });
  const uploadId = childText(parse(created.responseText), "UploadId");
  try {
    /** @type {string[]} */
    const parts = [];
    for (let start = 0; start < size; start += copyLimits.part) {
      if (options.proceed?.(start) === false) throw new Error("Canceled.");
      const partNumber = parts.length + 1;
      const range = `bytes=${start}-${Math.min(start + copyLimits.part, size) - 1}`;
      const part = await s3("PUT", bucket, key, {
        parameters: { partNumber, uploadId },
        headers: { ...from, "x-amz-copy-source-range": range },
      });
      parts.push(xml("Part", text("PartNumber", partNumber), text("ETag", etagOf(part))));
    }
    const body = xml("CompleteMultipartUpload", ...parts);
    return etagOf(await sendIf("POST", target, absence(options), { parameters: { uploadId }, body }));
  } catch (error) {
    await s3("DELETE", bucket, key, { parameters: { uploadId } }).catch(() => {}); // the first error matters more
    throw error;
  }
}
