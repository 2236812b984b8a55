// Calls of the IAM and STS Query APIs and of /v1, signed by whoever is signed in.

import { credentials, digest, encode, escape, sign } from "./sign.js";
import { fetchRead } from "./timeout.js";

// rewordQuota replaces IAM's name of a quota, such as UsersPerAccount, by words.
const rewordQuota = (text) => text?.replace(/Cannot exceed quota for (\w+): (\d+)\.?/,
  (_, quota, most) => `The limit for ${quota.replace(/\B[A-Z](?=[a-z])/g, " $&").toLowerCase()} is ${most}.`);

// Refusal is an answer that says no, in the server's own words.
export class Refusal extends Error {
  constructor(code, message) {
    super(rewordQuota(message || code));
    this.code = code;
  }
}

// who is signed in: what the store tells of the caller, the name, and the credentials that sign.
export let who;

// may reports whether the caller may take an action of IAM or Doorward on everything. It is for leaving out what would
// be refused; the store decides. When the session has ended, nobody is left who may.
export const may = (action) => !!who?.permissions.includes(action);

// might reports the same of an action on some things at least.
export const might = (action) => may(action) || !!who?.partial?.includes(action);

// isCaller reports whether a user of the current account is the one who is signed in.
export const isCaller = (name) => !who.session.account && who.user?.toLowerCase() === name.toLowerCase();

// onEnd is asked for new credentials when a session has ended, with the reason why there are none; main.js sets it.
let renew;
export const onEnd = (ask) => { renew = ask; };

let skew = 0; // of the server's clock against the browser's, in milliseconds
export const now = () => new Date(Date.now() + skew);

// nobody calls what needs no signature.
export const nobody = {};

const unreachable = () => new Refusal("Unreachable", "The server is not responding. Check that it is running and reachable, then try again.");

// markUnknown marks the error of a change that may have taken effect, because the store has not said that it failed.
function markUnknown(error, { changes, isDryRun }) {
  if (!changes || isDryRun) return error;
  return Object.assign(error, { isUnknown: true, message: `${error.message} The change may have been saved.` });
}

async function send(by, request, headers) {
  const proof = by.key && await sign(by, { ...request, host: location.host }, now());
  try {
    const response = await (request.changes ? fetch : fetchRead)(request.path + (request.query ? "?" + request.query : ""), {
      method: request.method, body: request.body || undefined, headers: { ...headers, ...proof },
      credentials: "omit", cache: "no-store", redirect: "error",
    });
    return { ok: response.ok, status: response.status, headers: response.headers, text: await response.text() };
  } catch {
    throw markUnknown(unreachable(), request);
  }
}

// whose tells who is signed in, and to which account.
const whose = () => who && who.arn + " " + (who.session.account || "");

// own runs a step of something, and ends only for whoever began it, in the same account: else the steps behind it would be done as
// somebody else, or to others of the same names.
export async function own(step) {
  const by = whose();
  try {
    return await step();
  } finally {
    if (whose() !== by) await new Promise(() => {});
  }
}

// After a change, reads ask for a while for all that was committed before them: behind a load balancer, they may come to a node that has
// not applied the change yet.
const lag = 10000; // milliseconds
let changed = -lag;

// call sends a request and reads its answer; told is what its header says to people. An answer, also that there is nothing, has an etag:
// with that as seen, a change is refused if somebody else has changed the same. If the session has ended meanwhile, whoever is signed in proves it again.
const call = (...given) => own(() => ask(...given));

async function ask(request, headers, read, by, seen) {
  const behind = !request.changes && performance.now() - changed < lag;
  const response = await send(by || who.session, request, { ...headers, ...(seen && { "if-match": seen }), ...(behind && { "x-doorward-consistent": "true" }) });
  const etag = response.headers.get("ETag");
  if (request.changes && response.ok) changed = performance.now();
  try {
    const answer = read(response.text, response.ok);
    return Object.assign(answer, { etag, told: [followed(response.headers), warnings(response.headers)].filter(Boolean).join(" ") });
  } catch (error) {
    error.etag = etag;
    error.reason = response.headers.get("X-Doorward-Reason");
    error.parameter = response.headers.get("X-Doorward-Parameter");
    error.position = response.headers.get("X-Doorward-Position")?.split(":").map(Number);
    if (by && error.code === "SignatureDoesNotMatch") error.message = "The secret key is wrong.";
    if (response.ok || response.status >= 500 && !response.headers.has("Retry-After")) markUnknown(error, request);
    if (!by && await renewed(error)) return ask(request, headers, read, by, seen);
    throw error;
  }
}

