// People and applications: what each may reach, the keys they use, and how they sign in.

import { all, each, isCaller, list, may, might, query, v1 } from "../api.js";
import { finder } from "../finder.js";
import { dialog, risky } from "../form.js";
import { face } from "../icons.js";
import { badge, button, code, element, empty, facts, go, head, lastUse, link, listed, many, menu, named, note, problem, renew, section, state, tabs, tell, title, when } from "../view.js";
import { accessLog, maySearchLog } from "../components/accesslog.js";
import { buckets } from "../components/bucketaccess.js";
import { mayRead } from "../components/changelog.js";
import { changeLog } from "../components/changes.js";
import { refusals } from "../components/denied.js";
import { ending, expiresOf, isExpired, markAdded, showExpiry } from "../components/expiration.js";
import { give, mayAdd } from "../components/give.js";
import { ownAccessWarning } from "../components/ownaccess.js";
import { asPolicies, hidden, permissions } from "../components/permissions.js";
import { groupsField } from "../components/pickers.js";
import { quarantine } from "../components/quarantine.js";
import { replayOf } from "../components/replay.js";
import { findPasswordKey } from "../components/secretkey.js";
import { accountsOf } from "../components/serviceaccounts.js";
import { sessions } from "../components/sessions.js";
import { suggestButton } from "../components/suggestion.js";
import { userKeys } from "../components/userkeys.js";
import { afterEnabling, bulk, everythingGoes, join, more, notItsName, removeOne, setStatus } from "../components/users.js";
import { keyState, suspensionNotice } from "../components/suspension.js";

const kinds = { all: ["All"], "no-permissions": ["Without policies"], inactive: ["Disabled"] };

const mostBuckets = 10; // that are counted for each user

// reachOf says what somebody can open, in a few words.
const reachOf = (u) => {
  if (u.status === "Inactive") return badge(u.suspension ? "Suspended" : "Disabled", "bad");
  if (u.disabled_as) return badge(`Disabled as ${u.disabled_as}`, "bad");
  const names = (u.buckets || []).map((name) => (name === "*" ? "All buckets" : name));
  if (!names.length) return u.policies === 0 ? badge("No access yet", "warn") : u.policies > 0 && may("iam:SimulatePrincipalPolicy") ? "No bucket" : "";
  if (names.includes("All buckets")) return "All buckets";
  return names.length > mostBuckets ? `${names.slice(0, 3).join(", ")} and more` : listed(names, 3);
};

const columns = {
  Name: (u) => u.name, "Can open": (u) => element("span", {}, reachOf(u)).textContent, "Last used": (u) => u.last_used || u.oldest_key && "Not recorded",
  Groups: (u) => u.groups?.join(", "), Role: (u) => u.role,
};

const those = (kind, adding) => finder({
  titles: ["Name", "Bucket access", "Last used"], columns, stored: true, name: (u) => u.name, kinds, actions: bulk(), file: kind === "person" ? "people" : "applications",
  records: (asked) => list(["users"], "users", { kind, reach: may("iam:SimulatePrincipalPolicy") || undefined, max_buckets: mostBuckets + 1, ...asked }),
  cells: (u) => [named(face(u.name, kind === "person" ? "user" : "app"), link(u.name, "users", u.name), u.role ? `Role ${u.role}` : listed(u.groups || [], 3)), reachOf(u), u.last_used || u.oldest_key ? lastUse(u.last_used) : ""],
  empty: kind === "person" ? empty("people", "No users yet", "Each user gets a name and a secret key, and has only the access that you grant.", adding)
    : empty("app", "No applications yet", "Give each backup job, website or script its own access key, so that you can audit and revoke its access separately.", adding),
});

const page = (kind) => {
  const adding = (look) => mayAdd() && button(kind === "person" ? "Add a user" : "Add an application", () => give({ adds: kind }), look, "plus");
  return [title("Users and apps", adding("main")), those(kind, adding(""))];
};
export const people = () => page("person");
export const applications = () => page("application");

