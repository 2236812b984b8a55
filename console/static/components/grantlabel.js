// Describes a grant, a group membership or a policy in an access review.

import { link } from "../view.js";
import { pathOf } from "../words.js";

const does = { read: "Read", write: "Upload", delete: "Delete", versions: "Read earlier versions" };

/**
 * what somebody was given, in words where it is access to a bucket.
 * @param {any} r
 */
export const what = (r) => {
  const { grant } = r;
  if (grant) return [`${does[grant.access]}: `, link(pathOf(grant), "buckets", grant.bucket, "access")];
  return r.has === "group"
    ? ["Member of ", link(r.what, "groups", r.what)]
    : ["Policy ", r.arn ? link(r.what, "policies", r.arn) : r.what];
};
