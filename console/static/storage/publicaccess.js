// Turns anonymous read access to a bucket on and off. It edits the bucket policy and keeps all other statements.

import { bucketPolicy, may, mayCall, v1, who } from "../api.js";
import { findFolder } from "../components/pickers.js";
import { dialog, given, wrong } from "../form.js";
import { pathOf } from "../s3.js";
import { asFolder, describeAccess } from "../sentence.js";
import { badge, button, code, element, listed, note, refresh, section } from "../view.js";
import { placeOf } from "../words.js";

/** @typedef {Record<string, any>} Statement */
/** @typedef {{policy: Record<string, any>, statements: Statement[], etag?: string}} Policy */

/**
 * @param {string} bucket
 * @returns {Promise<Policy>}
 */
async function readPolicy(bucket) {
  const { text, etag } = await bucketPolicy("GET", bucket).catch((error) => {
    if (error.code !== "NoSuchBucketPolicy") throw error;
    return { text: '{"Version":"2012-10-17","Statement":[]}', etag: error.etag };
  });
  const policy = JSON.parse(text);
  return { policy, statements: [policy.Statement].flat(), etag };
}

/**
 * Saves new statements, unless the policy was changed after it was read.
 * @param {string} bucket
 * @param {Policy} read
 * @param {Statement[]} statements
 */
const writePolicy = (bucket, { policy, etag }, statements) => (statements.length
  ? bucketPolicy("PUT", bucket, JSON.stringify({ ...policy, Statement: statements }, null, 2), etag)
  : bucketPolicy("DELETE", bucket, "", etag));

/** @param {Statement} statement */
const allowsAnyone = ({ Effect, Principal, NotPrincipal }) =>
  Effect === "Allow" && (!!NotPrincipal || Principal === "*" || [Principal?.AWS].flat().includes("*"));

/**
 * @param {Statement[]} statements
 * @param {(statement: Statement) => any} [tool]
 */
const describe = (statements, tool) => element("ul", {}, statements.map((statement) => element("li", {},
  listed([statement.Action || "All actions, with exceptions,"].flat()), " on ",
  code([statement.Resource || "*"].flat().map(placeOf).join(", ")),
  statement.Condition && ", under conditions", " ", tool?.(statement))));

/**
 * Removes the statements that allow access to any caller.
 * @param {string} bucket
 * @param {() => void} again
 * @param {Statement} [only] the one statement to remove
 */
export async function disablePublicAccess(bucket, again, only) {
  const read = await readPolicy(bucket);
  const isRemoved = (/** @type {Statement} */ statement) =>
    allowsAnyone(statement) && (!only || JSON.stringify(statement) === JSON.stringify(only));
  return dialog({
    title: `Disable public access to ${bucket}?`,
    text: [
      "These permissions for anonymous callers are removed from the bucket policy. Its other statements are kept.",
      describe(read.statements.filter(isRemoved)),
    ],
    verb: "Disable",
    danger: true,
    again,
    done: only ? "Removed." : "Public access is disabled.",
    run: () => writePolicy(bucket, read, read.statements.filter((statement) => !isRemoved(statement))),
  });
}

/**
 * @param {string} bucket
 * @param {string} key
 */
const addressOf = (bucket, key) => new URL(who.s3_url).origin + pathOf(bucket, key).replace(/^\/[^/]+$/, "$&/");

/**
 * Shows the address of a file if anonymous callers can download it.
 * @param {string} bucket
 * @param {string} key
 */
export async function publicAddress(bucket, key) {
  const parameters = { resource: `s3://${bucket}/${key}`, kind: "everyone" };
  const { principals: [everyone] } = await v1("GET", ["access"], { parameters });
  const { reach = "no" } = everyone?.access.read || {};
  return reach !== "no" && [
    note(`Anyone can download this file from this address${reach === "all" ? "" : ", under conditions"}:`),
    given("Public address", addressOf(bucket, key)),
  ];
}

/** @param {string} bucket */
const enablePublicAccess = (bucket) => dialog({
  title: `Enable public access to ${bucket}?`,
  text: "Anyone who knows the address of a file can download it without signing in. Listing is not included.",
  fields: [{ name: "prefix", label: "Folder", placeholder: "The whole bucket", find: findFolder(() => bucket) }],
  verb: "Enable",
  danger: true,
  again: refresh,
  done: "Public access is enabled.",
  request: ({ prefix }) => asFolder(prefix),
  sentence: (folder) => describeAccess("Anyone", "download the files in", folder ? `${bucket}/${folder}` : bucket),
  run: async (folder) => {
    const read = await readPolicy(bucket);
    if (/[*?$]/.test(folder) && read.policy.Version !== "2012-10-17") {
      throw new Error("The version of the bucket policy cannot express this folder name. Change it to 2012-10-17.");
    }
    const Resource = `arn:aws:s3:::${bucket}/${folder.replace(/[*?$]/g, "$${$&}")}*`;
    const statement = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource };
    const isSame = (/** @type {Statement} */ other) => allowsAnyone(other) && !other.Condition && !other.NotPrincipal
      && [other.Action].flat().includes(statement.Action) && [other.Resource].flat().includes(Resource);
    if (read.statements.some(isSame)) throw wrong("prefix", "The bucket policy already allows this.");
    await writePolicy(bucket, read, [...read.statements, statement]); // its warning would repeat the dialog
  },
});

/**
 * The section that shows and changes public access.
 * @param {string} bucket
 */
export const publicAccessSetting = (bucket) => section("Public access", async () => {
  const open = (await readPolicy(bucket)).statements.filter(allowsAnyone);
  const mayChange = await mayCall("s3:PutBucketPolicy", `arn:aws:s3:::${bucket}`);
  const change = [
    button(open.length ? "Add a public folder" : "Enable public access", () => enablePublicAccess(bucket)),
    open.length > 0 && button("Disable public access", () => disablePublicAccess(bucket, refresh)),
  ];
  const removal = (/** @type {Statement} */ statement) =>
    mayChange && open.length > 1 && button("Remove", () => disablePublicAccess(bucket, refresh, statement), "inline");
  const isBlocked = open.length > 0 && may("doorward:GetBucket") && !(await v1("GET", ["buckets", bucket])).public;
  return [
    open.length
      ? [element("p", {}, badge("Enabled", "warn"), " The bucket policy allows anyone:"), describe(open, removal)]
      : element("p", {}, badge("Off"), " Only users with access, and their links, can open files."),
    open.length > 0 && note("The address of a public file is ", code(addressOf(bucket, "")), " followed by its path."),
    isBlocked && note("A condition, a Deny statement or a public access block currently restricts this."),
    mayChange && element("div", { class: "buttons" }, change),
  ];
});