// person is the page of one, also of an application.
export function person(name, tab) {
  const read = async () => (might("iam:GetUser") ? v1("GET", ["users", name]) : { name, status: "Active" }), symbol = element("span", {}, face(name)), about = element("span", {}), tools = element("span", { class: "buttons" });
  const gives = might("iam:PutUserPolicy") && button("Grant access", () => give({ kind: "user", name }), "main", "plus");
  // describe is called again when something about the person has changed.
  const describe = async () => {
    const u = await read(), app = u.kind === "application", active = u.status === "Active";
    symbol.replaceChildren(face(name, app ? "app" : "user"));
    const groups = (u.groups || []).filter((g) => !isExpired(u.groups_until?.[g]));
    if (gives) gives.className = active ? "main" : "";
    about.replaceChildren(...[app ? "Application" : "User", groups.length && [" in ", groups.map((g, i) => [i > 0 && ", ", link(g, "groups", g)])], !active && [" ", badge(u.suspension ? "Suspended" : "Disabled", "bad")]].flat(Infinity).filter(Boolean));
    const held = tools.contains(document.activeElement); // on what is about to go
    tools.replaceChildren(...[!active && might("iam:UpdateUser") && button("Enable", () => back(name), "main"), menu("More", more(u, renew), active && !u.sign_in && suggestButton("user", name), may("iam:SimulatePrincipalPolicy") && button("Check a request", () => go("access", "one-request", "user", name)),
      (active || u.suspension) && might("iam:UpdateUser") && button(app ? "Disable application" : "Disable user", () => left(u), "danger"),
      might("iam:DeleteUser") && risky("Delete", name, [isCaller(name) && ownAccessWarning(), everythingGoes()], () => removeOne(name), () => go(app ? "applications" : "users")))].filter(Boolean));
    if (held) document.getElementById("main").focus({ preventScroll: true });
    return u;
  };
  const known = describe(), own = known.then((u) => !u.sign_in, () => true);
  const heading = head(["users", "Users and apps"], symbol, name, about, gives, tools);
  return [heading, notice(name, known, describe), tabs(["users", name], {
    Access: () => [may("iam:SimulatePrincipalPolicy") && buckets("Bucket access", "user", name), memberships(name, own), may("doorward:ListRefusedRequests") && refusals({ user: name }, "Recent denied requests"), policies(name, own)],
    ...(might("iam:ListAccessKeys") && { Keys: () => [userKeys(name), may("doorward:ListServiceAccounts") && accountsOf(name)] }),
    "Sign-in": () => [signIn(name, read), may("doorward:ListSessions") && sessions({ user: name })],
    ...(maySearchLog() && { Requests: () => accessLog({ user: name }) }),
    ...(mayRead.some(may) && { Changes: () => changeLog({ user: name }) }),
  }, { permissions: "access", sessions: "sign-in" }[tab] || tab)];
}

// notice says above all parts that somebody is deactivated, or that there is nobody of the name. It keeps the heading up to date.
function notice(name, known, describe) {
  const made = element("section", { class: "notice" });
  const say = (u) => made.replaceChildren(...(u.status === "Active" ? [u.disabled_as && disabledAs(u)].filter(Boolean) : u.suspension ? [suspensionNotice(name, u.suspension)] : [element("p", { class: "warning" }, `${name} is disabled. All requests are denied, including requests with access keys, service accounts and links. Nothing is deleted.`)]));
  const fail = (error) => made.replaceChildren(problem(error));
  known.then(say, fail);
  made.again = () => describe().then(say, fail);
  return made;
}

const disabledAs = ({ name, disabled_as: other }) => element("p", { class: "warning" },
  `All requests of ${name} are denied, because `, link(other, "users", other), " is the same person and is disabled.");

// enable enables a user, and reports if the user still has no access key that works.
async function enable(name) {
  const { told } = await setStatus("Active")({ name });
  const { access_keys: keys = [] } = might("iam:ListAccessKeys") ? await v1("GET", ["users", name, "access-keys"]).catch(() => ({})) : {};
  const isStopped = keys.length > 0 && keys.every((key) => key.state !== "active");
  return { told: [`${name} is enabled.`, isStopped && "None of the user's access keys works: see Keys.", told].filter(Boolean).join(" ") };
}

const back = (name) => dialog({ title: `Enable ${name}?`, text: afterEnabling, verb: "Enable", run: () => enable(name), again: renew });

// left ends all access of somebody, and says before what that is.
async function left({ name, kind }) {
  const keys = may("doorward:ListAccessKeys") ? (await all(list(["access-keys"], "access_keys", { search: name }))).filter((k) => k.user === name && k.status === "Active" && !isExpired(k.expires)) : [];
  const open = may("doorward:ListSessions") ? await all(list(["sessions"], "sessions", { user: name })) : [], count = (of, noun) => { const n = keys.filter((k) => k.kind === of).length; return n > 0 && many(n, noun); };
  const stops = [kind === "person" && "console sign-in", count("user", "access key"), count("service account", "service account"), count("link", "shared link"), open.length > 0 && many(open.length, "session"),
    !may("doorward:ListAccessKeys") && "all access keys, service accounts and shared links", !may("doorward:ListSessions") && "all sessions"].filter(Boolean);
  return dialog({
    title: `Disable ${name}?`, verb: "Disable", danger: true, again: renew, text: [isCaller(name) && ownAccessWarning(), element("p", {}, "The following stop working immediately, also in programs:"), element("ul", {}, (stops.length ? stops : ["all requests signed with this user's credentials"]).map((one) => element("li", {}, one))),
      "No credentials or files are deleted. You can enable the user again, or delete the user later."],
    done: `${name} is disabled.`, run: () => setStatus("Inactive")({ name }),
    undo: async () => { tell((await enable(name)).told); renew(); },
  });
}

