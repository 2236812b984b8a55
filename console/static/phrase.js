// Words an entry of the log of changes: a change of the history, a call of the audit log, or both.

import { listed, many, shortDate } from "./amounts.js";
import { deriveEffects, recordOfCall } from "./calleffects.js";
import { describeEffect, effectsOf, findWording, lastName, parseLeniently, summarizeEffects } from "./effects.js";
import { toInfinitive } from "./tense.js";
import { given } from "./words.js";

/** @typedef {Record<string, string>} CallParameters */
/** @typedef {{call?: any, change?: any}} Entry */

/** @param {string} [resource] */
const withoutScheme = (resource = "") => resource.replace(/^s3:\/\//, "");

/** @param {CallParameters} p */
const subjectOf = (p) => recordOfCall(p).replace("provider/", "identity provider/").replace("/", " ");

/** @param {string} access a list in JSON */
const listAccess = (access) =>
  listed([parseLeniently(access)].flat().map((kind) => /** @type {CallParameters} */ (given)[kind] || kind));

/**
 * The calls whose purpose their effects do not show. The history has no parameters, so these texts use none.
 * @type {Record<string, string>}
 */
const purposes = {
  "POST /v1/import": "imported identities",
  "POST /v1/undo": "undid a change",
  "POST /v1/cluster/restore": "restored a record from a backup",
  "POST /v1/history/forget": "erased a deleted user or account from the changes",
  ForgetHistory: "erased a deleted user or account from the changes",
  "POST /v1/access-requests/{id}/approve": "approved an access request",
  "POST /v1/policies/detach": "detached a policy from all users, groups and roles",
  "DELETE /v1/groups/{name}/members": "removed all members of a group",
  RecordClaims: "changed groups after a rejected token",
  "POST /v1/accounts/{account}/root-key": "replaced the root key of an account",
  "POST /v1/identity-providers/ldap/check": "checked the LDAP users",
  "POST /v1/identity-providers/ldap/relink": "relinked LDAP users",
  "POST /v1/identity-providers/ldap/attach": "attached a policy to an LDAP entry",
  "POST /v1/identity-providers/ldap/detach": "detached a policy from an LDAP entry",
  "PUT /v1/identity-providers/{provider}/sign-in": "set up sign-in with an identity provider",
  "DELETE /v1/identity-providers/{provider}/sign-in": "disabled sign-in with an identity provider",
  "POST /v1/scim/token": "created a SCIM token",
  "DELETE /v1/scim/token": "deleted the SCIM token",
  "DELETE /v1/users/{name}/scim-matches/{provisioned}": "removed a SCIM match",
  "DELETE /v1/shared-buckets": "restricted the buckets without an owner to the operator",
  "DELETE /v1/cluster/recovery": "finished the recovery",
  "POST /v1/cluster/rotate": "re-encrypted all secrets",
  CreateAccountAlias: "set the alias of the account",
  DeleteAccountAlias: "removed the alias of the account",
};

/**
 * The calls that have no effects in the history, and those of links, whose effects do not name the shared file.
 * @type {Record<string, (parameters: CallParameters, call: any) => string>}
 */
const sentences = {
  "POST /v1/accounts/{account}/root-key": (p) => `replaced the root key of ${subjectOf(p) || "an account"}`,
  "POST /v1/links": (p, { time }) => `shared ${withoutScheme(p.resource) || "a file"}`
    + (time && p.seconds ? ` until ${shortDate(Date.parse(time) + 1000 * Number(p.seconds), undefined)}` : ""),
  "POST /v1/access-requests": (p) =>
    (p.resource ? `requested permission to ${listAccess(p.access)} ${withoutScheme(p.resource)}` : "requested access"),
  "POST /v1/access-requests/{id}/deny": () => "denied an access request",
  "DELETE /v1/access-requests/{id}": () => "ended an access request",
  AssumeRole: (p) => (p.RoleArn ? `assumed role ${lastName(p.RoleArn)}` : "started a session"),
  AssumeRoleWithWebIdentity: () => "signed in with SSO",
  AssumeRoleWithLDAPIdentity: () => "signed in with LDAP",
  "POST /v1/sign-in/finish": () => "signed in with SSO",
  "DELETE /v1/caller/session": () => "signed out",
  "DELETE /v1/sessions/{key}": (p, call) =>
    (p.AccessKeyId === call.access_key ? "signed out" : `revoked session ${p.AccessKeyId || ""}`),
  "POST /v1/sessions/revoke": (p) => `revoked the sessions of ${subjectOf(p) || "the caller"}`,
  "POST /v1/groups/{name}/map": (p) => `added an SSO mapping to ${subjectOf(p) || "a group"}`,
  "POST /v1/groups/{name}/unmap": (p) => `removed an SSO mapping from ${subjectOf(p) || "a group"}`,
  "POST /v1/backends": (p) => `added S3 server ${p.name || ""}`,
  "DELETE /v1/backends/{name}": (p) => `removed S3 server ${p.Backend || ""}`,
  "POST /v1/buckets/{name}/preparation": (p) => `prepared the move of ${subjectOf(p) || "a bucket"}`,
  "POST /v1/cluster/tokens": (p) => `created a join token${p.name ? ` for ${p.name}` : ""}`,
  "DELETE /v1/cluster/tokens/{id}": (p) => (p.RemovedHost ? `removed host ${p.RemovedHost}` : "deleted a join token"),
  "POST /v1/cluster/members/{id}/promote": (p) => `promoted node ${p.Id || ""}`,
  "POST /v1/cluster/members/{id}/remove": (p) => `removed node ${p.Id || ""}`,
  "POST /v1/cluster/transfer": () => "transferred the leadership of the cluster",
  "POST /v1/cluster/leave": () => "removed a node from the cluster",
  "POST /v1/cluster/keep": () => "resolved a split brain in favor of this store",
  "POST /v1/cluster/gossip/rotate": () => "replaced the gossip key",
  "POST /v1/cluster/authorities/stage": () => "added a certificate authority",
  "POST /v1/cluster/authorities/use": () => "switched to another certificate authority",
  "POST /v1/cluster/authorities/drop": () => "removed a certificate authority",
  "POST /v1/cluster/backups": () => "confirmed a backup",
  "POST /v1/explain": () => "checked a request",
  "POST /v1/caller/explain": () => "checked a request",
  "POST /v1/policies/check": () => "checked a policy",
  "POST /v1/replay": () => "previewed a change with recent requests",
  "POST /v1/suspensions/preview": () => "previewed which service accounts a change suspends",
  "POST /v1/sign-in/start": () => "started a sign-in with SSO",
  "POST /v1/identity-providers/{provider}/test": (p) => `tested the sign-in with ${subjectOf(p) || "a provider"}`,
  "GET /v1/audit": () => "read the log of changes",
  "GET /v1/account/audit": () => "read the log of changes",
  "GET /v1/history": () => "read the log of changes",
  "GET /v1/access-log": () => "read the log of requests",
  "GET /v1/refused-requests": () => "read the denied requests",
  "POST /v1/refused-requests/drafts": () => "prepared a policy for denied requests",
  ChangePassword: () => "changed the console password",
  DeleteLoginProfile: (p) => `deleted the console password of ${subjectOf(p) || "the caller"}`,
  GenerateCredentialReport: () => "generated the credential report",
  RecordsDropped: (p) => `omitted ${many(Number(p.count), "call")} from this log`,
  Takeover: () => "recovered the store from one node",
  Rejoin: () => "rejoined a node to the recovered store",
  Restore: () => "restored the store from a backup",
  Recover: () => "recovered the store from a stopped node",
  ReplaceRootKey: () => "replaced the access key of the root user",
};

/** @type {Record<string, string>} */
const callVerbs = {
  Get: "read", List: "listed", Simulate: "simulated", Generate: "generated",
  GET: "read", POST: "created", PUT: "changed", PATCH: "changed", DELETE: "deleted",
};

/**
 * Splits a name such as AttachedUserPolicies into words.
 * @param {string} name
 */
export const splitWords = (name) =>
  name.replace(/([a-z])([A-Z])/g, "$1 $2").replace(/\b[A-Z](?=[a-z])/g, (letter) => letter.toLowerCase());

/**
 * Words a read, or a call of SCIM or of MinIO's admin API, by its name.
 * @param {string} action
 * @param {CallParameters} p
 */
function describeByName(action, p) {
  const [, method, kind] = /^SCIM (\w+) \/(\w+?)s?\b/.exec(action) || [];
  if (method) return `${callVerbs[method]} ${[splitWords(kind), p.userName || p.displayName].join(" ").trim()} by SCIM`;
  const [, command] = /^\w+ \/minio\/admin\/(?:v\d\/)?(.+)/.exec(action) || [];
  if (command) return `called ${command} of the MinIO admin API`;
  const [, verb, name] = /^(GET) \/v1\/(.+)/.exec(action) || /^([A-Z][a-z]+)([A-Z]\w*)$/.exec(action) || [];
  if (!callVerbs[verb]) return undefined;
  const noun = splitWords(name.replace(/^.*\}\/?/, "")).replace(/[/-]/g, " "), subject = subjectOf(p);
  if (noun && !subject.startsWith(noun + " ")) return `${callVerbs[verb]} ${noun}${subject && " of " + subject}`;
  return `${callVerbs[verb]} ${subject || p.AccessKeyId || p.Id || "a record"}`;
}

