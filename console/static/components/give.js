// The one form in which somebody gets access to a bucket or a folder in it, from whichever page that is thought of. Who
// is not there yet is added in the same step.

import { all, list, may, might, v1 } from "../api.js";
import { dialog, wrong } from "../form.js";
import { said } from "../reach.js";
import { encode } from "../sign.js";
import { colored } from "../syntax.js";
import { element, go, renew, soon, tell } from "../view.js";
import { endOf, lasting, untilWhen } from "./expiration.js";
import { hand } from "./hand.js";
import { policiesField } from "./permissions.js";
import { exists, findBucket, findFolder, groupsField, known } from "./pickers.js";
import { generated, secretKey } from "./secretkey.js";
import { idFields, idsOf, notItsName } from "./users.js";

export const levels = [
  ["read", "Read", "Open and download"], ["read,write", "Read and upload", "Also replace files"],
  ["read,write,delete", "Read, upload, delete", "All file operations"],
  ["write", "Upload only", "No listing or download"],
];
const doing = {
  read: "read",
  "read,write": "read and upload to",
  "read,write,delete": "read, upload to and delete from",
  write: "upload to",
};

/**
 * policyOf is the policy that gives access, as the console's server writes it.
 * @param {Record<string, any>} asked
 * @returns {Promise<Record<string, any>>}
 */
export const policyOf = async (asked) => (await fetch("grant.json?" + encode(asked))).json();

/**
 * has is what somebody may do with a bucket already, if the caller may ask.
 * @param {string} kind
 * @param {string} name
 * @param {string} bucket
 */
const has = async (kind, name, bucket) => may("iam:SimulatePrincipalPolicy")
  ? (await all(list(["access"], "principals", { resource: `s3://${bucket}`, search: name }), 50))
    .find((p) => p.kind === kind && p.name === name)
  : undefined;

const looks = { user: "user", group: "group", role: "role" };

/**
 * give asks for what is not known yet: who, which bucket, and how far. Adds is "person" or "application" to add one.
 * @param {{kind?: string, name?: string, bucket?: string, folder?: string, days?: string, adds?: string}} record
 * @param {(result?: any) => void} [again]
 */
