// The wording of changes, as in "created user anna". Every page words a change by its effects. The history lists
// them, and calleffects.js derives them from a call of the audit log.

import { listed, size } from "./amounts.js";
import { settingLabels } from "./settinglabels.js";
import { deed, given, grantOf, placeOf } from "./words.js";

/**
 * An effect, as GET /v1/history returns it.
 * @typedef {object} Effect
 * @property {string} of the record, such as user/anna
 * @property {string} change added, removed or changed
 * @property {string} [what] the part of the record
 * @property {string} [name]
 * @property {string} [before]
 * @property {string} [after]
 * @property {string} [until]
 * @property {{added?: string[], removed?: string[], verdict?: string}} [policy]
 */

/** @typedef {(effect: Effect, subject: string) => string} Wording */

/** @type {Record<string, string>} */
const recordNouns = {
  user: "user", group: "group", role: "role", policy: "policy", bucket: "bucket", account: "account",
  provider: "identity provider", "instance profile": "instance profile", "access key": "access key",
  "service account": "service account", approvers: "the approvers for", limits: "the limits",
  controls: "the restrictions of account", settings: "the settings", flag: "the internal setting",
};

/** @param {string} of */
const kindOf = (of) => of.split("/")[0];

/** @param {string} of */
const recordName = (of) => of.slice(kindOf(of).length + 1);

/** @param {string} [arn] */
export const lastName = (arn = "") => arn.slice(arn.lastIndexOf("/") + 1);

/**
 * Parses JSON that the audit log may have truncated.
 * @param {string} [text]
 * @returns {any}
 */
