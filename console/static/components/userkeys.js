// The access keys of one user.

import { isCaller, might, v1, who } from "../api.js";
import { dialog, reveal, risky, toggle } from "../form.js";
import { face } from "../icons.js";
import { table } from "../table.js";
import { button, code, element, lastUse, menu, named, note, renew, section, since, when } from "../view.js";
import { inSteps } from "./allornone.js";
import { dayOf, expiry, instant, untilWhen } from "./expiration.js";
import { issueKey } from "./outcome.js";
import { liftQuarantine, quarantine } from "./quarantine.js";
import { continueWith, ownExpiration } from "./secretkey.js";
import { explainKey, keyState } from "./suspension.js";
import { undoHint } from "./undohint.js";
import { newSecret } from "./users.js";

/**
 * Creates an access key for a user.
 * @param {string} name
 * @param {object} body
 * @param {Record<string, any>} [old] the key that the new key replaces
 */
export function issueUserKey(name, body, old) {
  const keys = ["users", name, "access-keys"];
  return issueKey(`user ${name}`, {
    list: might("iam:ListAccessKeys") && (async () => (await v1("GET", keys)).access_keys),
    create: () => (old ? createSuccessor(old, body) : v1("POST", keys, { body })),
    disable: (id) => v1("PATCH", [...keys, id], { body: { status: "Inactive" } }),
    isRotation: !!old,
  });
}

/**
 * Reports whether the caller has signed in with a key.
 * @param {Record<string, any>} k
 */
export const isSignInKey = (k) =>
  k.kind === "user" && isCaller(k.user) && k.access_key_id.toLowerCase() === who.name.toLowerCase();

/**
 * createKey makes an access key for a user and shows its secret once.
 * @param {string} name
 * @param {() => void} again
 */
async function createKey(name, again) {
  const key = await dialog({
    title: `Create an access key for ${name}`,
    text: "The key works until it expires, or is disabled or deleted.",
    verb: "Create",
    again,
    fields: [expiry],
    run: ({ expires }) => issueUserKey(name, expires ? { expires: instant(expires) } : {}),
  });
  if (key) await reveal("New access key", key);
}

/** @param {string} name */
export const userKeys = (name) => section("Access keys", async (again) => {
  const { access_keys } = await v1("GET", ["users", name, "access-keys"]);
  if (!access_keys.length) return note("No access keys. The user needs one to sign requests.");
  return table(["Access key", "Status", "Created", "Last used", "Expires", " "], access_keys, (key) => {
    const id = key.access_key_id;
    const known = { ...key, kind: "user", user: name }, update = (body) => change(body)(known);
    const what = isSignInKey(known) ? `your own access key ${id}, with which you signed in` : `the access key ${id}`;
    // which may come from the settings, and is not saved as its own then
    const shown = key.expires ? dayOf(key.expires) : "";
    return [
      named(face("", "key"), code(id), itsName(known) && "Also used for console sign-in"),
      keyState(key),
      since(key.created),
      lastUse(key.last_used),
      when(key.expires) || "Never",
      element("div", { class: "buttons" },
        might("iam:CreateAccessKey") && button("Rotate", () => replace(known)),
        menu("More",
          might("iam:UpdateAccessKey") && button("Set expiration", () => dialog({
            title: `Expiration of ${what}`,
            fields: [{ ...expiry, value: shown }],
            verb: "Save",
            again,
            done: "Saved.",
            run: async ({ expires }) => {
              if (expires === shown) throw new Error("Nothing has changed. Choose another date, or cancel.");
              return update({ expires: instant(expires) });
            },
          })),
          might("iam:UpdateAccessKey") && (key.quarantined
            ? liftQuarantine(id, update, again)
            : toggle(what, key.status, (status) => update({ status }), again)),
          might("iam:UpdateUser") && button("Quarantine", () => quarantine(id, again), "danger"),
          might("iam:DeleteAccessKey") && risky(
            "Delete",
            what,
            "The key and its sessions stop working immediately. " + undoHint(),
            () => v1("DELETE", ["access-keys", id], { parameters: { UserName: name } }),
            again,
          ))),
    ];
  });
}, (again) => might("iam:CreateAccessKey") && button("Create an access key", () => createKey(name, again)));

export const oldest = 90; // days, after which a key is to be replaced or, unused, to be deleted

/** @param {Record<string, any>} k */
export const path = (k) =>
  (k.kind === "user" ? ["users", k.user, "access-keys", k.access_key_id] : ["service-accounts", k.access_key_id]);

/** @param {Record<string, any>} body */
export const change = (body) => async (k) => explainKey(await v1("PATCH", path(k), { body }));