// endedCodes are the errors for a session that is no longer valid.
const endedCodes = ["ExpiredToken", "InvalidClientTokenId", "InvalidAccessKeyId"];

// renewed has whoever is signed in prove it again, if an error says that the session has ended.
export async function renewed({ code, message, reason = "" }) {
  const ended = endedCodes.includes(code) && who.session.token;
  if (ended) await renew(reason === "AccountDisabled" && message);
  return !!ended;
}

// followed says how many sidecars decide by a change already that takes something away, and until when the others may
// decide without it.
function followed(headers) {
  const [, applied, all] = /^(\d+)\/(\d+)/.exec(headers.get("X-Doorward-Applied")) || [];
  if (!(all > 0)) return "";
  const behind = (headers.get("X-Doorward-Behind") || "").matchAll(/([^\s,;]+); until=([^\s,]+)/g);
  const late = Array.from(behind, ([, name, until]) =>
    `${decodeURIComponent(name)} might not apply the change until ${new Date(until).toLocaleTimeString()}.`);
  return applied === all && !late.length ? "" : [`${applied} of ${all} S3 servers have applied the change.`, ...late].join(" ");
}

// warnings say what a policy that was saved says and probably does not mean.
const warnings = (headers) => JSON.parse(headers.get("X-Doorward-Warnings") || "[]").map((text) => `Warning: ${text}`).join(" ");

const escapeCharacter = (c) => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0");

// escapePolicy writes the characters above U+00FF, which IAM rejects in a policy, as JSON escapes. It changes only strings, so that the
// store can still name a typographic quotation mark around one.
export const escapePolicy = (text) => text?.replace(/"(?:[^"\\]|\\.)*"/g, (string) =>
  string.replace(/\\.|([\u0100-\uffff])/g, (found, c) => (c ? escapeCharacter(c) : found)));

// query calls the IAM API, or the STS API for its actions.
export function query(Action, parameters = {}, by = undefined, seen = undefined) {
  const service = Action.startsWith("AssumeRole") ? "sts" : "iam";
  const policies = { PolicyDocument: escapePolicy(parameters.PolicyDocument), AssumeRolePolicyDocument: escapePolicy(parameters.AssumeRolePolicyDocument) };
  const body = encode({ Action, Version: service === "sts" ? "2011-06-15" : "2010-05-08", ...parameters, ...policies });
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  return call({ service, method: "POST", path: "/", body, changes: !/^(Get|List|Assume)/.test(Action) }, headers, readXML, by, seen);
}

// answers is the one way around the content policy, by which text never becomes markup.
const answers = globalThis.trustedTypes?.createPolicy("answer", { createHTML: (text) => text }) || { createHTML: String };

const foreign = (text) => new Refusal("Foreign", "The response is not from Doorward: " + text.slice(0, 200));

// parse reads a text as XML.
export const parse = (text) => new DOMParser().parseFromString(answers.createHTML(text), "text/xml").documentElement;

function readXML(text, ok) {
  const root = parse(text);
  const part = root.firstElementChild;
  const told = (name) => root.querySelector(name)?.textContent;
  if (!ok) throw told("Code") ? new Refusal(told("Code"), told("Message")) : foreign(text);
  const answer = part.nodeName.endsWith("Result") ? valueOf(part) : {};
  return typeof answer === "string" ? {} : answer;
}

// valueOf turns an element into its text, a list or an object. An empty list is an empty text.
function valueOf(node) {
  const children = [...node.children];
  if (!children.length) return node.textContent;
  if (["member", "entry"].includes(children[0].nodeName)) return children.map(valueOf);
  return Object.fromEntries(children.map((child) => [child.nodeName, valueOf(child)]));
}

// segment is one of a path. A user called . or .. is escaped twice, since browsers take such a segment for a folder.
const segment = (text) => escape(/^\.\.?$/.test(text) ? text.replaceAll(".", "%2E") : text);

