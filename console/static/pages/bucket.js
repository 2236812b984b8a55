// Buckets, and all that there is to know and do about one: files, who has access, links, what it may store, and its policy.

import { may, mayCall, might, v1, who } from "../api.js";
import { meter } from "../chart.js";
import { asSeen, dialog, sizes } from "../form.js";
import { face } from "../icons.js";
import { traffic } from "../traffic.js";
import { button, element, facts, head, listed, many, menu, note, number, problem, refresh, section, since, size, tabs } from "../view.js";
import { accessLog } from "../components/accesslog.js";
import { approvers } from "../components/approvers.js";
import { measureHint, openTo } from "../components/bucketlist.js";
import { bucketRecord } from "../components/bucketpolicy.js";
import { changesTab } from "../components/changes.js";
import { deleteBucket } from "../components/deletebucket.js";
import { refusals } from "../components/denied.js";
import { give } from "../components/give.js";
import { holders, maySee } from "../components/holders.js";
import { links } from "../components/links.js";
import { aboutTheLog, defaultLogBucket, isForeignLog } from "../components/logbucket.js";
import { describeLimits, limitsIn, mostOf } from "../components/quotas.js";
import { lookUpBucket } from "../components/pickers.js";
import { fileBrowser } from "../storage/browser.js";
import { bucketSettings, readableSettings } from "../storage/settings.js";

/** The permissions that a policy can limit to one bucket, with the start of their ARNs. */
const reports = {
  "doorward:GetBucket": "arn:aws:s3:::",
  "doorward:ListUsage": "arn:aws:doorward:::bucket/",
  "doorward:SearchAccessLog": "arn:aws:doorward:::bucket/",
};

/** Returns those of the actions that the user is allowed on a bucket. */
async function findAllowed(actions, name) {
  const answers = await Promise.all(actions.map((action) => mayCall(action, reports[action] + name).catch(() => false)));
  return actions.filter((_, i) => answers[i]);
}

const recordOf = (name, mayHere) => (mayHere("doorward:GetBucket") ? v1("GET", ["buckets", name]).catch((error) => {
  if (error.code !== "NoSuchEntity") throw error;
  return { etag: error.etag };
}) : Promise.resolve({}));

// bucket is the page of one. A part of its address says which tab, and for files and access which folder or file.
export function bucket(name, tab = "files", key = "") {
  const limited = Object.keys(reports).filter((action) => might(action) && !may(action));
  const mayBeLog = name === defaultLogBucket || tab === "log";
  if (!mayBeLog && !limited.length) return ordinary(name, tab, key, may);
  const place = element("p", { class: "note", "aria-busy": "true" }, "Loading…");
  const load = async () => {
    const allowed = await findAllowed(limited, name), mayHere = (action) => may(action) || allowed.includes(action);
    const isLog = mayBeLog && isForeignLog(await recordOf(name, mayHere));
    if (!place.isConnected) return;
    const page = isLog ? [head(["buckets", "Buckets"], face("", "bucket"), name), aboutTheLog("This bucket stores"), limits(name, mayHere)]
      : ordinary(name, tab, key, mayHere);
    place.replaceWith(...page.flat(Infinity).filter(Boolean));
  };
  load().catch((error) => place.replaceWith(problem(error)));
  return place;
}

const frozen = "This bucket is frozen while it moves to another S3 server. You can read files, but uploads and deletions fail until the operator finishes or cancels the move.";

function ordinary(name, tab, key, mayHere) {
  const about = element("span"), tools = element("span", { class: "buttons" }), notice = element("section", { class: "notice" });
  const warn = (text) => notice.replaceChildren(...(text ? [element("p", { class: "warning", role: "status" }, text)] : []));
  notice.again = () => Promise.all([recordOf(name, mayHere), lookUpBucket(name)]).then(([known, state]) => {
    const held = known.stored && `${size(known.stored.storage_bytes)} in ${many(known.stored.objects, "file")}`;
    const access = openTo(known) || mayHere("doorward:GetBucket") && "Private";
    about.replaceChildren(...(state === "missing" ? [] : [held, access]).filter(Boolean).flatMap((part, i) => (i ? [" · ", part] : [part])));
    warn(state === "missing" ? `There is no bucket ${name}.` : known.frozen && frozen);
  }).catch((error) => error.code === "AccessDenied" || warn(`The state of the bucket could not be read. ${error.message}`));
  notice.again();
  if (who.s3_url && !who.session.account) mayCall("s3:DeleteBucket", "arn:aws:s3:::" + name).then((can) => can && tools.append(menu("More", button("Delete the bucket", () => deleteBucket(name), "danger"))), () => {});
  const settings = who.s3_url && !who.session.account && readableSettings(name);
  const page = [head(["buckets", "Buckets"], face("", "bucket"), name, about, might("iam:PutUserPolicy") && button("Grant access", () => give({ bucket: name, folder: key.endsWith("/") ? key : "" }, refresh), tab === "files" ? "" : "main", "plus"), tools), notice, tabs(["buckets", name], {
    Files: () => fileBrowser(name, key),
    ...(maySee() && { Access: () => [holders(name, key, (at) => ["buckets", name, "access", at]), may("doorward:ListRefusedRequests") && refusals({ bucket: name }, "Recent denied requests"), approvers(name)] }),
    Links: () => links(undefined, name),
    ...(settings && { Settings: () => bucketSettings(name, settings) }),
    ...(mayHere("doorward:GetBucket")
      ? { "Storage and limits": () => [limits(name, mayHere), mayHere("doorward:ListUsage") && traffic(name)] }
      : mayHere("doorward:ListUsage") && { Usage: () => traffic(name) }),
    ...(may("doorward:GetBucket") && { Policy: () => bucketRecord(name) }),
    ...(who.s3_url && mayHere("doorward:SearchAccessLog") && { Requests: () => accessLog({ bucket: name, key }) }),
    ...changesTab("bucket/" + name),
  }, tab)];
  if (settings && tab !== "settings") { // the tab is for users who can read at least one setting
    const settingsTab = page[2][0].querySelector("[href$='/settings']");
    settings.then((readable) => readable.length || settingsTab.remove(), () => {});
  }
  return page;
}