/**
 * itsName tells the key that is a user's name, with which people sign in to the console.
 * @param {Record<string, any>} k
 */
const itsName = (k) => k.kind === "user" && (k.password || k.access_key_id.toLowerCase() === k.user.toLowerCase());

/**
 * replace has a user or service account go on with another key. What people sign in with gets a new secret key, since
 * it is their name, unless programs need the old one for a while.
 * @param {Record<string, any>} k
 */
export async function replace(k) {
  if (!itsName(k)) return rotate(k);
  return newSecret({ name: k.user, secret_key: true }, renew, () => rotate(k));
}

/**
 * Creates the successor of a key. At the limit, it offers to delete a key that is disabled or has an expiration.
 * @param {Record<string, any>} k
 * @param {object} body
 */
async function createSuccessor(k, body) {
  const keys = ["users", k.user, "access-keys"];
  try {
    return await v1("POST", keys, { body });
  } catch (error) {
    if (error.code !== "LimitExceeded" || !might("iam:DeleteAccessKey") || !might("iam:ListAccessKeys")) throw error;
    const others = (await v1("GET", keys)).access_keys.filter((one) =>
      one.access_key_id !== k.access_key_id && !one.quarantined && !itsName({ ...one, kind: "user", user: k.user }));
    const spare = others.find((one) => !works(one)) || others.find(ownExpiration);
    const isConfirmed = spare && await dialog({
      title: `Delete the access key ${spare.access_key_id}?`, verb: "Delete and rotate", danger: true,
      text: `${k.user} has the maximum number of keys. ` + (works(spare)
        ? `This key would work${untilWhen(spare.expires)} Programs that still use it stop working immediately.`
        : "This key no longer works."),
      run: () => {},
    });
    if (!isConfirmed) throw error;
    const id = spare.access_key_id;
    return inSteps([
      [`delete the key ${id}`, () => v1("DELETE", ["access-keys", id], { parameters: { UserName: k.user } })],
      ["create a new key", () => v1("POST", keys, { body })],
    ]);
  }
}

/** @param {Record<string, any>} k */
const works = (k) => k.status === "Active" && !(Date.parse(k.expires) < Date.now());

/**
 * rotate makes a new key for a user, and then gives the old one a last day: whatever goes wrong, one of them works. An
 * old one that ends earlier is not prolonged.
 * @param {Record<string, any>} k
 */
async function rotate(k) {
  const isExpired = Date.parse(k.expires) < Date.now(), over = !works(k);
  const own = ownExpiration(k);
  const latest = k.expires ? dayOf(k.expires) : expiry.max;
  const week = dayOf(Date.now() + 7 * 864e5);
  const made = await dialog({
    title: `Rotate the access key ${k.access_key_id}`, verb: "Create a new key", again: renew,
    text: `${k.user} gets a new access key. `
      + (over
        ? isExpired ? "The old key has expired and stays expired." : "The old key does not work, and stays disabled."
        : "The old key keeps working for a grace period, so that you can update the application. "
          + "If the old key may have leaked, quarantine it.")
      + (itsName(k) && !over ? ` Console sign-in as ${k.access_key_id} also ends with the old key.` : ""),
    fields: [
      ...(over
        ? []
        : [
          {
            name: "days",
            label: "Grace period of the old key",
            tiles: [["7", "1 week"], ["1", "1 day"], ["0", "None (disable now)"], ["day", "Until…"]],
          },
          {
            ...expiry, label: "Last day of the old key", hint: "", value: week < latest ? week : latest, max: latest,
            required: true, only: ["days", "day"],
          },
        ]),
      // a rotation must not make temporary access permanent
      {
        ...expiry, name: "until", label: "Expiration of the new key",
        ...own && {
          required: true, value: isExpired ? "" : dayOf(own), hint: "Required, because the old key has one.",
        },
      },
    ],
    run: async ({ days, expires: typed, until }) => {
      const made = await issueUserKey(k.user, until ? { expires: instant(until, own) } : {}, k);
      if (over) return made;
      if (days === "0" && isSignInKey(k)) await continueWith(made.access_key_id, made.secret_access_key);
      const last = days === "day" ? typed : dayOf(Date.now() + days * 864e5);
      return change(
        days === "0" ? { status: "Inactive" } : { expires: instant(last < latest ? last : latest, k.expires) },
      )(k).then(() => made, ({ message, isUnknown }) => ({
        ...made,
        warning: `The old key ${k.access_key_id} `
          + `${isUnknown ? "may still work as before" : "still works, and its expiration is unchanged"}: ${message}`,
      }));
    },
  });
  if (made) await reveal("New access key", made);
}
