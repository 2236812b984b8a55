// Buckets: whose they are, and their policies, which allow people of other accounts or everybody.

import { bucketPolicy, may, v1, who } from "../api.js";
import { asSeen, dialog } from "../form.js";
import { policyView } from "../syntax.js";
import { button, element, facts, note, section } from "../view.js";
import { accountNames } from "./accountnames.js";
import { openTo } from "./bucketlist.js";
import { laidOut } from "./permissions.js";
import { revoking } from "./revocation.js";

/** @param {string} bucket */
const forReading = (bucket) => JSON.stringify({
  Version: "2012-10-17",
  Statement: [
    {
      Effect: "Allow",
      Principal: { AWS: `arn:aws:iam::${who.account}:user/alice` },
      Action: "s3:GetObject",
      Resource: `arn:aws:s3:::${bucket}/*`,
    },
  ],
}, null, 2);

/**
 * Shows a warning without its position, because the page may have reformatted the policy.
 * @param {string} warning
 */
const deadDeny = (warning) => element("p", { class: "warning" },
  element("strong", {}, "A Deny cannot match: "), warning.replace(/, line \d+, column \d+/, ""));

/** @param {string} name */
export const bucketRecord = (name) => [
  section("Bucket policy", async (again) => {
    const read = () => v1("GET", ["buckets", name]).catch((error) => {
      if (error.code !== "NoSuchEntity") throw error;
      return { etag: error.etag };
    });
    const known = await read();
    const text = known.policy && laidOut(known.policy);
    const mine = (known.account || who.account) === who.account && await administers(name);
    const recovers = known.account === who.account && may("doorward:AssignBucket"); // in a development store
    const unknown = !known.account && element("p", { class: "warning" },
      `The bucket ${name} is not registered. Check the name. The bucket may also have been created before its `
        + "S3 server was connected to Doorward.");
    return [
      unknown,
      known.account && facts({ Account: (await accountNames())(known.account), "Public access": openTo(known) }),
      (known.policy_warnings || []).map(deadDeny),
      text
        ? policyView("Bucket policy", text)
        : note(
          "No bucket policy. Only users with access can open the bucket. A policy can make it public, or share it with "
            + "other accounts.",
        ),
      (mine || text && recovers) && element("div", { class: "buttons" },
      mine && button(text ? "Edit" : "Create a bucket policy", () => dialog({
        title: `Policy of ${name}`, verb: "Save", again, done: "The policy is saved and applies now.",
        fields: [
          {
            name: "policyDocument", label: "Policy", kind: "bucket", value: text || forReading(name), replaces: text,
            required: true,
            replay: (Policy) => ({ action: "PutBucketPolicy", parameters: { Bucket: name, Policy } }),
          },
        ],
        run: async ({ policyDocument }) => {
          const seen = await asSeen(known.policy, read, (now) => now.policy);
          return savePolicy(name, policyDocument, seen);
        },
      })),
      text && revoking(
        { action: "DeleteBucketPolicy", parameters: { Bucket: name } },
        "Delete",
        `the policy of ${name}`,
        "Access that only this policy grants is revoked immediately. You can undo this under Logs, Changes.",
        () => bucketPolicy("DELETE", name),
        again,
      )),
    ];
  }),
];

/**
 * Saves a bucket policy. If it would lock out its author, the user confirms it first.
 * @param {string} name
 * @param {string} policy
 * @param {string} [seen]
 */
async function savePolicy(name, policy, seen) {
  try {
    return await bucketPolicy("PUT", name, policy, seen, { "x-doorward-lockout": "reject" });
  } catch (/** @type {any} */ error) {
    if (error.code !== "PolicyLocksOutCaller") throw error;
    const isConfirmed = await dialog({
      title: "Lock yourself out?", text: error.message, verb: "Save anyway", danger: true, run: () => {},
    });
    if (!isConfirmed) throw new Error("The policy was not saved.");
    return bucketPolicy("PUT", name, policy, seen);
  }
}

/**
 * administers reports whether the caller's policies let it change anything of a bucket.
 * @param {string} name
 */
async function administers(name) {
  const { access } = await v1("GET", ["caller", "access"], { parameters: { resource: `s3://${name}` } });
  return !!access.administer && access.administer.reach !== "no";
}
