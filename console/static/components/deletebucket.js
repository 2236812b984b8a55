// The dialog that deletes a bucket, together with the grants that would apply to a new bucket with its name.

import { might, v1 } from "../api.js";
import { dialog } from "../form.js";
import { s3 } from "../s3.js";
import { go, listed } from "../view.js";
import { listHolders, maySee } from "./holders.js";
import { forget } from "./pickers.js";

/** @typedef {{kind: string, name: string, sources?: {grant?: boolean}[]}} Holder */

/** @type {Record<string, string>} */
const permissions = { user: "iam:DeleteUserPolicy", group: "iam:DeleteGroupPolicy", role: "iam:DeleteRolePolicy" };

const notEmpty = "The bucket is not empty. If it has had versioning, also choose Deleted files in its list of files, "
  + "and delete those permanently.";

/** @param {Holder[]} holders */
const names = (holders) =>
  listed(holders.map(({ kind, name }) => (kind === "user" ? name : `the ${kind} ${name}`)), 10);

/**
 * Returns the users, groups and roles that have a grant for a bucket.
 * @param {string} bucket
 * @returns {Promise<Holder[]>}
 */
async function listGrantees(bucket) {
  const holders = await listHolders(bucket);
  return holders.filter(({ kind, sources = [] }) => permissions[kind] && sources.some(({ grant }) => grant));
}

/**
 * Revokes grants, and returns the holders for which that failed.
 * @param {string} bucket
 * @param {Holder[]} holders
 */
async function revokeAll(bucket, holders) {
  /** @type {Holder[]} */
  const failed = [];
  for (const holder of holders) {
    await v1("DELETE", ["grants"], { parameters: { [holder.kind]: holder.name, bucket } })
      .catch((error) => error.code === "NoSuchEntity" || failed.push(holder));
  }
  return failed;
}

/** @param {string} bucket */
export async function deleteBucket(bucket) {
  const grantees = maySee() ? await listGrantees(bucket) : [];
  const revocable = grantees.filter(({ kind }) => might(permissions[kind]));
  return dialog({
    title: `Delete the bucket ${bucket}?`, verb: "Delete", danger: true, done: "Deleted.",
    text: "The bucket must be empty. Its policy, links and approvers are deleted with it, and its pending access "
      + "requests are denied. This cannot be undone.",
    fields: revocable.length ? [{ name: "revoke", boxes: [["yes", "Also revoke the grants", true]] }] : [],
    request: ({ revoke = [] }) => ({ revoked: revoke.length ? revocable : [] }),
    sentence: ({ revoked }) => {
      const kept = grantees.filter((holder) => !revoked.includes(holder));
      return [
        revoked.length > 0 && `The grants of ${names(revoked)} will be revoked. `,
        kept.length > 0 && `The grants of ${names(kept)} will apply to a new bucket with this name. `,
        "Policies that name the bucket are not changed.",
      ];
    },
    run: async ({ revoked }) => {
      await s3("DELETE", bucket).catch((error) => {
        throw error.code === "BucketNotEmpty" ? new Error(notEmpty) : error;
      });
      const failed = await revokeAll(bucket, revoked);
      return { told: failed.length > 0 && `The grants of ${names(failed)} could not be revoked.` };
    },
    again: () => {
      forget();
      go("buckets");
    },
  });
}
