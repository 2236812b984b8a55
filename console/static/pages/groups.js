// Groups: the same policies for many users.

import { all, each, list, may, might, query, v1 } from "../api.js";
import { finder } from "../finder.js";
import { dialog } from "../form.js";
import { face } from "../icons.js";
import { button, go, head, link, listed, many, menu, named, note, renew, section, since, tabs, title } from "../view.js";
import { allOrNone } from "../components/allornone.js";
import { buckets } from "../components/bucketaccess.js";
import { changesTab } from "../components/changes.js";
import { createWithPolicies } from "../components/creation.js";
import { confirmDeletion } from "../components/deletion.js";
import { ending, expiresOf, markAdded, showExpiry } from "../components/expiration.js";
import { give } from "../components/give.js";
import { groupHomeFolders } from "../components/homefolders.js";
import { asPolicies, attach, permissions, policiesField } from "../components/permissions.js";
import { replayOf } from "../components/replay.js";
import { revoking } from "../components/revocation.js";
import { groupMappings } from "../components/ssomappings.js";
import { undoHint } from "../components/undohint.js";

// usersField chooses users who can be in groups. Whoever may not list them names them.
const usersField = () => (may("iam:ListUsers") ? {
  name: "users", label: "Users", required: true,
  choices: async (search, most) => (await all(list(["users"], "users", { search, MaxItems: most }), most)).filter((u) => !u.role).map((u) => [u.name]),
} : { name: "users", label: "Users", required: true, hint: "Separate names with spaces." });

const remove = (name) => v1("DELETE", ["groups", name], { parameters: { cascade: true } });
const removal = (GroupName) => ({ action: "DELETE /v1/groups/{name}", parameters: { GroupName, cascade: "true" } });
const loss = () => "The members immediately lose the permissions that only this group grants. " + undoHint();

export const groups = () => [
  title("Users and apps", might("iam:CreateGroup") && button("Create a group", create, "main", "plus")),
  finder({
    titles: ["Name", "Members", "Created"], records: (asked) => list(["groups"], "groups", asked), stored: true, name: (g) => g.name, file: "groups",
    columns: { Name: (g) => g.name, Members: async (g) => (await allMembersOf(g)).join(", "), Created: (g) => g.created },
    cells: (g) => [named(face(g.name, "group"), link(g.name, "groups", g.name)), may("iam:GetGroup") && membersOf(g), since(g.created)],
    actions: [{ verb: "Delete", needs: "iam:DeleteGroup", text: loss(), danger: true, final: true, change: (g) => removal(g.name), run: (g) => remove(g.name) }],
    empty: "No groups yet. Create one to give the same policies to many users.",
  }),
];

const membersShown = 5; // at most, in the store's list of groups
const membersOf = ({ members = [] }) => (members.length < membersShown ? listed(members) || "None" : `${members.slice(0, 4).join(", ")} and more`);
const readMembers = (GroupName) => each("GetGroup", "Users", { GroupName });
const readNames = async (GroupName) => (await all(readMembers(GroupName))).map((u) => u.UserName);
const allMembersOf = ({ name, members = [] }) => (members.length < membersShown ? members : readNames(name));

const create = () => dialog({
  title: "Create a group", verb: "Create", done: "The group is created.", again: (made) => go("groups", made.Group.GroupName),
  fields: [{ name: "groupName", label: "Name", required: true }, policiesField],
  run: ({ groupName: GroupName, policies }) => createWithPolicies("Group", { GroupName }, policies, remove),
});

const rename = (GroupName) => dialog({
  title: `Rename ${GroupName}`, fields: [{ name: "newGroupName", label: "New name", value: GroupName, required: true }], verb: "Rename", done: "Renamed.",
  run: async ({ newGroupName }) => { await query("UpdateGroup", { GroupName, NewGroupName: newGroupName }); go("groups", newGroupName); },
});

const reach = "These permissions apply to the members' access keys and service accounts. They apply to SSO "
  + "sessions only through an SSO mapping. A Deny also applies to the SSO users of provisioned members, except in a separate role.";

export const group = (GroupName, tab) => [
  head(["groups", "Groups"], face(GroupName, "group"), GroupName, "Members inherit the permissions of the group", might("iam:PutGroupPolicy") && button("Grant access", () => give({ kind: "group", name: GroupName }), "main", "plus"),
    menu("More", groupHomeFolders(GroupName, renew), might("iam:UpdateGroup") && button("Rename", () => rename(GroupName)), might("iam:DeleteGroup") && revoking(removal(GroupName), "Delete", GroupName, loss(), () => remove(GroupName), () => go("groups")))),
  tabs(["groups", GroupName], { ...(might("iam:GetGroup") && { Members: () => membersTab(GroupName) }), Access: () => [note(reach), may("iam:SimulatePrincipalPolicy") && buckets("Bucket access", "group", GroupName), asPolicies(() => permissions("Group", GroupName))], ...changesTab("group/" + GroupName) }, { policies: "access" }[tab] || tab),
];

/**
 * membersTab offers "Remove all" only without SSO mappings, because the store does not empty a mapped group.
 * @param {string} GroupName
 */
function membersTab(GroupName) {
  const describe = (names) => ({
    title: `Remove all members of ${GroupName}?`, verb: "Remove all", typed: GroupName, again: renew,
    text: [
      `This removes ${many(names.length, "member")}, whatever the search shows. They immediately lose the permissions that only this group grants. The group and its policies stay.`,
      replayOf([{ action: "DELETE /v1/groups/{name}/members", parameters: { GroupName } }]),
    ],
    run: () => v1("DELETE", ["groups", GroupName, "members"]),
  });
  const removeAll = might("iam:RemoveUserFromGroup") && button("Remove all", () => confirmDeletion(() => readNames(GroupName), describe), "danger");
  return [groupMappings(GroupName, (isMapped) => removeAll && removeAll.toggleAttribute("hidden", isMapped)), members(GroupName, removeAll)];
}

const members = (GroupName, removeAll) => section("Members", async () => finder({
  titles: ["Name", "Expires"], records: () => readMembers(GroupName), name: (u) => u.UserName,
  cells: (u) => [named(face(u.UserName, u.Path.startsWith("/applications/") ? "app" : "user"), link(u.UserName, "users", u.UserName)), showExpiry(u.Expires) || ""],
  actions: [{
    verb: "Remove", needs: "iam:RemoveUserFromGroup", text: "They immediately lose the permissions that only this group grants.", danger: true, final: true,
    change: ({ UserName }) => ({ action: "RemoveUserFromGroup", parameters: { GroupName, UserName } }),
    run: ({ UserName }) => query("RemoveUserFromGroup", { GroupName, UserName }),
  }],
  empty: "No members yet.",
}), (again) => might("iam:AddUserToGroup") && button("Add members", () => addMembers(GroupName, again)), () => removeAll);

function addMembers(GroupName, again) {
  return dialog({
    title: `Add users to ${GroupName}`, verb: "Add", again, done: "Added.", fields: [markAdded(usersField(), readMembers(GroupName), "UserName"), ...ending()],
    run: async ({ users, ...values }) => {
      const names = Array.isArray(users) ? users : users.trim().split(/\s+/), Expires = expiresOf(values);
      const asTyped = (member) => names.find((name) => name.toLowerCase() === member.toLowerCase());
      await allOrNone(names, {
        list: async () => (await readNames(GroupName)).map(asTyped),
        add: (UserName) => query("AddUserToGroup", { GroupName, UserName, Expires }),
        remove: (UserName) => query("RemoveUserFromGroup", { GroupName, UserName }),
      });
    },
  });
}