/**
 * Calls the JSON API: v1("GET", ["users", name]).
 * @param {string} method
 * @param {string[]} path
 * @param {{parameters?: object, body?: object, by?: object, seen?: string}} [options]
 * @returns {Promise<any>}
 */
export function v1(method, path, { parameters = {}, body, by, seen } = {}) {
  const request = {
    service: "iam", method, path: "/v1/" + path.map(segment).join("/"), query: encode(parameters), body: body && JSON.stringify(body),
    changes: method !== "GET" && !["explain", "check", "preview", "replay", "start", "finish"].includes(path.at(-1)), // which only ask
    isDryRun: parameters.dry_run || body?.dry_run,
  };
  return call(request, body && { "content-type": "application/json" }, readJSON, by, seen);
}

/**
 * Reads, sets or deletes the policy of a bucket. These are S3 operations that the store serves.
 * @type {(method: string, bucket: string, body?: string, seen?: string, headers?: object) => Promise<{text: string, etag?: string}>}
 */
export const bucketPolicy = async (method, bucket, body = "", seen = undefined, headers = {}) => call({ service: "s3", method, path: "/" + segment(bucket), query: "policy=", body, changes: method !== "GET" },
  { ...headers, "content-type": "application/json", "x-amz-content-sha256": await digest(body) }, (text, ok) => (ok ? { text } : readXML(text, ok)), undefined, seen);

// decide returns the effect of a request by the caller: ALLOW, DENY, or NEED if it depends on a fact such as the address.
export const decide = async (action, resource, context) => (await v1("POST", ["caller", "explain"], { body: { action, resource, context } })).effect;

// mayCall asks the store whether the caller may do something, before it is tried: what is refused stands in a list that people read.
export const mayCall = async (action, resource, context) => await decide(action, resource, context) !== "DENY";

// mayAsk asks the same of an action of IAM on the caller itself.
export const mayAsk = async (action) => may(action) || might(action) && mayCall(action, who.arn);

function readJSON(text, ok) {
  let answer;
  try {
    answer = JSON.parse(text);
  } catch {
    throw foreign(text);
  }
  if (!ok) throw new Refusal(answer.error.code, answer.error.message);
  return answer;
}

// each yields the records of a list of the IAM API, and asks for the next page when it comes to it.
export async function* each(action, list, parameters = {}) {
  let Marker;
  do {
    const answer = await query(action, { MaxItems: 1000, ...parameters, Marker });
    yield* answer[list] || [];
    Marker = answer.Marker;
  } while (Marker);
}

// list yields the records of a list of /v1 in the same way. The first page is short, since it is often all that is looked at.
export async function* list(path, name, parameters = {}, by) {
  let Marker, MaxItems = 100;
  do {
    const answer = await v1("GET", path, { by, parameters: { MaxItems, ...parameters, Marker } });
    yield* answer[name];
    [Marker, MaxItems] = [answer.marker, 1000];
  } while (Marker);
}

// all collects a list, or as many of its records as are wanted.
export async function all(records, most = Infinity) {
  const collected = [];
  for await (const record of records) if (collected.push(record) >= most) break;
  return collected;
}

// ways are those to sign in beside access keys.
/** @type {{account?: string, directory?: boolean, providers?: {arn: string, name: string}[]}} */
export let ways = {};
export async function learn() {
  const account = new URLSearchParams(location.search).get("account") || undefined;
  ways = await v1("GET", ["sign-in"], { by: nobody, parameters: { account } }).then((told) => ({ ...told, account })).catch(() => ({}));
}

// ready makes sure that the server answers, and reads its clock.
async function ready() {
  const answer = await fetchRead("/readyz", { cache: "no-store" }).catch(() => undefined);
  if (!answer) throw unreachable();
  if (!answer.ok) throw new Refusal("NotReady", await answer.text());
  skew = Date.parse(answer.headers.get("Date")) - Date.now();
}

// isKey reports whether a name is an access key that the store has generated.
const isKey = (id) => /^A[KS]IA[A-Z0-9]{12,}$/.test(id);