export function parseLeniently(text = "null") {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/**
 * Builds a wording from a text for each kind of change. SUBJECT stands for the record, and NAME for its part.
 * @param {string} added
 * @param {string} [removed]
 * @param {string} [changed]
 * @returns {Wording}
 */
const byChange = (added, removed = added, changed = added) => ({ change, name = "" }, subject) =>
  ({ added, removed }[change] || changed).replace(/SUBJECT|NAME/g, (word) => (word === "NAME" ? name : subject));

/** @param {string} noun */
const attribute = (noun) => byChange(`changed the ${noun} of SUBJECT`);

/** @type {Record<string, string>} */
const statusVerbs = { Active: "enabled", Inactive: "disabled", Quarantined: "quarantined" };

/**
 * A user's own secret key is stored as an access key with the user's name.
 * @param {{of: string, name?: string}} effect
 */
const isSecretKey = ({ of, name }) => of === `user/${name}`;

/**
 * Returns the wordings for an access key, a service account or a link. A call does not always name the owner.
 * @param {string} noun
 * @param {string} removed
 * @returns {Record<string, Wording>}
 */
function credentialWordings(noun, removed) {
  /** @type {Wording} */
  const identify = (effect, owner) => (isSecretKey(effect) ? `the secret key of ${owner}`
    : [noun, effect.name, owner && `of ${owner}`].filter(Boolean).join(" "));
  /** @param {Effect} effect */
  const chooseVerb = ({ change, before, after = "", ...effect }) =>
    ({ added: isSecretKey(effect) ? "set" : "created", removed }[change]
      || (before === "Quarantined" ? "lifted the quarantine of" : statusVerbs[after] || "changed"));
  return {
    [noun]: (effect, owner) => `${chooseVerb(effect)} ${identify(effect, owner)}`,
    [`secret of ${noun}`]: (effect, owner) =>
      `${isSecretKey(effect) ? "set" : "replaced the secret of"} ${identify(effect, owner)}`,
    [`expiration of ${noun}`]: (effect, owner) => `changed the expiration of ${identify(effect, owner)}`,
  };
}

/** @type {Wording} */
function describeRename({ of, before, after }, subject) {
  if (lastName(before) === lastName(after)) return `changed the path of ${subject}`;
  return `renamed ${kindOf(of)} ${lastName(before) || recordName(of)} to ${lastName(after)}`;
}

/** @type {Wording} */
function describeAttachment(effect, subject) {
  if (!effect.name) return `changed the policy of ${subject}`; // a service account has only one
  return byChange(
    "attached policy NAME to SUBJECT", "detached policy NAME from SUBJECT",
    "changed the expiration of policy NAME of SUBJECT",
  )({ ...effect, name: lastName(effect.name) }, subject);
}

/**
 * Returns the access and the place that an effect grants or revokes, if it is about a grant.
 * @param {Effect} effect
 */
function grantIn({ what, name }) {
  const grant = what === "inline policy" && grantOf(name);
  if (!grant) return undefined;
  const access = /** @type {Record<string, string>} */ (given)[grant.access] || "access";
  return { access, place: grant.bucket + (grant.folder && "/" + grant.folder) };
}

/**
 * Lists what some grants allow, as in "read and upload to photos".
 * @param {Effect[]} effects
 */
function listGrants(effects) {
  const grants = effects.flatMap((effect) => grantIn(effect) || []), order = Object.values(given);
  const places = [...new Set(grants.map(({ place }) => place))].sort();
  return listed(places.map((place) => {
    const access = grants.filter((grant) => grant.place === place).map((grant) => grant.access);
    return `${listed(access.sort((a, b) => order.indexOf(a) - order.indexOf(b)))} ${place}`;
  }), 3);
}

/** @param {Effect[]} effects of one principal, all added or all removed */
function describeGrants(effects) {
  const [{ of, change }] = effects, verb = change === "removed" ? "revoked the permission of" : "allowed";
  return `${verb} ${recordName(of) || "a user"} to ${listGrants(effects)}`;
}

/** @type {Wording} */
function describeInlinePolicy(effect, subject) {
  if (grantIn(effect)) return describeGrants([effect]);
  const [first, ...others] = effect.name?.startsWith("allowed-") && effect.policy?.added || []; // from "Allow this"
  const { Effect: decision, Action, Resource } = parseLeniently(first) || {};
  const actions = [Action || []].flat(), resources = [Resource || []].flat();
  if (decision === "Allow" && !others.length && actions.length === 1 && resources.length === 1) {
    return `allowed ${recordName(effect.of)} to ${deed(actions[0])} ${placeOf(resources[0])}`;
  }
  return byChange("saved policy NAME of SUBJECT", "deleted policy NAME of SUBJECT")(effect, subject);
}

/** @param {string} [limits] such as "storage 1000, objects 5" */
const storageIn = (limits = "") => Number(/(?:^|, )storage (\d+)/.exec(limits)?.[1] || 0);

/** @type {Wording} */
function describeLimits({ before = "", after = "" }, subject) {
  /** @param {string} limits */
  const others = (limits) => limits.split(", ").filter((limit) => !limit.startsWith("storage ")).join();
  if (others(before) !== others(after) || !storageIn(after)) return `changed the limits of ${subject}`;
  return `set the storage quota of ${subject} to ${size(storageIn(after))}`;
}

/**
 * The wording for each part of a record, by the history's name for the part.
 * @type {Record<string, Wording>}
 */
const wordings = {
  "": byChange("created SUBJECT", "deleted SUBJECT", "changed SUBJECT"),
  registration: byChange("registered SUBJECT", "removed the registration of SUBJECT"),
  name: describeRename,
  status: ({ after = "" }, subject) => `${statusVerbs[after] || "changed the status of"} ${subject}`,
  suspension: ({ after }, subject) => (after ? `suspended ${subject}` : `ended the suspension of ${subject}`),
  group: byChange(
    "added SUBJECT to group NAME", "removed SUBJECT from group NAME",
    "changed how long SUBJECT is in group NAME",
  ),
  policy: describeAttachment,
  "inline policy": describeInlinePolicy,
  "bucket policy": byChange("saved the policy of SUBJECT", "deleted the policy of SUBJECT"),
  "permissions boundary": byChange(
    "set the permissions boundary of SUBJECT", "removed the permissions boundary of SUBJECT",
  ),
  "trust policy": byChange("saved the trust policy of SUBJECT", "deleted the trust policy of SUBJECT"),
  "default version": byChange("saved the document of SUBJECT", "deleted the document of SUBJECT"),
  version: byChange("added a version to SUBJECT", "deleted version NAME of SUBJECT"),
  tag: byChange("set tag NAME of SUBJECT", "removed tag NAME of SUBJECT"),
  "SSO mapping": byChange("added the SSO mapping NAME to SUBJECT", "removed the SSO mapping NAME from SUBJECT"),
  approvers: ({ of, name }) => `set the approvers for ${recordName(of)}${name ? "/" + name : ""}`,
  "cleared SCIM match": byChange("changed the SCIM matches of SUBJECT", "changed the SCIM matches of SUBJECT"),
  "SCIM token": byChange("created the SCIM token of SUBJECT", "deleted the SCIM token of SUBJECT"),
  ...credentialWordings("access key", "deleted"),
  ...credentialWordings("service account", "deleted"),
  ...credentialWordings("link", "revoked"),
  limits: describeLimits,
  account: ({ after = "" }, subject) =>
    `assigned ${subject} to ${after === "another account" ? after : "account " + after}`,
  "S3 server": ({ after }, subject) => `switched ${subject} to S3 server ${after}`,
  "read logging": ({ after }, subject) => `turned ${after === "on" ? "on" : "off"} read logging for ${subject}`,
  frozen: ({ after }, subject) => `${after === "true" ? "froze" : "unfroze"} ${subject}`,
  pending: ({ after }, subject) => `${after === "true" ? "withdrew the approval of" : "approved"} ${subject}`,
  "public access block": attribute("public access block"),
  "identity provider's data": attribute("SCIM attributes"),
  origin: attribute("import source"),
  role: attribute("role"),
  posix: attribute("POSIX IDs"),
  dn: attribute("LDAP entry"),
  linked: attribute("linked LDAP entries"),
  description: attribute("description"),
  label: attribute("name"),
  max_session: attribute("maximum session duration"),
  client_ids: attribute("client IDs"),
  thumbprints: attribute("certificate thumbprints"),
  tags: attribute("tags"),
  mfa: attribute("MFA methods"),
  email: attribute("email address"),
  alias: attribute("alias"),
  quotas: attribute("quotas"),
  service_control: attribute("service control policies"),
};

/**
 * Returns the wording of an effect, or undefined for a kind of effect that this console does not know.
 * @param {Effect} effect
 */
export function findWording(effect) {
  const { of, what = "" } = effect, noun = recordNouns[kindOf(of)];
  if (of === "settings" && what) return settingLabels[what] && `changed the setting “${settingLabels[what]}”`;
  if (of && !noun) return undefined;
  return wordings[what]?.(effect, of && `${noun} ${recordName(of)}`).replace(/ +/g, " ").trim();
}

/**
 * Behind a load balancer, a newer node can report an effect that has no wording here.
 * @param {Effect} effect
 */
export const describeEffect = (effect) => findWording(effect)
  || `changed ${effect.what ? `the ${effect.what.replaceAll("_", " ")} of ` : ""}${effect.of.replace("/", " ")}`;

const registeringActions = ["PUT /v1/buckets/{name}", "POST /v1/undo", "POST /v1/cluster/restore"];

/**
 * Returns the effects of a change, corrected where the records alone would mislead. Some calls add or remove a bucket
 * only in the store, not at the S3 server. A tenant sees the root key of its new or deleted account, but not the
 * account's record.
 * @param {{action?: string, effects: Effect[]}} change
 * @returns {Effect[]}
 */
export function effectsOf({ action = "", effects }) {
  if (action === "POST /v1/accounts" && effects.length > 0 && effects.every(({ what }) => what)) {
    return [{ of: effects[0].of, change: "added" }, ...effects];
  }
  const ofAccount = effects.filter(({ of }) => kindOf(of) === "account");
  if (action === "DELETE /v1/accounts/{account}" && ofAccount.every(({ what }) => what)) {
    return [{ of: ofAccount[0]?.of || "account/", change: "removed" }, ...effects];
  }
  return effects.map((effect) => {
    const isBucketItself = kindOf(effect.of) === "bucket" && !effect.what && effect.change !== "changed";
    return isBucketItself && registeringActions.includes(action) ? { ...effect, what: "registration" } : effect;
  });
}

/**
 * The first test that an effect passes selects the main effect of a change. The other effects follow from it.
 * @type {((effect: Effect) => boolean)[]}
 */
const precedence = [
  ({ of, what }) => !what && kindOf(of) === "account",
  ({ what }) => what === "SSO mapping", // the first mapping also creates its role
  ({ what }) => !what,
  ({ what, after }) => what === "access key" && after === "Quarantined",
  ({ what }) => what === "name",
  ({ what }) => what === "status" || what === "suspension",
  () => true,
];

/**
 * Words a change by its main effect. Grants to one principal are worded together.
 * @param {Effect[]} effects at least one
 * @returns {{text: string, omitted: number}} omitted counts the effects that the text leaves out
 */
export function summarizeEffects(effects) {
  const [main] = precedence.flatMap((isMain) => effects.find(isMain) || []);
  const grants = effects.filter((effect) => grantIn(effect) && effect.of === main.of && effect.change === main.change);
  if (grants.includes(main)) return { text: describeGrants(grants), omitted: effects.length - grants.length };
  if (main.what || main.change !== "added" || !grants.length) {
    return { text: describeEffect(main), omitted: effects.length - 1 };
  }
  const text = `${describeEffect(main)} with permission to ${listGrants(grants)}`;
  return { text, omitted: effects.length - 1 - grants.length };
}
