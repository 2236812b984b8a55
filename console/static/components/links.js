// Links to files and folders, for people without an account.

import { all, list, may, might, v1, who } from "../api.js";
import { dialog, given, risky } from "../form.js";
import { face } from "../icons.js";
import { table } from "../table.js";
import { fetchRead } from "../timeout.js";
import { button, empty, go, lastUse, link, named, note, renew, section } from "../view.js";
import { contains } from "../storage/paths.js";
import { keyExpiry } from "./expiration.js";

/** mayShare reports whether links of the caller exist: they belong to a user, and end with its rights. */
export const mayShare = () => !!who.s3_url && ((who.kind === "user" && who.user) || who.service_accounts);

/** sees reports whether the caller may see the links of everybody in the account. */
const sees = () => may("doorward:ListServiceAccounts") && may("iam:SimulatePrincipalPolicy");

const lasting = [[3600, "1 hour"], [86400, "1 day"], [604800, "7 days"], [2592000, "30 days"], [31536000, "1 year"]];

// What browsers show without running anything of it. All else is saved.
const harmless = /^(image|audio|video)\/(?!.*(svg|xml))|^(text\/plain|application\/pdf)/;

/** served reports whether a gateway is there, which serves links to folders and those that last. */
const served = () => fetchRead(new URL("/-/", who.s3_url)).then(({ status }) => status === 204, () => false);

/**
 * share makes a link to a file of some type, or to a folder, whose key ends with a slash or is empty.
 * @param {string} bucket
 * @param {string} key
 * @param {string} [type]
 */
export async function share(bucket, key, type = "text/plain") {
  const folder = !key || key.endsWith("/");
  const name = key.split("/").filter(Boolean).pop() || bucket;
  const gateway = await served();
  if (folder && !gateway) {
    const lacks = `Links to folders need a Doorward gateway, and ${who.s3_url} is not one. You can share single files `
      + "for up to 7 days.";
    return dialog({ title: `Share ${name}`, verb: "Close", run: () => {}, text: lacks });
  }
  const made = await dialog({
    title: `Share ${name}`, verb: "Create link",
    fields: [
      {
        name: "seconds",
        label: "Expires after",
        options: lasting.filter(([seconds]) => gateway || seconds <= 604800),
        chosen: 604800,
      },
    ],
    text: "Anyone with the link can download "
      + `${folder ? "everything in this folder, including files added later" : "this one file"}, without signing in. `
      + "You can revoke the link at any time. It stops working if you lose read access.",
    run: ({ seconds }) => {
      const download = !harmless.test(type), isShort = gateway && !folder; // links to folders are always short
      return v1("POST", ["links"], {
        body: { resource: `s3://${bucket}/${key}`, seconds: Number(seconds), download, ...(isShort && { gateway }) },
      });
    },
  });
  if (!made) return undefined;
  await dialog({
    title: "The link is ready", verb: "Close", run: () => {},
    text: [
      given("Link", made.url),
      note("The link is shown only once and expires on ", keyExpiry(made), ". You can revoke it under Links."),
    ],
  });
  return renew();
}

/** @typedef {{access_key_id: string, user: string, resource: string}} Link */

/**
 * Returns all links into a bucket, or only the caller's own if the others are hidden or no bucket is given.
 * @param {string} [bucket]
 * @returns {Promise<Link[]>}
 */
export async function listLinks(bucket) {
  if (sees() && bucket) return all(list(["links"], "links", { all: true, bucket }));
  return mayShare() ? (await v1("GET", ["links"], { parameters: { bucket } })).links : [];
}

/** @param {Link} one */
export const mayRevoke = ({ user }) => !sees() || user === who.user || might("doorward:DeleteServiceAccount");

/**
 * links lists those to one file, or those into a bucket, or all: of everybody, for whom that is not hidden, or else the
 * caller's own.
 * @param {string} [resource]
 * @param {string} [bucket]
 */
export const links = (resource, bucket) => section(resource ? "Links to this file" : "Links", async (again) => {
  const every = sees() && (resource || bucket), into = bucket || resource?.slice("s3://".length).split("/")[0];
  if (!every && !mayShare()) {
    return empty(
      "link",
      "Only users can create links",
      "A link has the permissions of the user who created it. The root user and roles cannot create links.",
    );
  }
  const shown = (await listLinks(into)).filter((one) => !resource || contains(one.resource, resource));
  const none = empty(
    "link",
    "No links yet",
    "A link lets anyone download one file or a folder. Open the file, and choose Share.",
    bucket && button("Open the files", () => go("buckets", bucket)),
  );
  if (!shown.length) return resource ? note(`${every ? "No" : "You have no"} links to this file.`) : none;
  const leads = (one) => {
    const [where, key] = one.resource.slice("s3://".length).split(/\/(.*)/s, 2);
    return link(
      bucket ? key || "The whole bucket" : one.resource.slice("s3://".length),
      "buckets",
      where,
      "files",
      key,
    );
  };
  return table(["Target", ...(every ? ["Created by"] : []), "Expires", "Last used", ""], shown, (one) => [
    one.resource === resource ? "This file" : named(face("", "link"), leads(one)),
    ...(every ? [link(one.user, "users", one.user)] : []),
    keyExpiry(one),
    lastUse(one.last_used),
    (!every || mayRevoke(one)) && risky(
      "Revoke",
      `the link to ${one.resource.split("/").filter(Boolean).pop()}`,
      "The link stops working immediately.",
      () => v1("DELETE", ["links", one.access_key_id]),
      again,
    ),
  ]);
});