// signIn exchanges a secret key, or with the way "directory" a password, for temporary credentials, which are all
// that is kept. Whoever renews a session is asked by the directory of the same account. The secret key of an access key is
// never sent, whatever the way. start replaces assume for a session that is not for this tab.
export async function signIn(id, secret, way, start = assume) {
  if (way === "directory" && isKey(id)) throw new Refusal("AccessDenied", `${id} is an access key. Choose "Doorward user or access key".`);
  if (way === "directory") return start("LDAPIdentity", { LDAPUsername: id, LDAPPassword: secret, ConfigName: who ? who.arn.split(":")[4] : ways.account }, { name: id, way });
  const own = await credentials(id, secret);
  try {
    await start("", { RoleSessionName: "console" }, { name: id }, own);
  } catch (error) {
    if (["SignatureDoesNotMatch", "InvalidClientTokenId"].includes(error.code) && error.reason !== "AccountDisabled") {
      const other = ways.directory ? " To use your LDAP password, choose that sign-in method." : "";
      const key = isKey(id) ? "" : " If you received an access key with your secret key, enter the access key instead of your user name.";
      throw new Refusal(error.code, "The access key or the secret key is wrong, or the key is disabled or has expired." + key + other);
    }
    if (error.code !== "AccessDenied" || start !== assume) throw error;
    // The store gives this key no sessions. It signs by itself then, until the page is left.
    await become({ name: id }, own);
  }
}

// requestSession gets temporary credentials from a call of STS.
export async function requestSession(proof, parameters, by = nobody) {
  await ready();
  return (await query("AssumeRole" + (proof && "With" + proof), parameters, by)).Credentials;
}

// assume gets temporary credentials, and goes on with them.
export async function assume(proof, parameters, about, by = nobody) {
  const given = await requestSession(proof, parameters, by);
  await begin({ ...about, id: given.AccessKeyId, secret: given.SecretAccessKey, token: given.SessionToken, expires: given.Expiration, skew });
}

// begin takes on a session. One that is renewed, or resumed by a reload, stays in the account that it was in.
async function begin(kept) {
  const account = kept.account ?? who?.session.account;
  await become(kept, await credentials(kept.id, kept.secret, kept.token), account);
  sessionStorage.setItem("session", JSON.stringify({ ...kept, account }));
}

async function become({ name, way, signOutURL, expires }, credentials, account) {
  const session = { ...credentials, account };
  who = { ...await v1("GET", ["caller"], { by: session }), name, way, signOutURL, expires, session };
}

// enter has all that follows be about another account, or without one about the caller's own again.
export async function enter(account) {
  await become(who, who.session, account);
  const kept = sessionStorage.getItem("session");
  if (kept) sessionStorage.setItem("session", JSON.stringify({ ...JSON.parse(kept), account }));
}

// resume takes up the session of this tab, if it has one that still holds.
export async function resume() {
  const kept = JSON.parse(sessionStorage.getItem("session"));
  if (!kept) return;
  skew = kept.skew;
  await begin(kept).catch((error) => error.code === "Unreachable" || sessionStorage.removeItem("session")); // not what proves a new sign-in
}

/**
 * Resolves like a promise, or to undefined after five seconds.
 * @type {<T>(promise: Promise<T>) => Promise<T | undefined>}
 */
export const withTimeout = (promise) => Promise.race([promise, new Promise((resolve) => setTimeout(resolve, 5000))]);

/**
 * Forgets everything at once, and revokes the session. Resolves to whether the store has confirmed that no session remains valid.
 * @type {() => Promise<boolean>}
 */
export async function signOut() {
  const by = { ...who.session, account: undefined };
  sessionStorage.clear();
  who = undefined;
  if (!by.token) return true;
  // Unlike v1, ask also returns if the next user has signed in meanwhile.
  const revocation = ask({ service: "iam", method: "DELETE", path: "/v1/caller/session", query: "", changes: true }, {}, readJSON, by);
  return !!await withTimeout(revocation.catch((error) => endedCodes.includes(error.code)));
}

/**
 * Leaves for the identity provider, which ends its own session and returns.
 * @type {(signOutURL: string) => void}
 */
export function signOutAtProvider(signOutURL) {
  sessionStorage.setItem("attempt", JSON.stringify({ back: location.search })); // returns to the same account's page
  location.assign(signOutURL);
}