// accountQuota describes the storage quota of the account that owns a bucket, which all its buckets share.
async function accountQuota(id = who.account) {
  const isOwn = id === who.account;
  if (isOwn && who.operator && !who.session.account) return undefined; // the first account has no quotas
  if (!may(isOwn ? "iam:GetAccountSummary" : "doorward:GetAccount")) return note("Account quotas also apply.");
  const account = await v1("GET", isOwn ? ["account"] : ["accounts", id]).catch((error) => {
    if (error.code !== "NoSuchEntity") throw error;
    return {};
  });
  const { storage_bytes: bytes, objects } = mostOf(account), used = account.in_use?.storage_bytes;
  const quotas = [bytes && size(bytes), objects && many(objects, "file")].filter(Boolean);
  return quotas.length > 0 && element("p", {},
    `The account ${account.name} has a quota of ${listed(quotas)} for all its buckets.`, used >= 0 && ` It uses ${size(used)}.`);
}

const limits = (name, mayHere) => section("Storage and limits", async (again) => {
  const { limits: now = {}, stored, etag, account } = await recordOf(name, mayHere), most = now.storage_bytes, used = stored?.storage_bytes;
  const set = () => dialog({
    title: `Limits of ${name}`, verb: "Save", again, done: "Saved. It applies now.", text: "Leave a field empty for no limit. Account quotas still apply.",
    fields: [
      { name: "storage_bytes", label: "Storage", units: sizes, value: now.storage_bytes }, ...[
        { name: "objects", label: "Number of files", type: "number", min: 1 }, { name: "requests_per_second", label: "Requests per second", type: "number", min: 1 },
        { name: "upload_bytes_per_second", label: "Upload per second", units: sizes }, { name: "download_bytes_per_second", label: "Download per second", units: sizes },
      ].map((field) => ({ ...field, value: now[field.name], under: "More limits" })),
    ],
    request: (values) => limitsIn(values, Object.keys(values).filter((quota) => values[quota])),
    sentence: describeLimits,
    run: async (body) => {
      const seen = etag && await asSeen(now, () => recordOf(name, mayHere), (one) => one.limits || {});
      return v1("PUT", ["buckets", name, "limits"], { seen, body });
    },
  });
  const rest = { "Maximum files": now.objects && number(now.objects), "Requests per second": now.requests_per_second && number(now.requests_per_second), "Upload per second": now.upload_bytes_per_second && size(now.upload_bytes_per_second), "Download per second": now.download_bytes_per_second && size(now.download_bytes_per_second) };
  return [stored ? element("div", { class: "sum" }, element("strong", {}, size(used)), most ? ` of ${size(most)}, in ${many(stored.objects, "file")}` : ` in ${many(stored.objects, "file")}. The bucket has no storage quota of its own.`) : note(most ? `Not measured yet. The storage quota is ${size(most)}.` : `Not measured. ${measureHint}`),
    stored && most && meter(used, most, `${size(used)} of ${size(most)}`), stored && most && used > 0.8 * most && element("p", { class: "warning" }, used >= most ? "The bucket is full, and uploads are rejected. Raise the limit, or delete files." : `${Math.floor(100 * used / most)}% used. Uploads are rejected when the bucket is full.`),
    await accountQuota(account), stored && note("Measured ", since(stored.measured), ". ", Date.now() - Date.parse(stored.measured) > 2 * 86400e3 && measureHint), facts(rest), may("doorward:SetLimits") && element("div", { class: "buttons" }, button(most ? "Edit limits" : "Set a limit", set))];
});
