// What is done to users, one or many.

import { all, each, isCaller, might, query, v1, who } from "../api.js";
import { asSeen, dialog, reveal, wrong } from "../form.js";
import { credentials } from "../sign.js";
import { button, listed } from "../view.js";
import { allOrNone } from "./allornone.js";
import { expiry, instant, untilWhen } from "./expiration.js";
import { ifLost } from "./outcome.js";
import { attach, policiesField } from "./permissions.js";
import { groupsField } from "./pickers.js";
import {
  changed, currentSecret, findPasswordKey, generated, ownExpiration, replaced, secretKey, staySignedIn,
} from "./secretkey.js";
import { undoHint } from "./undohint.js";

/** @param {{uid?: number | string, gid?: number | string}} record */
export const idsOf = ({ uid, gid }) => {
  if (!uid !== !gid) throw wrong(uid ? "gid" : "uid", "Enter both the POSIX user ID and the group ID, or neither.");
  return uid ? { uid: Number(uid), gid: Number(gid) } : null;
};

const maxID = 2 ** 32 - 1;

/** @param {{uid?: number | string, gid?: number | string}} record */
export const idFields = ({ uid, gid } = {}) => [
  {
    name: "uid",
    label: "POSIX user ID",
    type: "number",
    min: 0,
    max: maxID,
    value: uid,
    hint: "Optional. Only a shared file system uses these IDs, as the owner of the user's files.",
  },
  { name: "gid", label: "POSIX group ID", type: "number", min: 0, max: maxID, value: gid },
];

/**
 * @param {string} UserName
 * @param {string[]} groups
 * @param {string} [Expires]
 */
export const join = (UserName, groups, Expires) => allOrNone(groups, {
  list: async () => (await all(each("ListGroupsForUser", "Groups", { UserName }))).map((g) => g.GroupName),
  add: (GroupName) => query("AddUserToGroup", { GroupName, UserName, Expires }),
  remove: (GroupName) => query("RemoveUserFromGroup", { GroupName, UserName }),
});

/** @param {string} name */
const path = (name) => ["users", name];

/** @param {string} name */
const remove = (name) => v1("DELETE", path(name), { parameters: { cascade: true } });

/**
 * removeOne deletes a user. It asks again if the deletion would let a disabled SSO or LDAP user sign in.
 * @param {string} name
 */
export const removeOne = (name) => remove(name).catch(async (error) => {
  if (error.reason !== "UserDisabled") throw error;
  const answer = await dialog({
    title: `Allow ${name} to sign in again?`, verb: "Delete and allow sign-in", danger: true,
    text: "Only this disabled user prevents the sign-in. "
      + "Delete the user only after you have removed the person at the directory or identity provider.",
    run: () => v1("DELETE", path(name), { parameters: { cascade: true, allow_sign_in: true } }),
  });
  if (!answer) throw new Error(`${name} was not deleted, and stays disabled.`);
  return answer;
});

export const everythingGoes = () =>
  `All access keys, service accounts, links, sessions and inline policies are also deleted. ${undoHint()}`;

/** @param {string} status */
export const setStatus = (status) => ({ name }) => v1("PATCH", path(name), { body: { status } });

// People of identity providers have the permissions of a role, and take no others.
const others = {
  spares: (u) => u.role,
  reason: "SSO users get their permissions from a role",
};

export const afterEnabling = "Keys that are disabled or have expired still do not work.";

export const bulk = () => [
  {
    verb: "Add to groups", needs: "iam:AddUserToGroup", ...others, fields: [{ ...groupsField, required: true }],
    run: (u, { groups }) => join(u.name, groups),
  },
  {
    verb: "Attach policies",
    needs: "iam:AttachUserPolicy",
    ...others,
    fields: [{ ...policiesField, required: true }],
    run: (u, { policies }) => attach("User", u.name, policies),
  },
  { verb: "Enable", needs: "iam:UpdateUser", text: afterEnabling, run: setStatus("Active") },
  {
    verb: "Disable",
    needs: "iam:UpdateUser",
    text: "The users lose all access immediately. You can enable them again.",
    danger: true,
    last: (u) => isCaller(u.name),
    run: setStatus("Inactive"),
  },
  {
    verb: "Delete", needs: "iam:DeleteUser", text: everythingGoes(), danger: true, final: true,
    last: (u) => isCaller(u.name), run: (u) => remove(u.name),
  },
];

/** @param {string} name */
export const notItsName = (name) => `The name ${name} is already in use as an access key. This user signs in with `
  + "the access key below instead of the name.";

/**
 * more is what is done to a user now and then.
 * @param {Record<string, any>} u
 * @param {() => void} again
 */
