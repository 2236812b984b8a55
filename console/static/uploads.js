// Uploads, which go on while somebody looks at other pages.

import { parse } from "./api.js";
import { s3 } from "./s3.js";
import { flag } from "./sign.js";
import { button, element, many, number, size } from "./view.js";

const most = 4; // requests at once: browsers open six connections to a server
const piece = 16 * 2 ** 20; // bytes, above which an object is sent in parts
const mostParts = 10000;

let busy = 0;
const waiting = [];

// turn runs a task as soon as fewer than four others run.
async function turn(task) {
  if (busy < most) busy++;
  else await new Promise((go) => waiting.push(go));
  try {
    return await task();
  } finally {
    const next = waiting.shift();
    next ? next() : busy--;
  }
}

// patiently sends a part again if the server could not take it.
async function patiently(signal, task, left = 4) {
  try {
    return await task();
  } catch (error) {
    if (!left || signal.aborted || !(error.code === "Unreachable" || error.status >= 500)) throw error;
    await new Promise((resolve) => setTimeout(resolve, 500 * 2 ** (5 - left)));
    return patiently(signal, task, left - 1);
  }
}

// put stores a file. Told is called with the number of bytes that are sent.
async function put({ file, bucket, key }, told, signal) {
  const headers = { "content-type": file.type || "application/octet-stream" };
  if (file.size <= piece) return turn(() => patiently(signal, () => s3("PUT", bucket, key, { headers, body: file, progress: told, signal })));
  const length = Math.max(piece, Math.ceil(file.size / mostParts)), sent = Array(Math.ceil(file.size / length)).fill(0);
  const begun = await turn(() => s3("POST", bucket, key, { parameters: { uploads: flag }, headers, signal }));
  const uploadId = parse(begun.responseText).querySelector("UploadId").textContent;
  const failed = new AbortController(), either = AbortSignal.any([signal, failed.signal]);
  const part = async (_, i) => {
    const progress = (n) => { sent[i] = n; told(sent.reduce((a, b) => a + b)); };
    const answer = await turn(() => patiently(either, () => s3("PUT", bucket, key, {
      parameters: { partNumber: i + 1, uploadId }, body: file.slice(i * length, (i + 1) * length), progress, signal: either,
    })));
    return `<Part><PartNumber>${i + 1}</PartNumber><ETag>${answer.getResponseHeader("ETag").replaceAll("&", "&amp;")}</ETag></Part>`;
  };
  try {
    const parts = await Promise.all(sent.map(part));
    await s3("POST", bucket, key, { parameters: { uploadId }, body: `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`, signal });
  } catch (error) {
    failed.abort(error);
    await s3("DELETE", bucket, key, { parameters: { uploadId } }).catch(() => {}); // the server's own rules remove what is left
    throw error;
  }
}

// panel shows all uploads on every page of objects.
export const panel = element("section", { hidden: true, "aria-label": "Uploads" });

let all; // that were begun since nothing was under way

export const isUploading = () => !!all?.jobs.some((job) => !job.ended);

// upload stores files, each with its bucket and key. Once none is under way, the panel gets the event "uploaded" with these files.
export async function upload(files) {
  if (all?.stop.signal.aborted) all = undefined;
  all ||= { jobs: [], done: 0, failed: [], stop: new AbortController() };
  const mine = all, jobs = files.map((job) => ({ ...job, sent: 0 }));
  mine.jobs.push(...jobs);
  addEventListener("beforeunload", stay);
  show();
  await Promise.all(jobs.map(async (job) => {
    try {
      await put(job, (n) => { job.sent = n; show(); }, mine.stop.signal);
      mine.done++;
    } catch (error) {
      if (!mine.stop.signal.aborted) mine.failed.push([job, error]);
    }
    job.ended = true, job.sent = job.file.size;
    show();
  }));
  if (mine.jobs.every((job) => job.ended)) removeEventListener("beforeunload", stay);
  panel.dispatchEvent(new CustomEvent("uploaded", { detail: files }));
}

// stop ends all uploads, and forgets them.
export function stop() {
  all?.stop.abort(new Error("Canceled."));
  all = undefined;
  draw();
}

const bar = (value, max, label) => element("progress", { value, max: max || 1, "aria-label": label });

let drawing;
const show = () => { drawing ||= requestAnimationFrame(() => { drawing = undefined; draw(); }); };

// The header and its Cancel button stay in the panel, because a button that is replaced loses its focus, and a click in progress.
const heading = element("h2"), tools = element("div", { class: "buttons" }), header = element("header", {}, heading, tools);
const cancel = button("Cancel", () => all.stop.abort(new Error("Canceled.")));
panel.append(header);

function draw() {
  while (header.nextSibling) header.nextSibling.remove();
  panel.hidden = !all;
  if (!all) return;
  const { jobs, done, failed, stop } = all, sum = (of) => jobs.reduce((total, job) => total + of(job), 0);
  const total = sum((job) => job.file.size), sent = sum((job) => job.sent), over = jobs.every((job) => job.ended);
  const again = () => { const files = failed.map(([job]) => job); all = undefined; return upload(files); };
  const close = () => { all = undefined; draw(); };
  heading.textContent = over ? `${many(done, "file")} uploaded` : `Uploading ${number(done)} of ${many(jobs.length, "file")}`;
  if (over) tools.replaceChildren(...(failed.length ? [button("Try again", again)] : []), button("Close", close));
  else if (!tools.contains(cancel)) tools.replaceChildren(cancel);
  // Files that wait get a row too. Otherwise the panel's height would vary, and the list below it would move under the pointer.
  panel.append(
    ...(over ? [] : [bar(sent, total, "All uploads"), element("p", { class: "note", role: "status" }, `${size(sent)} of ${size(total)}`)]),
    ...(jobs.length > 1 ? jobs : []).filter((job) => !job.ended).slice(0, most).map((job) => element("div", { class: "upload" }, element("span", {}, job.file.name), bar(job.sent, job.file.size, job.file.name))),
    ...failed.slice(0, 10).map(([job, error]) => element("p", { class: "problem" }, `${job.file.name}: ${error.message}`)));
  if (over && !failed.length && !stop.signal.aborted) setTimeout(() => all?.jobs === jobs && jobs.every((job) => job.ended) && close(), 4000);
}

// stay has the browser ask before the page is left while files are under way.
const stay = (event) => event.preventDefault();

// dropped yields the files of a drop with their paths, those in folders, too.
export async function dropped(transfer) {
  const entries = [...transfer.items].map((item) => item.webkitGetAsEntry?.()).filter(Boolean), files = [];
  const read = async (entry) => {
    if (entry.isFile) return files.push({ file: await new Promise((resolve, reject) => entry.file(resolve, reject)), path: entry.fullPath.slice(1) });
    for (const reader = entry.createReader(); ;) {
      const some = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
      if (!some.length) return undefined;
      for (const one of some) await read(one);
    }
  };
  for (const entry of entries) await read(entry);
  return files;
}