// groupsOf returns a user's memberships, or undefined if the caller is not allowed to read them.
async function groupsOf(name) {
  if (might("iam:ListGroupsForUser")) return all(each("ListGroupsForUser", "Groups", { UserName: name }));
  if (!might("iam:GetUser")) return undefined;
  const { groups = [], groups_until: until = {} } = await v1("GET", ["users", name]);
  return groups.map((GroupName) => ({ GroupName, Expires: until[GroupName] }));
}

const memberships = (name, own) => section("Groups", async (again) => {
  if (!await own) return undefined;
  const groups = await groupsOf(name);
  if (!groups) return hidden();
  if (!groups.length) return note("No groups. Members inherit the permissions of their groups.");
  const out = ({ GroupName, Expires }) => dialog({
    title: `Remove ${name} from ${GroupName}?`, verb: "Remove", danger: true, again,
    text: [
      "Permissions that only this group grants are revoked immediately.",
      replayOf([{ action: "RemoveUserFromGroup", parameters: { GroupName, UserName: name } }]),
    ],
    done: `${name} is no longer in ${GroupName}.`, run: () => query("RemoveUserFromGroup", { GroupName, UserName: name }),
    undo: async () => { await query("AddUserToGroup", { GroupName, UserName: name, Expires }); tell(`${name} is in ${GroupName} again.`); again(); },
  });
  return element("ul", { class: "lines-with" }, groups.map((group) => element("li", {}, face(group.GroupName, "group"), element("div", {}, link(group.GroupName, "groups", group.GroupName), group.Expires && [" until ", showExpiry(group.Expires)]),
    might("iam:RemoveUserFromGroup") && button("Remove", () => out(group)))));
}, () => might("iam:AddUserToGroup") && button("Add to groups", async () => {
  if (!await own) return tell(`${name} signs in with an identity provider, and has the permissions of a role and of mapped groups.`);
  const current = might("iam:ListGroupsForUser") && each("ListGroupsForUser", "Groups", { UserName: name });
  return dialog({
    title: `Add ${name} to groups`, verb: "Add", again: renew, done: "Added.",
    fields: [markAdded({ ...groupsField, required: true }, current, "GroupName"), ...ending()],
    run: (values) => join(name, values.groups, expiresOf(values)),
  });
}));
const policies = (name, own) => (might("iam:ListAttachedUserPolicies") || might("iam:PutUserPolicy")) && asPolicies(() => permissions("User", name, own));

const signIn = (name, read) => section("Sign-in", async () => {
  if (!might("iam:GetUser")) return hidden();
  const u = await read(), { sign_in: by } = u, role = by?.role.split("/").pop(), key = await findPasswordKey(name, u.access_key_id);
  const isLDAP = u.path === "/ldap/" && !u.access_key_id;
  const remedy = (by || isLDAP) && might("iam:UpdateUser") && element("div", { class: "buttons" },
    button("Quarantine sign-ins", () => quarantine(name, renew, { sign_ins: true }), "danger"));
  return [facts({
    "Sign-in method": by ? [element("bdi", {}, by.provider), " as ", element("bdi", {}, by.subject)] : u.access_key_id ? ["The name ", code(u.access_key_id), " and a secret key", u.access_key_id !== u.name && note(notItsName(u.name).replace("below", "above"))] : isLDAP ? "LDAP password" : "Access keys only",
    "Secret key": key.status && [keyState(key), key.expires && [" Expiration: ", when(key.expires)]],
    Role: by && link(role, "roles", role), "Last sign-in": by && when(by.last), Status: state(u.suspension ? "Suspended" : u.disabled_as ? "Inactive" : u.status), Created: when(u.created),
    "Disabled as": u.disabled_as && link(u.disabled_as, "users", u.disabled_as),
    "POSIX IDs": u.posix && [`${u.posix.uid}:${u.posix.gid}`, u.posix_note && note(u.posix_note)], ARN: code(u.arn),
    "Permissions boundary": u.permissions_boundary && link(u.permissions_boundary.split("/").pop(), "policies", u.permissions_boundary),
    Tags: u.tags?.map(({ key, value }, i) => [i ? ", " : "", element("bdi", {}, key), "=", element("bdi", {}, value)]),
  }), remedy];
});
