// The list of buckets, and the dialog that creates a bucket.

import { list, may, mayCall, v1, who } from "../api.js";
import { meter } from "../chart.js";
import { finder } from "../finder.js";
import { dialog, wrong } from "../form.js";
import { face } from "../icons.js";
import { said } from "../reach.js";
import { ownBuckets, s3 } from "../s3.js";
import { badge, button, element, empty, go, link, listed, named, number, size, title } from "../view.js";
import { connectionHelp } from "../storage/browser.js";
import { ask, mayAsk } from "./accessrequest.js";
import { accountNames } from "./accountnames.js";
import { isForeignLog } from "./logbucket.js";
import { forget } from "./pickers.js";

/** @param {{public?: string[], public_places?: string[]}} record */
export const openTo = ({ public: open, public_places: places = [] }) =>
  open && badge(
    `Anyone can ${listed(open.map((way) => ({ write: "upload", list: "list" })[way] || way))} ${listed(places, 3)}`
      .trim(),
    open.some((way) => !["read", "list"].includes(way)) ? "bad" : "warn",
  );

// measureHint names the setting because of which a bucket has no current size.
export const measureHint = "On a shared file system, gateways measure the operator's buckets only with a quota "
  + "or with the setting measure_all_buckets.";

/**
 * held is how much is in a bucket, beside the most that it may store.
 * @param {{stored?: object, limits?: object}} record
 */
const held = ({ stored, limits }) => {
  const most = limits?.storage_bytes;
  return element("span", { class: "bare" },
    stored
      ? [
        size(stored.storage_bytes),
        most && [
          " of ",
          size(most),
          meter(stored.storage_bytes, most, `${size(stored.storage_bytes)} of ${size(most)} used`),
        ],
      ]
      : most ? `Quota: ${size(most)}` : element("span", { title: measureHint }, "Not measured"));
};

/**
 * every yields the buckets that the store knows, and those that the S3 server has beside them.
 * @param {string} id
 */
let accountOf = (id) => id;

/** @param {{search?: string, show?: string}} record */
async function* every({ search = "", show }) {
  accountOf = await accountNames();
  const names = new Set();
  for await (const record of list(["buckets"], "buckets", { search, show })) {
    names.add(record.name);
    yield record;
  }
  if (!show && who.s3_url && !who.session.account) {
    yield* (await ownBuckets()).filter(({ name }) => !names.has(name) && name.includes(search.toLowerCase()));
  }
}

/** mine are the buckets that the caller may use, also those that the S3 server does not list for everybody. */
async function* mine() {
  const shown = who.s3_url ? await ownBuckets() : [];
  const { buckets: known } = await v1("GET", ["caller", "buckets"]);
  const names = new Set(shown.map(({ name }) => name));
  const may = (name) =>
    known.find(({ bucket }) => bucket === name)?.access || known.find(({ bucket }) => bucket === "*")?.access;
  yield* shown.map(({ name }) => ({ name, access: may(name) }));
  yield* known.filter(
    ({ bucket, access }) =>
      !/[*?]/.test(bucket) && !names.has(bucket) && Object.values(access).some(({ reach }) => reach !== "no"),
  ).map(({ bucket, access }) => ({ name: bucket, access }));
}

export const buckets = () => {
  const tools = element("span", { class: "buttons" }), all = may("doorward:ListBuckets");
  if (who.s3_url && !who.session.account) {
    mayCall("s3:CreateBucket", "arn:aws:s3:::a-new-bucket")
      .then((can) => can && tools.append(button("Create a bucket", create, "main", "plus")), () => {});
  }
  const none = empty(
    "bucket",
    "No buckets yet",
    all
      ? "A bucket holds files and folders. Create one, upload files, then grant access to users and applications."
      : "Buckets appear here when you are granted access.",
    !all && mayAsk() && button("Request access", () => ask(), "main"),
  );
  const called = (b) => named(
    face("", "bucket"),
    link(b.name, "buckets", b.name, ...(isForeignLog(b) ? ["log"] : [])),
    [
      b.account && b.account !== who.account && `Account ${accountOf(b.account)}`,
      b.backend && `S3 server ${b.backend}`,
      b.frozen && "Frozen",
    ].filter(Boolean).join(" · "),
  );
  return [title("Buckets", tools), !who.s3_url && may("doorward:GetSettings") && connectionHelp(), all ? finder({
    titles: ["Bucket", "Storage used", "Files", "Access"],
    headers: ["Bucket", "In use", "Files", "Open to"],
    records: every,
    stored: true,
    name: ({ name }) => name,
    file: "buckets",
    empty: none,
    kinds: { all: ["All"], public: ["Public"], "nearly-full": ["Nearly full"] },
    cells: (b) => [
      called(b),
      held(b),
      b.stored ? number(b.stored.objects) : "",
      openTo(b) || element("span", { class: "note" }, "Private"),
    ],
  })
  : finder({
    titles: ["Bucket", "Your permissions"],
    records: mine,
    name: ({ name }) => name,
    empty: none,
    cells: (b) => [called(b), b.access ? said(b.access) : ""],
  })].filter(Boolean);
};

/**
 * Only the S3 server is queried: the store also lists a bucket that was assigned before its creation.
 * @param {string} name
 */
const isOnServer = async (name) => (await ownBuckets()).some((bucket) => bucket.name === name)
  || await mayCall("s3:ListBucket", "arn:aws:s3:::" + name) && (await s3("HEAD", name)).status !== 404;

export const create = () => dialog({
  title: "Create a bucket",
  verb: "Create",
  done: ({ name }) => `The bucket ${name} is created.`,
  again: ({ name }) => { forget(); go("buckets", name); },
  fields: [
    {
      name: "name",
      label: "Name",
      required: true,
      placeholder: "holiday-photos",
      hint: "3 to 63 lowercase letters, digits and hyphens. Names cannot be changed later.",
    },
  ],
  run: async ({ name }) => {
    if (!/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(name)) {
      throw Object.assign(
        new Error("Use 3 to 63 lowercase letters, digits and hyphens, with a letter or digit at both ends."),
        { on: "name" },
      );
    }
    if (await isOnServer(name).catch(() => false)) throw wrong("name", `The bucket ${name} already exists.`);
    await s3("PUT", name); // which also succeeds for a bucket that the account has
    return { name };
  },
});
