// Calls of the S3 server, which the browser sends there itself. It is another origin than the console, since anybody may have
// written what objects hold: nothing of it runs here.

import { decide, mayCall, now, parse, Refusal, renewed, who } from "./api.js";
import { encode, escape, flag, presign, signS3 } from "./sign.js";
import { fetchRead } from "./timeout.js";

export const pathOf = (bucket, key = "") => {
  if (/(^|\/)\.\.?(\/|$)/.test(key)) throw new Refusal("InvalidArgument", `Browsers cannot request ${key}, because it has a "." or ".." segment. Use another S3 client.`);
  return "/" + [bucket, ...(key && key.split("/"))].map(escape).join("/");
};

/** Returns credentials that sign for the region of the S3 server. */
const inRegion = (/** @type {any} */ by) => ({ ...by, region: who.s3_region });

const silent = () => new Refusal("Unreachable", `The S3 server at ${who.s3_url} is not responding to this page. Check that it is reachable, and that the gateway has "console: [${location.origin}]" in its settings.`);

// send is a request whose progress can be followed, and which can be stopped.
const send = (method, url, headers, body, { progress, signal } = {}) => new Promise((resolve, reject) => {
  const request = new XMLHttpRequest();
  request.open(method, url);
  for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
  if (progress) request.upload.onprogress = ({ loaded }) => progress(loaded);
  request.onload = () => resolve(request);
  request.onerror = () => reject(silent());
  const stop = () => { request.abort(); reject(signal.reason); };
  if (signal?.aborted) return stop();
  signal?.addEventListener("abort", stop, { once: true });
  request.onloadend = () => signal?.removeEventListener("abort", stop);
  request.send(body);
});

// uncached bypasses the browser's cache, which XMLHttpRequest cannot do. A move relies on the current state of an object, and the cache
// rewrites a Range header after it was signed.
const uncached = (method, url, headers) => fetchRead(url, { method, headers, cache: "no-store", credentials: "omit" })
  .then(async (response) => {
    const bytes = await response.arrayBuffer();
    return { status: response.status, headers: response.headers, bytes, responseText: new TextDecoder().decode(bytes) };
  })
  .catch(() => { throw silent(); });

/**
 * Calls the S3 server and returns the response, whose text is XML or the content of the object. It throws for an
 * error status, except 404 in response to HEAD.
 * @param {string} method
 * @param {string} [bucket]
 * @param {string} [key]
 * @param {{parameters?: object, headers?: object, body?: string | Blob, progress?: Function, signal?: AbortSignal,
 *   isRetry?: boolean}} [options]
 * @returns {Promise<any>}
 */
export async function s3(method, bucket, key, { parameters = {}, headers = {}, body, isRetry, ...how } = {}) {
  const { origin, host } = new URL(who.s3_url), path = bucket ? pathOf(bucket, key) : "/", query = encode(parameters);
  const proof = await signS3(inRegion(who.session), { method, host, path, query, headers }, now());
  const url = origin + path + (query && "?" + query);
  const answer = await (["GET", "HEAD"].includes(method) ? uncached(method, url, proof) : send(method, url, proof, body, how));
  if (method === "HEAD" && answer.status === 404) return answer;
  const failed = answer.status >= 400 || /^[^]{0,200}<Error>/.test(method === "GET" ? "" : answer.responseText); // a call that takes long may fail within its answer
  if (!failed) return answer;
  if (method === "HEAD") { // the response has no body; that of a GET has the reason
    await s3("GET", bucket, key, { parameters, headers: { range: "bytes=0-0" } }).catch((error) => {
      if (error.status !== 416) throw error;
    });
    if (answer.status < 500 && !isRetry) return s3(method, bucket, key, { parameters, headers, isRetry: true }); // the session may be renewed now
  }
  const root = parse(answer.responseText), told = (name) => root.querySelector(name)?.textContent;
  const error = new Refusal(told("Code") || `HTTP ${answer.status}`, told("Message") || `The S3 server returned HTTP ${answer.status}.`);
  if (answer.status === 501) error.message = `Unavailable: ${error.message}`;
  if (await renewed(error)) return s3(method, bucket, key, { parameters, headers, body, ...how });
  throw Object.assign(error, { status: answer.status });
}

const inside = (element, name) => [...element.children].filter((child) => child.localName === name);
const textIn = (element, name) => inside(element, name)[0]?.textContent;

// unlessDenied returns the response of a request, or undefined if the request is denied.
const unlessDenied = (request) => request.catch((error) => (error.code === "AccessDenied" ? undefined : Promise.reject(error)));

