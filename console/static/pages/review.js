// Who was given what, by whom and until when, so that somebody can look through it now and then.

import { list, now, query, who } from "../api.js";
import { finder } from "../finder.js";
import { face } from "../icons.js";
import { lastUse, link, named, note, since, title, when } from "../view.js";
import { what } from "../components/grantlabel.js";

const pages = { user: "users", group: "groups", role: "roles" }, Kinds = { user: "User", group: "Group", role: "Role" };

const change = (r) => {
  const whose = { [Kinds[r.kind] + "Name"]: r.name };
  if (r.has === "group") return { action: "RemoveUserFromGroup", parameters: { GroupName: r.what, UserName: r.name } };
  if (r.arn) return { action: `Detach${Kinds[r.kind]}Policy`, parameters: { ...whose, PolicyArn: r.arn } };
  return { action: `Delete${Kinds[r.kind]}Policy`, parameters: { ...whose, PolicyName: r.what } };
};

const end = (r) => {
  const { action, parameters } = change(r);
  return query(action, parameters);
};

const kinds = { all: ["All"], ending: ["With expiration", (r) => r.expires], idle: ["Not used", (r) => !r.last_used] };

const isRecent = ({ since: granted }) => now() - Date.parse(granted) < 90 * 864e5;

const describeUse = (r) => (r.used_elsewhere ? (isRecent(r) ? "Not since it was granted" : "Not in 90 days") : [lastUse(r.last_used), r.bucket_unknown && note("Used, bucket unknown")]);

const describeGrant = (r) => [what(r), r.inherited_denies && note(`Limited by a Deny in ${r.inherited_denies}`)];

const describeExpiry = ({ expires }) =>
  (expires ? [when(expires), Date.parse(expires) <= now().getTime() && note("Expired")] : "Never");

// ownGroups are the caller's groups among the rows that were read.
const ownGroups = new Set();

async function* records() {
  ownGroups.clear();
  for await (const r of list(["access-review"], "access")) {
    if (r.has === "group" && r.name === who.user) ownGroups.add(r.what);
    yield r;
  }
}

const isOwn = ({ kind, name }) => ({ user: name === who.user, group: ownGroups.has(name), role: who.arn.includes(`:assumed-role/${name}/`) })[kind];

export const review = () => [title("Access"), note("All permissions of users, applications and groups. Select the permissions that are no longer needed, and revoke them. A permission that an undo has restored counts as granted at that time."), finder({
  titles: ["Principal", "Permission", "Granted", "Last used", "Expires"], headers: ["Who", "Has", "Since", "Last used", "Ends"], name: (r) => `${r.name}: ${r.what}`, kinds, file: "access-review", empty: "No permissions granted yet.",
  records,
  cells: (r) => [named(face(r.name, r.kind), link(r.name, pages[r.kind] || "users", r.name)), describeGrant(r), r.since ? since(r.since) : r.via ? `By the ${r.via}` : "", describeUse(r), describeExpiry(r)],
  actions: [{ verb: "Revoke", needs: "iam:DeleteUserPolicy", danger: true, text: "The selected permissions are revoked immediately. Access from other sources is not affected.", change, last: isOwn, run: end }],
})];
