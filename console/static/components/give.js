// The one form in which somebody gets access to a bucket or a folder in it, from whichever page that is thought of. Who
// is not there yet is added in the same step.

import { all, list, may, might, v1 } from "../api.js";
import { dialog, sentenceField, wrong } from "../form.js";
import { said } from "../reach.js";
import { asFolder, describeGrant, strong } from "../sentence.js";
import { encode } from "../sign.js";
import { colored } from "../syntax.js";
import { fetchRead } from "../timeout.js";
import { element, go, listed, renew, tell } from "../view.js";
import { userCreator } from "./adduser.js";
import { inSteps } from "./allornone.js";
import { endOf, lasting, untilWhen } from "./expiration.js";
import { hand } from "./hand.js";
import { describeLDAPReach, findDN } from "./ldapentry.js";
import { policiesField } from "./permissions.js";
import { checkBucket, describeBucketDoubt, findBucket, findFolder, groupsField, known } from "./pickers.js";
import { secretKey } from "./secretkey.js";
import { idFields, idsOf } from "./users.js";

export const levels = [
  ["read", "Read", "Open and download"], ["read,write", "Read and upload", "Also replace files"],
  ["read,write,delete", "Read, upload, delete", "All file operations"],
  ["write", "Upload only", "No listing or download"],
];

/**
 * policyOf is the policy that gives access, as the console's server writes it.
 * @param {Record<string, any>} asked
 * @returns {Promise<Record<string, any>>}
 */
export const policyOf = async (asked) => (await fetchRead("grant.json?" + encode(asked))).json();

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

/**
 * Describes the groups and policies of a new user.
 * @param {{who: string, groups: string[], policies: string[], expires?: string, grant?: object}} request
 */
function describeMemberships({ who, groups, policies, expires, grant }) {
  const parts = [
    groups.length > 0 && `the permissions of the group${groups.length > 1 ? "s" : ""} ${listed(groups)}`,
    policies.length > 0
      && `the polic${policies.length > 1 ? "ies" : "y"} ${listed(policies.map((arn) => arn.split("/").pop()))}`,
  ].filter(Boolean);
  if (parts.length) return [" ", strong(who), ` will ${grant ? "also " : ""}have ${listed(parts)}`, untilWhen(expires)];
  return !grant && [strong(who), " will be added without access to any bucket."];
}

/**
 * Rejects a control that would have no effect, because a new user gets no access to a bucket.
 * @param {Record<string, any>} values
 */
function checkWithoutBucket({ access, more, prefix, days, groups, policies }) {
  if (prefix.trim()) throw wrong("prefix", "Choose the bucket of this folder. A folder limits no group or policy.");
  if (access !== levels[0][0] || more.length) throw wrong("bucket", "Choose the bucket for these permissions.");
  if (days && !groups.length && !policies.length) {
    throw wrong("days", "Choose a bucket, group or policy for this duration. The user and its key do not expire.");
  }
}

/**
 * Returns the end of a sentence about a grant, if the user cannot use the grant.
 * @param {{kind: string, value: string}} principal
 */
async function describeObstacle({ kind, value }) {
  const user = kind === "user" && might("iam:GetUser") ? await v1("GET", ["users", value]).catch(() => ({})) : {};
  return (user.status === "Inactive" || user.disabled_as)
    && [" ", strong(`But ${value} is ${user.suspension ? "suspended" : "disabled"}, so all requests are denied.`)];
}

/** @param {string[]} access */
const describeVersions = (access) => access.includes("versions") && (access.includes("write") && access.includes("read")
  ? " This includes restoring deleted files and earlier versions."
  : " This includes downloading deleted files and earlier versions. Restoring them needs read and upload.");

/**
 * give asks for what is not known yet: who, which bucket, and how far. Adds is "person" or "application" to add one.
 * @param {{kind?: string, name?: string, bucket?: string, folder?: string, days?: string, adds?: string}} record
 * @param {(result?: any) => void} [again]
 */
