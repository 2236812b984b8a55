// Derives the effects of a call from its parameters. The history has no effects for a call that was denied, that is
// older than the history, or that changed another account. Such a call still gets the wording of effects.js.

import { lastName, parseLeniently } from "./effects.js";

/** @typedef {import("./effects.js").Effect} Effect */
/** @typedef {Record<string, string>} CallParameters */
/** @typedef {(parameters: CallParameters, issuedKey?: string) => Partial<Effect>[]} Derivation */

/**
 * Returns the record that the parameters of a call name, or "".
 * @param {CallParameters} p
 */
export function recordOfCall(p) {
  const provider = (p.OpenIDConnectProviderArn || p.Url)?.replace(/^.*?:oidc-provider\/|^https?:\/\//, "");
  const [kind, name] = [
    ["instance profile", p.InstanceProfileName], ["user", p.UserName || p.user], ["group", p.GroupName || p.group],
    ["role", p.RoleName || p.role], ["policy", p.PolicyName || lastName(p.PolicyArn)], ["bucket", p.Bucket],
    ["account", p.Account], ["provider", provider],
  ].find(([, value]) => value) || [];
  return kind ? `${kind}/${name}` : "";
}

/**
 * @param {string} change
 * @returns {(what?: string, parameter?: string) => Derivation} the parameter names the part
 */
const derivationFor = (change) => (what = "", parameter = "") => (p) => [{ change, what, name: p[parameter] }];
const [adds, removes, changes] = ["added", "removed", "changed"].map(derivationFor);

/**
 * Derives an effect from each of some parameters that a call has.
 * @param {Record<string, string>} parts by parameter
 * @returns {Derivation}
 */
const changesParts = (parts) => (p) =>
  Object.keys(parts).filter((name) => name in p).map((name) => ({ what: parts[name], after: p[name] }));

/**
 * @param {string} [before]
 * @param {string} [after]
 * @param {string} [path]
 */
const renaming = (before, after, path) => (after || path ? [{ what: "name", before, after: after || before }] : []);

/**
 * Returns the inline policies that hold a grant.
 * @param {string} change
 * @param {{bucket?: string, prefix?: string, access?: any}} grant
 */
function grantEffects(change, { bucket = "a bucket", prefix, access }) {
  const folder = prefix ? "+" + prefix.replace(/\/?$/, "/").replaceAll("/", "+") : "";
  const kinds = String(parseLeniently(String(access || "any"))).split(",");
  return kinds.map((kind) => ({ change, what: "inline policy", name: `grant-${kind}@${bucket}${folder}` }));
}

/** @param {Record<string, any>} limits */
function limitEffects(limits) {
  const set = Object.keys(limits).filter((name) => Number(limits[name]) > 0 && !/^[A-Z]/.test(name));
  return [{ what: "limits", after: set.map((name) => `${name.replace(/_bytes$/, "")} ${limits[name]}`).join(", ") }];
}

/**
 * @param {string} noun
 * @param {Record<string, string>} [parts] further parts of the credential, by parameter
 * @returns {Derivation}
 */
const updatesCredential = (noun, parts = {}) => (p) => {
  const status = p.status || p.Status, before = p.lift_quarantine === "true" ? "Quarantined" : "";
  const own = changesParts({ secret_access_key: `secret of ${noun}`, expires: `expiration of ${noun}` })(p);
  const others = changesParts(parts)(p).map((effect) => ({ ...effect, of: `${noun}/${p.AccessKeyId}` }));
  if (status || !own.length && !others.length) own.unshift({ what: noun, before, after: status });
  return [...own.map((effect) => ({ ...effect, name: p.AccessKeyId })), ...others];
};

/**
 * The derivations for IAM actions. KIND stands for the kind of record, such as User.
 * @type {Record<string, Derivation>}
 */
const actionEffects = {
  CreateKIND: adds(),
  DeleteKIND: removes(),
  UpdateKIND: (p) => [
    ...renaming(p.UserName || p.GroupName, p.NewUserName || p.NewGroupName, p.NewPath),
    ...changesParts({ Description: "description", MaxSessionDuration: "max_session" })(p),
  ],
  UpdateKINDDescription: changes("description"),
  UpdateKINDThumbprint: changes("thumbprints"),
  TagKIND: adds("tag", "Tags.member.1.Key"),
  UntagKIND: removes("tag", "TagKeys.member.1"),
  AttachKINDPolicy: adds("policy", "PolicyArn"),
  DetachKINDPolicy: removes("policy", "PolicyArn"),
  PutKINDPolicy: (p) => {
    const added = [parseLeniently(p.PolicyDocument)?.Statement || []].flat().map((one) => JSON.stringify(one));
    return [{ change: "added", what: "inline policy", name: p.PolicyName, policy: { added } }];
  },
  DeleteKINDPolicy: removes("inline policy", "PolicyName"),
  PutKINDPermissionsBoundary: adds("permissions boundary"),
  DeleteKINDPermissionsBoundary: removes("permissions boundary"),
  AddUserToGroup: adds("group", "GroupName"),
  RemoveUserFromGroup: removes("group", "GroupName"),
  CreateAccessKey: (_, name) => [{ change: "added", what: "access key", name }],
  UpdateAccessKey: updatesCredential("access key"),
  DeleteAccessKey: removes("access key", "AccessKeyId"),
  UpdateAssumeRolePolicy: changes("trust policy"),
  CreateKINDVersion: (p) => [{ change: "added", what: p.SetAsDefault === "true" ? "default version" : "version" }],
  DeleteKINDVersion: (p) => [{ change: "removed", what: "version", name: p.VersionId?.replace(/^v/, "") }],
  SetDefaultKINDVersion: changes("default version"),
  AddClientIDToKIND: changes("client_ids"),
  RemoveClientIDFromKIND: changes("client_ids"),
  AddRoleToInstanceProfile: changes("role"),
  RemoveRoleFromInstanceProfile: changes("role"),
  PutBucketPolicy: adds("bucket policy"),
  DeleteBucketPolicy: removes("bucket policy"),
  PutPublicAccessBlock: changes("public access block"),
  DeletePublicAccessBlock: changes("public access block"),
};

const kindInAction = /User|Group|Role|Policy|Bucket|OpenIDConnectProvider|InstanceProfile/;

/** @type {Record<string, Derivation>} */
const routeEffects = {
  "POST /v1/users": (p) => [
    { change: "added" },
    ...[parseLeniently(p.grants) || []].flat().flatMap((grant) => (grant.bucket ? grantEffects("added", grant) : [])),
  ].map((effect) => ({ ...effect, of: `user/${p.name || ""}` })),
  "PATCH /v1/users/{name}": (p) =>
    [...renaming(p.UserName, p.new_name, p.new_path), ...changesParts({ status: "status", posix: "posix" })(p)],
  "DELETE /v1/users/{name}": removes(),
  "DELETE /v1/groups/{name}": removes(),
  "DELETE /v1/roles/{name}": removes(),
  "DELETE /v1/policies/{name}": removes(),
  "POST /v1/grants": (p) => grantEffects("added", p),
  "DELETE /v1/grants": (p) => grantEffects("removed", p),
  "PUT /v1/users/{name}/limits": limitEffects,
  "PUT /v1/buckets/{name}/limits": limitEffects,
  "PUT /v1/users/{name}/secret-key": changes("secret of access key", "UserName"),
  "DELETE /v1/users/{name}/secret-key": removes("access key", "UserName"),
  "POST /v1/users/{name}/access-keys": actionEffects.CreateAccessKey,
  "PATCH /v1/users/{name}/access-keys/{key}": updatesCredential("access key"),
  "DELETE /v1/access-keys/{key}": actionEffects.DeleteAccessKey,
  "POST /v1/service-accounts": (_, name) => [{ change: "added", what: "service account", name }],
  "PATCH /v1/service-accounts/{key}":
    updatesCredential("service account", { description: "description", name: "label", policy: "policy" }),
  "POST /v1/service-accounts/{key}/rotate": changes("secret of service account", "AccessKeyId"),
  "DELETE /v1/service-accounts/{key}": removes("service account", "AccessKeyId"),
  "DELETE /v1/links/{key}": removes("link", "AccessKeyId"),
  "POST /v1/access-keys/{key}/quarantine": (p) => [{ what: "access key", name: p.AccessKeyId, after: "Quarantined" }],
  "PUT /v1/buckets/{name}": changesParts({ account: "account" }),
  "PUT /v1/buckets/{name}/placement": changesParts({ backend: "S3 server", frozen: "frozen" }),
  "PUT /v1/buckets/{name}/read-logging": (p) => [{ what: "read logging", after: p.enabled === "true" ? "on" : "off" }],
  "PUT /v1/approvers": (p) => [{ of: `bucket/${p.bucket || "a bucket"}`, what: "approvers", name: p.prefix }],
  "POST /v1/accounts": (p) => [{ of: `account/${p.name || p.id || ""}`, change: "added" }],
  "PATCH /v1/accounts/{account}": (p) => [
    ...renaming(p.Account, p.name),
    ...changesParts({
      status: "status", email: "email", quotas: "quotas", service_control_policies: "service_control",
      posix_range: "posix",
    })(p),
    ...(p.limits ? limitEffects(parseLeniently(p.limits) || {}) : []),
  ],
  "DELETE /v1/accounts/{account}": removes(),
  "POST /v1/identity-providers/{provider}/allow": changes("pending"),
  "PUT /v1/identity-providers/{provider}/mfa": changes("mfa"),
  "PUT /v1/identity-providers/{provider}/posix": changes("posix"),
  "DELETE /v1/identity-providers/{provider}/posix": changes("posix"),
  "PATCH /v1/settings": (p) => Object.keys(p).map((what) => ({ of: "settings", what })),
};

/**
 * Returns the kind of record that a call is about, for a call whose parameters the caller may not see. A call about a
 * credential needs no record, which would be the owner.
 * @param {string} action
 */
function recordOfAction(action) {
  if (/access-?key|service-account|links/i.test(action)) return "";
  const [kind = "user"] = /profile|user|group|role|bucket|polic|account|provider/.exec(action.toLowerCase()) || [];
  return `${{ polic: "policy", profile: "instance profile" }[kind] || kind}/`;
}

/**
 * Returns the effects that a call has if it succeeds, or undefined for a call whose effects have no wording.
 * @param {{action: string, parameters?: CallParameters, issued?: string[]}} call
 * @returns {Effect[] | undefined}
 */
export function deriveEffects({ action, parameters, issued }) {
  const derive = routeEffects[action] || actionEffects[action] || actionEffects[action.replace(kindInAction, "KIND")];
  if (!derive) return undefined;
  const of = recordOfCall(parameters || {}) || recordOfAction(action);
  const effects = derive(parameters || {}, issued?.[0]);
  return (effects.length ? effects : [{}]).map((effect) => ({ of, change: "changed", ...effect }));
}
