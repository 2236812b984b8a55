// The dialog that creates an access request.

import { v1, who } from "../api.js";
import { dialog } from "../form.js";
import { asFolder } from "../sentence.js";
import { renew } from "../view.js";
import { endOf, lasting } from "./expiration.js";
import { levels } from "./give.js";
import { findBucket, findFolder } from "./pickers.js";

const deleting = ["delete", "Delete only", "No listing or download"]; // for who was refused just that

/** mayAsk reports whether the caller can request access: as a local user, or signed in with SSO or LDAP. */
export const mayAsk = () => !!who.access_requests || who.kind === "user" && !!who.user && !who.session.account;

/**
 * ask has the caller ask for access to a bucket or folder, beginning with what is known of it.
 * @param {{bucket?: string, folder?: string, access?: string}} record
 * @param {(result?: any) => void} [again]
 */
export const ask = ({ bucket = "", folder = "", access = "read" } = {}, again = renew) => dialog({
  title: bucket ? `Request access to ${bucket}` : "Request access",
  verb: "Send request",
  done: "Your access request was sent. Its status is under Access requests.",
  again,
  fields: [
    !bucket && { name: "bucket", label: "Bucket", required: true, autofocus: true, find: findBucket },
    {
      name: "access",
      label: "Permissions",
      tiles: access === "delete" ? [...levels, deleting] : levels,
      chosen: access,
    },
    { name: "prefix", label: "Folder", placeholder: "The whole bucket", value: folder, find: findFolder(() => bucket) },
    ...lasting("7"), { name: "reason", label: "Reason", placeholder: "Shown to the approvers", max: 1000 },
  ].filter(Boolean),
  run: ({ bucket: typed = bucket, access: words, prefix, reason, ...time }) =>
    v1("POST", ["access-requests"], {
      body: {
        resource: `s3://${typed.trim()}/${asFolder(prefix)}`,
        access: words.split(","),
        reason,
        ...(endOf(time) && { expires: endOf(time) }),
      },
    }),
});
