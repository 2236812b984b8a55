// Describes a grant, a group membership or a policy in an access review.

import { link } from "../view.js";
import { grantOf } from "../words.js";

const does = { read: "Read", write: "Upload", delete: "Delete", versions: "Read earlier versions" };

/**
 * what somebody was given, in words where it is access to a bucket.
 * @param {any} r
 */
export const what = (r) => {
  const grant = grantOf(r.what);
  if (grant) {
    return [
      `${does[grant.access]}: `,
      link(grant.bucket + (grant.folder && "/" + grant.folder), "buckets", grant.bucket, "access"),
    ];
  }
  return r.has === "group"
    ? ["Member of ", link(r.what, "groups", r.what)]
    : ["Policy ", r.arn ? link(r.what, "policies", r.arn) : r.what];
};