export const more = (u, again) => [
  might("iam:CreateAccessKey")
    && button(u.secret_key ? "Rotate the secret key" : "Set a secret key", () => newSecret(u, again)),
  might("iam:UpdateUser") && button("Set POSIX IDs", () => dialog({
    title: `POSIX IDs of ${u.name}`, fields: idFields(u.posix), verb: "Save", again, done: "Saved.",
    run: async (given) => v1("PATCH", path(u.name), {
      seen: await asSeen(u.posix, () => v1("GET", path(u.name)), (now) => now.posix),
      body: { posix: idsOf(given) },
    }),
  })),
];

/**
 * Returns what stops the key of a user's secret key. A new secret key does not change that.
 * @param {string} name
 */
async function findObstacles(name) {
  const user = might("iam:GetUser") ? await v1("GET", path(name)).catch(() => ({})) : {};
  const key = await findPasswordKey(name, user.access_key_id ?? (isCaller(name) && who.secret_key_id));
  return {
    isUserDisabled: user.status === "Inactive",
    isDisabled: key.status === "Inactive" && !key.quarantined,
    expiration: ownExpiration(key),
  };
}

/**
 * newSecret sets what a user signs in with. Gently replaces the old one by an access key instead, and lets it work for
 * a while.
 * @param {{name?: string, secret_key?: boolean}} record
 * @param {() => void} again
 * @param {() => void} [gently]
 */
export async function newSecret({ name, secret_key: old }, again, gently) {
  const instead = gently && button(
    "Keep the old key for a grace period",
    () => { instead.closest("dialog").close(); return gently(); },
    "inline",
  );
  const { isUserDisabled, isDisabled, expiration } = await findObstacles(name);
  const isExpired = Date.parse(expiration) < Date.now(), mayRepair = might("iam:UpdateAccessKey");
  const isOwn = old && isCaller(name) && who.kind === "user";
  const fresh = generated(); // the same at each attempt, because the response to one may be lost
  const put = async (secret, oldPassword) => {
    if (isOwn) await v1("GET", ["caller"], { by: await credentials(who.name, oldPassword) });
    return v1("PUT", [...path(name), "secret-key"], { body: { secret_key: secret } });
  };
  let isUnknown = false;
  const recover = async (secret, error) => {
    isUnknown ||= error.isUnknown;
    if (!isOwn || !isUnknown) return ifLost(`${name} may now have a secret key that no one has seen.`)(error);
    await changed(secret, error, "Rotate");
    return { access_key_id: who.secret_key_id };
  };
  const sentence = ({ repair }) => {
    const reasons = [
      isUserDisabled && "the user is disabled",
      isDisabled && !repair.status && "the key is disabled",
      isExpired && !repair.expires && "the key has expired",
    ].filter(Boolean);
    const end = repair.expires === undefined ? expiration : repair.expires;
    return reasons.length
      ? `${name} will not be able to sign in, because ${listed(reasons)}.`
      : `${name} will be able to sign in${end ? untilWhen(end) : "."}`;
  };
  const made = await dialog({
    title: `${old ? "Rotate" : "Set"} the secret key of ${name}`,
    text: old && replaced(instead),
    fields: [
      isOwn && { ...currentSecret, hint: `The secret key of ${who.name}, with which you signed in.` },
      secretKey,
      isDisabled && mayRepair && { name: "enable", boxes: [["yes", "Enable the key"]] },
      isExpired && mayRepair && { ...expiry, label: "New expiration", hint: "The key works again until this day." },
      expiration && !isExpired && mayRepair && { name: "forever", boxes: [["yes", "Remove the expiration"]] },
    ].filter(Boolean),
    request: ({ enable = [], forever = [], expires, ...secrets }) => ({
      ...secrets,
      repair: {
        ...enable.length > 0 && { status: "Active" },
        ...(expires || forever.length > 0) && { expires: instant(expires) },
      },
    }),
    sentence: isUserDisabled || isDisabled || expiration ? sentence : undefined,
    verb: old ? "Rotate" : "Save",
    again,
    done: "Saved.",
    run: async (given) => {
      const secret = given.secretKey || fresh;
      const { access_key_id } = await put(secret, given.oldPassword).catch((error) => recover(secret, error));
      await staySignedIn(access_key_id, secret);
      // The new secret key is shown also if the rest fails.
      const about = Object.keys(given.repair).length > 0
        && await v1("PATCH", [...path(name), "access-keys", access_key_id], { body: given.repair }).then(
          () => "",
          (error) => `The status and the expiration of the key ${error.isUnknown ? "are unknown" : "are unchanged"}: `
            + error.message);
      return { access_key_id, secret_access_key: !given.secretKey && secret, about, told: about };
    },
  });
  if (made?.secret_access_key) await reveal(`The secret key of ${name}`, made);
}
