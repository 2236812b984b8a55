// Says in plain words what requests ask for, and why they were refused.

const deeds = {
  "s3:GetObject": "download", "s3:PutObject": "upload", "s3:DeleteObject": "delete", "s3:ListBucket": "list", "s3:ListAllMyBuckets": "list all buckets", "s3:GetObjectVersion": "download a version of",
  "s3:DeleteObjectVersion": "delete a version of", "s3:ListBucketVersions": "list earlier versions in", "s3:CreateBucket": "create the bucket", "s3:DeleteBucket": "delete the bucket",
  "s3:GetBucketPolicy": "read the policy of", "s3:PutBucketPolicy": "change the policy of", "s3:GetBucketLocation": "get the region of", "s3:ListBucketMultipartUploads": "list incomplete uploads in", "s3:AbortMultipartUpload": "cancel an upload to",
};

// deed is an action as what somebody wants to do with a thing.
export const deed = (action) => deeds[action] || `${action.replace(/^\w+:/, "").replace(/([a-z])([A-Z])/g, "$1 $2").toLowerCase()} on`;

// placeOf is a bucket, folder or file as people write it.
export const placeOf = (resource = "") => resource.replace(/^arn:aws:s3:::/, "").replace(/^\*$/, "");

// describeMarker names the object that stands for a folder, so that it is not taken for the folder's contents.
export const describeMarker = (path) => `${path} (the folder without its files)`;

const faults = {
  SignatureDoesNotMatch: "The secret key was wrong.", InvalidAccessKeyId: "The access key was unknown, disabled or expired.", ExpiredToken: "The session had expired.", InvalidClientTokenId: "The session no longer existed.",
  RequestTimeTooSkewed: "The clock of the client was wrong.", InvalidToken: "The session had ended, or its token was wrong.", QuotaExceeded: "The bucket or its account was full.", SlowDown: "Too many requests at once.",
};
const limits = { identity: "No policy allows this.", "service-control": "A service control policy does not allow this.", boundary: "The permissions boundary does not allow this.", session: "The session policy does not allow this.", parent: "The policies of the key's owner do not allow this." };

/** @param {string} layer the kind of policy that lacks an Allow */
export const describeImplicitDeny = (layer) => limits[layer] || "The bucket policy does not allow this.";

/** @param {string} text a result of describeImplicitDeny */
const inPastTense = (text) => text.replace(" allows ", " allowed ").replace(/ do(es)? not /, " did not ");

// reason says why a request was denied. It uses the past tense, because the request may be allowed now.
export function reason({ reason: text = "", policy, code, principal, access_key_id: key, credential, denied_by_own_policy: isOwn }) {
  const [, layer] = /^no (\S+) policy allows/.exec(text) || [];
  if (credential && code === "InvalidAccessKeyId") return "The access key was rejected.";
  if (isOwn && /^explicit deny/.test(text)) return `The ${credential.kind}'s own policy explicitly denied this.`;
  if (/^explicit deny/.test(text)) return `A policy explicitly denied this${policy ? `: ${policy}` : ""}.`;
  if (layer === "resource" && !principal && !key) return "The request was anonymous, and no bucket policy allowed it.";
  if (text === "no policy of the service account allows") return "The service account's policy did not allow this.";
  if (text === "no identity policy of the user allows") return inPastTense(limits.parent);
  if (layer === "session" && credential && !credential.restricted) return "No policy of the LDAP user allowed this.";
  if (layer) return inPastTense(describeImplicitDeny(layer));
  return faults[code] || text || code;
}

// grantOf reads the name of a policy that gives access to a bucket, such as grant-read@photos+2026+, with =ID at the end if an access request created it.
// The name has only a hash of some folders, which become "…".
export const grantOf = (policy = "") => {
  const [, access, bucket, folder = ""] = /^grant-(\w+)@([^+=]+)(?:\+([^=]*))?(?:=\w+)?$/.exec(policy) || [];
  return bucket && { access, bucket, folder: /[^+]$/.test(folder) ? "…" : folder.replaceAll("+", "/") };
};

// pathOf is the bucket or folder of a grant that the store has described.
export const pathOf = ({ bucket, prefix }) => (prefix ? `${bucket}/${prefix}` : bucket);

// given are the kinds of access as what somebody may do to a bucket.
export const given = { read: "read", write: "upload to", delete: "delete from", versions: "read earlier versions in" };