export function give({ kind = "user", name = "", bucket = "", folder = "", days = "", adds = "" } = {}, again = renew) {
  const told = element("div", { class: "tell", "aria-live": "polite" });
  const policy = element("pre", { tabindex: 0, "aria-label": "Policy" });
  const adding = element("select", { "aria-label": "Kind", onchange: () => show() },
    element("option", { value: "person" }, "a user"),
    element("option", { value: "application" }, "an application"));
  adding.value = adds || "person";
  let found = name ? { kind, value: name } : undefined, turn = 0, sure = "", already;
  const formOf = () => told.closest("form");
  const about = () => {
    const form = formOf(), value = (field, fixed) => fixed || form.elements[field]?.value.trim() || "";
    return {
      who: value("who", name),
      bucket: value("bucket", bucket),
      prefix: value("prefix"),
      access: [
        form.elements.access.value,
        ...[...form.querySelectorAll("[name=more]:checked")].map((box) => box.value),
      ].join(),
      days: value("days"),
      until: value("until"),
    };
  };
  // look finds out whether there is somebody of the name that is typed.
  const look = async (typed) => {
    if (name || adds || found?.value === typed || !may("iam:ListUsers")) return;
    found = (await known(typed)).find(({ value }) => value.toLowerCase() === typed.toLowerCase());
  };
  // show says in a sentence what will be, and what is already. The room for it is always there, so that nothing moves.
  const show = soon(async () => {
    if (!formOf()) return;
    const mine = ++turn, { who, bucket: where, prefix, access, ...end } = about();
    const [{ document = "" }] = await Promise.all([
      where ? policyOf({ bucket: where, prefix, access, expires: endOf(end) }) : { document: "" },
      who && look(who),
    ]);
    const before = who && where && found && !adds
      ? await has(found.kind, found.value, where).catch(() => undefined)
      : undefined;
    if (mine !== turn || !formOf()) return;
    already = before;
    const fresh = who && (adds || !found && may("iam:ListUsers"));
    const verb = adds ? "Add" : fresh ? `Add ${who} and grant access` : "Grant access";
    const main = access.split(",").filter((one) => one !== "versions").join();
    formOf().querySelector(":scope > .buttons > button").textContent = verb;
    policy.replaceChildren(...colored(document || "Choose a bucket first."));
    const sentence = who && where
      ? [
        element("strong", {}, who),
        ` will be able to ${doing[main]} `,
        element("strong", {}, prefix ? `${where}/${prefix}` : where),
        untilWhen(endOf(end)),
        main !== access && (main.startsWith("read,write")
          ? " This includes restoring deleted files and earlier versions."
          : " This includes downloading deleted files and earlier versions. Restoring them needs read and upload."),
        before && said(before.access) !== "nothing" && ` Current access: ${said(before.access)}.`,
      ]
      : fresh && adds
        ? [element("strong", {}, who), " will be added without access to any bucket."]
        : [adds ? "Enter a name. To grant access too, choose a bucket." : "Choose a user or group, and a bucket."];
    told.replaceChildren(
      element("p", {}, ...sentence.filter(Boolean)),
      ...(fresh && !adds
        ? [element("p", {}, "The name ", element("strong", {}, who), " does not exist yet. Add ", adding, "?")]
        : []),
    );
  });
  const oninput = show;
  const fields = [
    !name && (adds
      ? {
        name: "who",
        label: "Name",
        required: true,
        autofocus: true,
        placeholder: adds === "application" ? "nightly-backup" : "anna",
        hint: "Letters, digits and hyphens, without spaces.",
        oninput,
      }
      : {
        name: "who",
        label: "User or group",
        placeholder: "Name of a user, application or group",
        find: known,
        taken: (one) => { found = one; show(); },
        oninput: () => { found = undefined; show(); },
        required: true,
        autofocus: true,
      }),
    !bucket && {
      name: "bucket",
      label: "Bucket",
      placeholder: adds ? "Optional" : "Name of a bucket",
      find: findBucket,
      taken: show,
      oninput,
      required: !adds,
    },
    { name: "access", label: "Permissions", tiles: levels, oninput },
    {
      part: element("label", { class: "choice" },
        element("input", { type: "checkbox", name: "more", value: "versions", onchange: show }),
        "Include deleted files and earlier versions"),
    },
    {
      name: "prefix",
      label: "Folder",
      placeholder: "The whole bucket",
      value: folder,
      find: findFolder(() => bucket || formOf().elements.bucket.value.trim()),
      taken: show,
      oninput,
    },
    ...lasting(oninput, days), { part: told },
    {
      part: element("details", {},
        element("summary", { class: "note" }, "Policy document"),
        policy),
    },
    ...(adds
      ? [
        { ...groupsField, under: "More" },
        { ...policiesField, under: "More" },
        { ...secretKey, under: "More", hint: "Leave empty to generate a secret key." },
        ...idFields().map((field) => ({ ...field, under: "More" })),
      ]
      : []),
  ].filter(Boolean);
  const title = adds
    ? `Add ${adds === "person" ? "a user" : "an application"}`
    : name && bucket
      ? `Grant ${name} access to ${bucket}`
      : name ? `Grant ${name} access` : bucket ? `Grant access to ${bucket}` : "Grant access";

  // confirmed has somebody press again before an end is lifted or set that was otherwise.
  const confirmed = (end, where, prefix) => {
    const same = (already?.sources || []).filter(
      (s) => s.grant && ((s.places || [""])[0] === (prefix && prefix.replace(/\/*$/, "/"))),
    );
    const ends = same.find(({ expires }) => expires)?.expires;
    const asked = JSON.stringify([end?.slice(0, 10), where, prefix]);
    if (sure === asked || !same.length || !ends === !end) return;
    sure = asked;
    throw wrong(
      "days",
      ends
        ? `${found.value} already has this access until ${new Date(ends).toLocaleString()}. To remove the expiration, `
          + "submit again."
        : `${found.value} already has this access with no expiration. To set an expiration, submit again.`,
    );
  };

  const run = async ({ secretKey: typed, groups, policies, ...rest }) => {
    const { who, bucket: where, prefix, access, ...time } = about(), expires = endOf(time);
    if (where) await exists(where);
    const { problem } = where ? await policyOf({ bucket: where, prefix, access, expires }) : { problem: "" };
    if (problem) {
      const isAboutTime = /\bend|expir|time/.test(problem);
      throw wrong(/folder|prefix/i.test(problem) ? "prefix" : isAboutTime ? "days" : "bucket", problem);
    }
    await look(who);
    const grant = where ? { bucket: where, prefix, access: access.split(","), expires: expires || null } : undefined;
    if (!adds && !found && !may("iam:ListUsers")) found = { kind: "user", value: who };
    if (adds || !found) {
      if (/\s/.test(who)) throw wrong("who", "The name of a new user cannot contain spaces. Use a hyphen.");
      if (!might("iam:CreateUser")) throw wrong("who", `${who} does not exist, and you are not allowed to add users.`);
      return {
        added: await addUser(who, adding.value, grant, {
          secret: typed, groups, policies, posix: adds ? idsOf(rest) : undefined,
        }),
        path: where && (prefix ? `${where}/${prefix}` : where),
      };
    }
    already = await has(found.kind, found.value, where).catch(() => undefined);
    confirmed(expires, where, prefix);
    const seen = already || expires;
    const { given } = await v1("POST", ["grants"], {
      body: { ...grant, [looks[found.kind]]: found.value, ...(seen ? {} : { expires: undefined }) },
    });
    return { given, grant, to: found };
  };
  const undo = async ({ given, grant, to }) => {
    for (const { access, before } of given) {
      if (before) await v1("POST", ["grants"], {
        body: { ...grant, access: [access], [to.kind]: to.value, expires: before.expires || null },
      });
      else await v1("DELETE", ["grants"], {
        parameters: { [to.kind]: to.value, bucket: grant.bucket, prefix: grant.prefix, access },
      });
    }
    tell("Grant undone.");
    again();
  };
  const shownOnce = async (answer) => {
    if (!answer.added) return again(answer);
    await hand(answer.added, answer.path);
    return adds ? go("users", answer.added.name) : again(answer);
  };
  show();
  return dialog({
    title,
    verb: adds ? "Add" : "Grant access",
    fields,
    run,
    again: shownOnce,
    done: ({ who = name }) => (adds ? "" : `${who} now has access.`),
    undo: (answer) => answer.given && undo(answer),
    undoes: ({ given }) => !!given,
  });
}

/**
 * addUser makes a person or an application with all that belongs to it in one step. An application gets an access key
 * that can be replaced while it works.
 * @param {string} name
 * @param {string} kind
 * @param {Record<string, any>} grant
 * @param {{secret?: string, groups?: string[], policies?: string[], posix?: object}} record
 */
async function addUser(name, kind, grant, { secret: typed, groups = [], policies = [], posix }) {
  const app = kind === "application", secret = typed || (app ? "" : generated());
  const body = {
    name, path: app ? "/applications/" : "/", ...(secret && { secret_key: secret }), ...(posix && { posix }), groups,
    policies, grants: grant ? [grant] : [],
  };
  const user = await v1("POST", ["users"], { body })
    .catch((error) => {
      const aboutName = error.code === "EntityAlreadyExists" || error.parameter === "UserName";
      throw Object.assign(error, aboutName && { on: "who" });
    });
  if (secret) {
    return { ...user, kind, secret_access_key: secret, about: user.access_key_id !== name && notItsName(name) };
  }
  try {
    return { ...user, kind, ...await v1("POST", ["users", name, "access-keys"], { body: {} }) };
  } catch (error) {
    return { ...user, kind, about: `${name} was added, but the access key could not be created: ${error.message}` };
  }
}

/** mayAdd reports whether the caller may add people and applications that can sign in. */
export const mayAdd = () => might("iam:CreateUser") && might("iam:CreateAccessKey");
