// The access keys of everybody: how old, used when, until when.

import { list, might, v1 } from "../api.js";
import { finder } from "../finder.js";
import { badge, button, code, lastUse, link, listed, note, renew, since, title } from "../view.js";
import { expiry, instant, isExpired, keyExpiry } from "../components/expiration.js";
import { quarantineByID } from "../components/quarantine.js";
import { change, isSignInKey, oldest, path, replace } from "../components/userkeys.js";
import { keyState } from "../components/suspension.js";
import { undoHint } from "../components/undohint.js";

const kinds = {
  all: ["All"], old: [`Older than ${oldest} days`], unused: [`Unused for ${oldest} days`], expiring: ["Expiring within 14 days"], inactive: ["Disabled"],
};
const remove = async (k) => (k.kind === "user" ? v1("DELETE", ["access-keys", k.access_key_id], { parameters: { UserName: k.user } }) : v1("DELETE", path(k)));

const mostSorted = 1000; // keys; a longer list has the store's order, so that it is read only as far as it is shown
const byOwner = (a, b) => (a.user || "").localeCompare(b.user || "") || a.created.localeCompare(b.created);

// owned are all keys but those of links.
async function* owned(asked) {
  const keys = list(["access-keys"], "access_keys", { ...asked, MaxItems: mostSorted }), first = [];
  for (let next; first.length < mostSorted && !(next = await keys.next()).done;) first.push(next.value);
  if (first.length < mostSorted) first.sort(byOwner);
  for (const part of [first, keys]) for await (const k of part) if (k.kind !== "link") yield k;
}

// describeEnabling names the keys that do not work although they are enabled.
function describeEnabling(keys) {
  const expired = keys.filter((k) => isExpired(k.expires)).map((k) => k.access_key_id);
  return expired.length ? `Expired keys still do not work: ${listed(expired, 5)}.` : "Keys of a disabled user still do not work.";
}

export const keys = () => [
  title("Users and apps", might("iam:UpdateUser") && button("Quarantine a leaked key", () => quarantineByID(renew))),
  note("Rotate old keys and disable unused keys. Links expire automatically and are listed under their buckets."),
  finder({
    label: "Search by key or owner", titles: ["Access key", "Owner", "Status", "Created", "Last used", "Expires", " "],
    headers: ["Access key", "Owner", "Status", "Created", "Last used", "Ends", " "], records: owned, stored: true,
    name: (k) => k.access_key_id, file: "access-keys", empty: "No access keys yet.", fixed: (k) => k.kind === "root",
    kinds,
    cells: (k) => [
      code(k.access_key_id), k.kind === "root" ? "Root user" : [link(k.user, "users", k.user, "keys"), k.kind !== "user" && [" ", badge(k.kind)]], keyState(k),
      since(k.created), lastUse(k.last_used), keyExpiry(k), k.kind === "user" && might("iam:CreateAccessKey") && might("iam:UpdateAccessKey") && button("Rotate", () => replace(k)),
    ],
    actions: [
      { verb: "Set expiration", needs: "iam:UpdateAccessKey", fields: [{ ...expiry, hint: "Last day on which the keys work. The maximum key age in Settings still applies.", required: true }], run: (k, { expires }) => change({ expires: instant(expires) })(k) },
      { verb: "Remove expiration", needs: "iam:UpdateAccessKey", text: "The keys no longer expire on a date. The maximum key age in Settings still applies.", run: change({ expires: null }) },
      { verb: "Enable", needs: "iam:UpdateAccessKey", describe: describeEnabling, run: change({ status: "Active" }) },
      { verb: "Disable", needs: "iam:UpdateAccessKey", text: "The keys and their sessions stop working immediately. You can enable them again.", danger: true, last: isSignInKey, run: change({ status: "Inactive" }) },
      { verb: "Delete", needs: "iam:DeleteAccessKey", text: "The keys stop working immediately. " + undoHint(), danger: true, final: true, last: isSignInKey, run: remove },
    ],
  }),
];
