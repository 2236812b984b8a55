// Suggestions for fields that name a user, group, bucket or folder.

import { all, list, may, mayCall, who as me } from "../api.js";
import { wrong } from "../form.js";
import { face } from "../icons.js";
import { mayList, objectsIn, ownBuckets, s3 } from "../s3.js";
import { element } from "../view.js";

/**
 * known finds people, applications and groups by a part of their names. People of identity providers get what their
 * role has.
 * @param {string} search
 */
export async function known(search) {
  const few = { search, MaxItems: 15 };
  const [users, groups] = await Promise.all([
    may("iam:ListUsers") ? all(list(["users"], "users", few), 15) : [],
    may("iam:ListGroups") ? all(list(["groups"], "groups", few), 8) : [],
  ]);
  const shown = (look, word) => ({ name }) => ({
    kind: look === "group" ? "group" : "user",
    value: name,
    shown: [face(name, look), element("span", {}, name), element("span", { class: "note" }, word)],
  });
  return [
    ...groups.map(shown("group", "Group")),
    ...users.filter((u) => !u.role).map(
      (u) => shown(u.kind === "application" ? "app" : "user", u.kind === "application" ? "Application" : "User")(u),
    ),
  ];
}

/** @param {string} text */
export const findPeople = async (text) => (await known(text)).filter(({ kind }) => kind !== "group");

// bucketNames are those that the store or the S3 server names to the caller, with a text in them.
let shown, by, asked = 0;

/** @param {string} [text] */
export async function bucketNames(text = "") {
  const search = text.toLowerCase();
  if (by !== me || Date.now() - asked > 60000) {
    by = me, asked = Date.now(), shown = (me?.s3_url && !me.session.account ? ownBuckets() : Promise.resolve([]))
      .catch(() => {
        asked = 0; // a failure is not cached
        return [];
      });
  }
  const found = may("doorward:ListBuckets")
    ? await all(list(["buckets"], "buckets", { search, MaxItems: 30 }), 30)
    : [];
  return [...new Set([...found, ...await shown].map(({ name }) => name))].filter((name) => name.includes(search))
    .sort();
}
export const forget = () => { asked = 0; };

/** @param {string} text */
export const findBucket = async (text) =>
  (await bucketNames(text)).map((value) => ({ value, shown: [face("", "bucket"), value] }));

/**
 * findFolder suggests the folders of a bucket, one level at a time, to those who may see them.
 * @param {Function} bucketOf
 */
export const findFolder = (bucketOf) => async (text) => {
  const above = text.slice(0, text.lastIndexOf("/") + 1), bucket = bucketOf();
  if (!bucket || !me.s3_url || me.session.account || !await mayList(bucket, above, "/")) return [];
  const { value = [] } = await objectsIn(bucket, above).next();
  return value.filter(({ key }) => key.endsWith("/") && key !== above && key.startsWith(text))
    .map(({ key }) => ({ value: key }));
};

/**
 * near is the name most like one that there is not, if any is.
 * @param {string} text
 * @param {string[]} names
 */
const near = (text, names) => {
  const pairs = (word) => new Set(Array.from({ length: word.length - 1 }, (_, i) => word.slice(i, i + 2)));
  const like = (name) => {
    const mine = pairs(text), other = pairs(name);
    return [...mine].filter((one) => other.has(one)).length / Math.max(mine.size, other.size, 1);
  };
  const [best] = [...names].sort((a, b) => like(b) - like(a));
  return best && like(best) > 0.4 ? best : "";
};

/**
 * Finds out whether a bucket exists, as far as the caller is allowed to know.
 * @param {string} bucket
 * @returns {Promise<"exists" | "missing" | "unknown">}
 */
export async function lookUpBucket(bucket) {
  const hasS3 = !!me.s3_url && !me.session.account;
  if ((await bucketNames(bucket)).includes(bucket)) return "exists";
  if (hasS3 && await mayCall("s3:ListBucket", "arn:aws:s3:::" + bucket).catch(() => false)) {
    const response = await s3("HEAD", bucket).catch(() => undefined);
    if (response) return response.status === 404 ? "missing" : "exists";
  }
  const isListComplete = may("doorward:ListBuckets") && (hasS3 || !me.operator || !!me.session.account);
  return isListComplete ? "missing" : "unknown";
}

/**
 * Rejects a bucket that is known not to exist.
 * @param {string} bucket
 */
export async function checkBucket(bucket) {
  if (await lookUpBucket(bucket) !== "missing") return;
  const best = near(bucket, await bucketNames());
  throw wrong("bucket", `There is no bucket ${bucket}.${best && ` Did you mean ${best}?`}`);
}

/**
 * Returns the end of a dialog's sentence about a bucket that may not exist.
 * @param {string} bucket
 */
export const describeBucketDoubt = async (bucket) => ({
  exists: "", missing: ` No bucket is named ${bucket}.`, unknown: " The bucket's name is not verified.",
})[await lookUpBucket(bucket)];

// groupsField chooses groups.
export const groupsField = {
  name: "groups",
  label: "Groups",
  choices: async (search, most) =>
    (await all(list(["groups"], "groups", { search, MaxItems: most }), most)).map((g) => [g.name]),
};