/**
 * Words a call as if it had succeeded. It returns undefined for a call that has no wording.
 * @param {any} call
 * @returns {string | undefined}
 */
export function findPhrase(call) {
  const { action, calls: [first] = [] } = call, parameters = call.parameters || {};
  const effects = deriveEffects(call);
  if (effects?.every(findWording)) return summarizeEffects(effects).text;
  return sentences[action]?.(parameters, call).trim() || purposes[action]
    || first && findPhrase(first) // the IAM call that a call of MinIO's admin API made
    || describeByName(action, parameters);
}

/** @param {any} call */
function describeCall(call) {
  const text = findPhrase(call) || `called ${call.action}`;
  const isDryRun = [call.parameters?.dry_run, call.parameters?.list_only].includes("true");
  if (call.outcome !== "ok") return `tried to ${toInfinitive(text)}`;
  return isDryRun ? `ran a dry run to ${toInfinitive(text)}` : text;
}

/**
 * Returns the wording of an entry, and a remark about the effects that the wording leaves out.
 * @param {Entry} entry
 * @returns {{text: string, remark?: string}}
 */
export function describeEntry({ call, change }) {
  if (!change || call?.action === "POST /v1/links") return { text: describeCall(call) };
  const purpose = purposes[change.action];
  if (!change.effects.length) return { text: purpose || (call ? describeCall(call) : "changed nothing") };
  // A tenant's history lacks the record of its account, but the call has the changes to that.
  const isPartial = change.action === "PATCH /v1/accounts/{account}"
    && change.effects.every((/** @type {{what?: string}} */ { what }) => what === "limits");
  const derived = isPartial && call && deriveEffects(call) || [];
  if (derived.length > change.effects.length) return { text: listed(derived.map(describeEffect)) };
  const { text, omitted } = summarizeEffects(effectsOf(change)), others = omitted + (change.more || 0);
  const related = others > 0 ? `with ${many(others, "related change")}` : undefined;
  return purpose ? { text: purpose, remark: [text, related].filter(Boolean).join(", ") } : { text, remark: related };
}