// mayList reports whether the caller is allowed to list a prefix. Only the gateway can decide what depends on the connection.
export async function mayList(bucket, prefix, delimiter) {
  const effect = await decide("s3:ListBucket", "arn:aws:s3:::" + bucket, { "s3:prefix": [prefix], "s3:delimiter": [delimiter] });
  if (effect !== "NEED") return effect === "ALLOW";
  return !!await unlessDenied(s3("GET", bucket, "", { parameters: { "list-type": 2, "max-keys": 1, "encoding-type": "url", prefix, delimiter } }));
}

// ownBuckets are those that the S3 server shows to the caller. Whoever has access to single buckets may not ask for a list.
export async function ownBuckets() {
  const answer = await mayCall("s3:ListAllMyBuckets", "*") && await unlessDenied(s3("GET"));
  if (!answer) return [];
  const root = parse(answer.responseText);
  return [...root.querySelectorAll("Bucket")].map((bucket) => ({ name: textIn(bucket, "Name"), created: textIn(bucket, "CreationDate") }));
}

// pagesOf yields the elements of a list, a page at a time, with what turns their names into text: keys may have characters that
// XML does not know.
async function* pagesOf(bucket, parameters, next) {
  for (let more = {}; more;) {
    const response = await s3("GET", bucket, "", { parameters: { "max-keys": 1000, "encoding-type": "url", ...parameters, ...more } });
    const root = parse(response.responseText);
    const plain = textIn(root, "EncodingType") === "url" ? (text = "") => decodeURIComponent(text.replaceAll("+", " ")) : (text = "") => text;
    yield [root, plain, response.headers];
    more = textIn(root, "IsTruncated") === "true" && next(root, plain);
  }
}

const folders = (root, plain) => inside(root, "CommonPrefixes").map((element) => ({ key: plain(textIn(element, "Prefix")) }));

/**
 * @typedef {object} Traits The properties that the pages of a listing have reported so far.
 * @property {boolean} [isShared] the bucket is on a shared file system
 * @property {boolean} [isIncomplete] the file server has omitted entries
 */

export const omittedEntries = "The file server omits folders that you cannot read, some symbolic links, and names that are not valid keys.";

/**
 * Yields the contents of a folder, a page at a time: folders, which have only a key, and objects. With an empty
 * delimiter it includes the objects of all subfolders.
 * @returns {AsyncGenerator<{key: string, size?: number, modified?: string}[], void>}
 */
export async function* objectsIn(bucket, prefix, delimiter = "/", traits = /** @type {Traits} */ ({})) {
  const next = (root) => ({ "continuation-token": textIn(root, "NextContinuationToken") });
  for await (const [root, plain, headers] of pagesOf(bucket, { "list-type": 2, prefix, delimiter }, next)) {
    traits.isShared ||= headers.has("x-doorward-shared-files");
    traits.isIncomplete ||= headers.has("x-doorward-incomplete");
    yield [...folders(root, plain), ...inside(root, "Contents").map((element) => ({
      key: plain(textIn(element, "Key")), size: Number(textIn(element, "Size")), modified: textIn(element, "LastModified"),
    }))];
  }
}

// versionsOf yields versions below a prefix in the same way, the newest of each object first. Those without a size say that the
// object was deleted.
export async function* versionsOf(bucket, prefix) {
  const next = (root, plain) => ({ "key-marker": plain(textIn(root, "NextKeyMarker")), "version-id-marker": textIn(root, "NextVersionIdMarker") });
  for await (const [root, plain] of pagesOf(bucket, { versions: flag, prefix }, next)) {
    yield [...root.children].filter((element) => ["Version", "DeleteMarker"].includes(element.localName)).map((element) => ({
      key: plain(textIn(element, "Key")), id: textIn(element, "VersionId"), latest: textIn(element, "IsLatest") === "true",
      size: element.localName === "Version" ? Number(textIn(element, "Size")) : undefined, modified: textIn(element, "LastModified"),
    }));
  }
}

/**
 * Returns a presigned URL for an object.
 * @param {string} bucket
 * @param {string} key
 * @param {Record<string, any>} [options] query parameters, the lifetime in seconds, and the credentials that sign (by)
 */
export async function address(bucket, key, { seconds = 3600, by = who.session, ...parameters } = {}) {
  const { origin, host } = new URL(who.s3_url), path = pathOf(bucket, key);
  return `${origin}${path}?${await presign(inRegion(by), { host, path, parameters }, seconds, now())}`;
}

// attached has browsers save what an address gets.
export const attached = (name) => `attachment; filename*=UTF-8''${escape(name)}`;
