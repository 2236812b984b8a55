// The access keys of the root user, which it manages with one of them.

import { query, v1 } from "../api.js";
import { dialog, reveal, risky, toggle } from "../form.js";
import { table } from "../table.js";
import { button, code, section, state, when } from "../view.js";
import { issueKey } from "./outcome.js";
import { closed } from "./serviceaccounts.js";
import { undoHint } from "./undohint.js";

export const rootKeys = () => closed(
  "Access keys",
  "The root user's access keys have full access. Only the root user can view and change them.",
  (by) => query("ListAccessKeys", {}, by),
  keysBy,
);

/**
 * keysBy lists them for whoever signs with one.
 * @param {Record<string, any>} by
 */
const keysBy = (by) => section("Access keys", async (again) => {
  const { AccessKeyMetadata: keys } = await query("ListAccessKeys", {}, by);
  return table(
    ["Access key", "Status", "Created", ""],
    keys,
    ({ AccessKeyId, Status: status, CreateDate }) => [code(AccessKeyId), state(status), when(CreateDate), [
      toggle(AccessKeyId, status, (Status) => query("UpdateAccessKey", { AccessKeyId, Status }, by), again),
      risky(
        "Delete",
        AccessKeyId,
        "The key and its sessions stop working immediately. " + undoHint(by),
        () => v1("DELETE", ["access-keys", AccessKeyId], { by }),
        again,
      ),
    ]],
  );
}, (again) => button("Create an access key", async () => {
  const made = await dialog({
    title: "Create an access key for the root user",
    text: "This key has full access. For daily work, use the access key of a user instead.",
    verb: "Create",
    again,
    run: () => issueKey("root user", {
      list: async () => (await query("ListAccessKeys", {}, by)).AccessKeyMetadata
        .map((key) => ({ access_key_id: key.AccessKeyId, created: key.CreateDate })),
      create: () => query("CreateAccessKey", {}, by),
      disable: (AccessKeyId) => query("UpdateAccessKey", { AccessKeyId, Status: "Inactive" }, by),
    }),
  });
  if (made) {
    await reveal("New access key", {
      access_key_id: made.AccessKey.AccessKeyId,
      secret_access_key: made.AccessKey.SecretAccessKey,
    });
  }
}));