export function give({ kind = "user", name = "", bucket = "", folder = "", days = "", adds = "" } = {}, again = renew) {
  const policy = element("pre", { tabindex: 0, "aria-label": "Policy" });
  const adding = element("select", { "aria-label": "Kind" },
    element("option", { value: "person" }, "a user"),
    element("option", { value: "application" }, "an application"));
  adding.value = adds || "person";
  const offer = element("p", { hidden: true }, "No user has this name yet. Add ", adding, "?");
  const createUser = userCreator();
  let taken = name ? { kind, value: name } : undefined, sure = "", latest;
  const formOf = () => policy.closest("form");

  const request = (values) => {
    const { who = name, bucket: typed = bucket, prefix, access, more, groups = [], policies = [] } = values;
    const expires = endOf(values), where = typed.trim();
    if (adds && !where) checkWithoutBucket(values);
    const grant = { bucket: where, prefix: asFolder(prefix), access: [...access.split(","), ...more], expires };
    return { who: who.trim(), grant: where ? grant : undefined, groups, policies, expires, values };
  };
  // find returns the user or group with a name, or undefined if a user has to be added.
  const find = async (typed) => {
    if (adds || !typed) return undefined;
    if (taken?.value === typed) return taken;
    if (!may("iam:ListUsers")) return { kind: "user", value: typed };
    return (await known(typed)).find(({ value }) => value.toLowerCase() === typed.toLowerCase());
  };
  const sentence = async (asked) => {
    const { who, grant } = latest = asked;
    const [{ document = "Choose a bucket first." }, found, doubt] = await Promise.all([
      grant ? policyOf({ ...grant, access: grant.access.join() }) : { document: undefined },
      find(who),
      grant && describeBucketDoubt(grant.bucket),
    ]);
    const [before, dn, obstacle] = found && grant
      ? await Promise.all([
        has(found.kind, found.value, grant.bucket).catch(() => undefined), findDN(found), describeObstacle(found),
      ])
      : [];
    if (asked !== latest) return undefined;
    offer.hidden = !who || !!adds || !!found;
    const submit = formOf()?.querySelector(":scope > .buttons > button");
    if (submit && !adds) submit.textContent = offer.hidden ? "Grant access" : `Add ${who} and grant access`;
    policy.replaceChildren(...colored(document));
    if (!who || !grant && !adds) {
      return adds ? "Enter a name. To grant access too, choose a bucket." : "Choose a user or group, and a bucket.";
    }
    const receiver = [dn && "The service accounts of ", strong(who)];
    return [
      grant && [
        describeGrant(receiver, { ...grant, access: grant.access.filter((one) => one !== "versions") }),
        describeVersions(grant.access),
        doubt,
        obstacle,
      ],
      adds && describeMemberships(asked),
      dn ? describeLDAPReach(dn) : before && said(before.access) !== "nothing"
        && ` Current access: ${said(before.access)}.`,
    ];
  };
  const fields = [
    !name && (adds
      ? {
        name: "who",
        label: "Name",
        required: true,
        autofocus: true,
        placeholder: adds === "application" ? "nightly-backup" : "anna",
        hint: "Letters, digits and hyphens, without spaces.",
      }
      : {
        name: "who",
        label: "User or group",
        placeholder: "Name of a user, application or group",
        find: known,
        taken: (one) => { taken = one; },
        required: true,
        autofocus: true,
      }),
    !bucket && {
      name: "bucket",
      label: "Bucket",
      placeholder: adds ? "Optional" : "Name of a bucket",
      find: findBucket,
      required: !adds,
    },
    { name: "access", label: "Permissions", tiles: levels },
    { name: "more", boxes: [["versions", "Include deleted files and earlier versions"]] },
    {
      name: "prefix",
      label: "Folder",
      placeholder: "The whole bucket",
      value: folder,
      find: findFolder(() => bucket || formOf().elements.bucket.value.trim()),
    },
    ...lasting(days), sentenceField, { part: offer },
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

  // confirmEnd has the user submit again before an existing grant loses or gets an expiration.
  const confirmEnd = (who, { bucket: where, prefix, expires }, before) => {
    const same = (before?.sources || []).filter((s) => s.grant && (s.places || [""])[0] === prefix);
    const ends = same.find((s) => s.expires)?.expires;
    const asked = JSON.stringify([expires?.slice(0, 10), where, prefix]);
    if (sure === asked || !same.length || !ends === !expires) return;
    sure = asked;
    throw wrong(
      "days",
      ends
        ? `${who} already has this access until ${new Date(ends).toLocaleString()}. To remove the expiration, `
          + "submit again."
        : `${who} already has this access with no expiration. To set an expiration, submit again.`,
    );
  };

  const run = async ({ who, grant, groups, policies, expires, values }) => {
    if (grant) await checkGrant(grant);
    const found = await find(who);
    if (!found) {
      if (/\s/.test(who)) throw wrong("who", "The name of a new user cannot contain spaces. Use a hyphen.");
      if (!might("iam:CreateUser")) throw wrong("who", `${who} does not exist, and you are not allowed to add users.`);
      const user = {
        name: who, secret_key: values.secretKey, posix: idsOf(values), groups, policies, grants: grant ? [grant] : [],
        expires: groups.length + policies.length > 0 ? expires : undefined,
      };
      const path = grant && [grant.bucket, grant.prefix].filter(Boolean).join("/");
      return { added: await createUser(adding.value, user, values), path };
    }
    const [before, dn] = await Promise.all([
      has(found.kind, found.value, grant.bucket).catch(() => undefined), findDN(found),
    ]);
    confirmEnd(found.value, grant, before);
    // A caller who cannot see the present access does not remove its expiration.
    const body = { ...grant, expires: expires || (before ? null : undefined), [found.kind]: found.value };
    const { given } = await v1("POST", ["grants"], { body });
    const told = dn
      ? `The grant for the service accounts of ${who} is saved. It does not apply to LDAP sign-ins.`
      : `The grant for ${who} is saved.`;
    return { given, grant, to: found, told };
  };
  const undo = async ({ given, grant, to }) => {
    await inSteps(given.map(({ access, before }) => [`undo ${access} access`, () => (before
      ? v1("POST", ["grants"], {
        body: { ...grant, access: [access], [to.kind]: to.value, expires: before.expires || null },
      })
      : v1("DELETE", ["grants"], {
        parameters: { [to.kind]: to.value, bucket: grant.bucket, prefix: grant.prefix, access },
      }))]));
    tell("Grant undone.");
    again();
  };
  const shownOnce = async (answer) => {
    if (!answer.added) return again(answer);
    await hand(answer.added, answer.path);
    return adds ? go("users", answer.added.name) : again(answer);
  };
  return dialog({
    title,
    verb: adds ? "Add" : "Grant access",
    fields,
    request,
    sentence,
    run,
    again: shownOnce,
    undo: (answer) => answer.given && undo(answer),
    undoes: ({ given }) => !!given,
  });
}

/**
 * Throws an error at the field that makes a grant invalid.
 * @param {{bucket: string, access: string[]}} grant
 */
async function checkGrant(grant) {
  await checkBucket(grant.bucket);
  const { problem } = await policyOf({ ...grant, access: grant.access.join() });
  if (!problem) return;
  const isAboutTime = /\bend|expir|time/.test(problem);
  throw wrong(/folder|prefix/i.test(problem) ? "prefix" : isAboutTime ? "days" : "bucket", problem);
}

/** mayAdd reports whether the caller may add people and applications that can sign in. */
export const mayAdd = () => might("iam:CreateUser") && might("iam:CreateAccessKey");
