// Reads the log of changes from the audit log and the history. The store limits both to what the caller may see.

import { may, v1, who } from "../api.js";
import { mergeChanges, mergeLogs } from "../merge.js";
import { describeEntry } from "../phrase.js";

/** @typedef {import("../phrase.js").Entry} Entry */

/**
 * @typedef {object} Query
 * @property {string} [show] "" for changes, "unchanged", "refusals" or "all"; with a user also "by" or "done"
 * @property {string} [search]
 * @property {string} [user] selects the entries by or about this user
 * @property {string} [about] selects the changes to a record, such as group/staff
 * @property {string} [accessKey] selects the calls that this key signed, or a credential that it issued
 */

// mayRead are the permissions of which any one opens the log of changes.
export const mayRead = ["doorward:ReadAudit", "doorward:ReadAccountAudit"];

const pageSize = 50;

/**
 * Names a caller so that no caller passes for another: names have neither spaces nor slashes.
 * @param {string} [arn]
 */
export function caller(arn = "") {
  if (arn && !arn.startsWith("arn:")) return arn; // a description, such as "another account"
  const [kind, ...names] = arn.split(":").slice(5).join(":").split("/");
  if (kind === "root") return "Root user";
  if (kind === "assumed-role") return names.join("/"); // the role and its session
  if (kind === "federated-user") return names[0] + " (federated)";
  return names.at(-1) || "Anonymous";
}

/**
 * Names a caller with its account, unless that is the current one. Each account has a root user, for example.
 * @param {string} [arn]
 * @param {(id: string) => string} [nameAccount]
 */
export function callerWithAccount(arn = "", nameAccount = String) {
  const account = arn.split(":")[4];
  return caller(arn) + (account && account !== who.account ? ` of ${nameAccount(account)}` : "");
}

/** @param {Entry} entry */
export const recordOf = ({ call, change }) => change || call;

/**
 * Words an entry, with the names of accounts in place of their numbers.
 * @param {Entry} entry
 * @param {(id: string) => string} nameAccount
 */
export function wordEntry(entry, nameAccount) {
  const { text, remark } = describeEntry(entry);
  // A deleted account has its name only in the change.
  const nameOf = (id) => entry.change?.account_names?.[id] || nameAccount(id);
  const withNames = (words) => words?.replace(/\baccount (\d{12})\b/g, (_, id) => `account ${nameOf(id)}`);
  return { text: withNames(text), remark: withNames(remark) };
}

/** @param {any} call */
const isSignOut = ({ action, parameters, access_key: key }) =>
  action === "DELETE /v1/caller/session" || action === "DELETE /v1/sessions/{key}" && parameters?.AccessKeyId === key;

/**
 * Signing in and out does not count as a change. A node of an earlier release reports only the index of a call, also
 * for a new session.
 * @param {any} call
 */
const hasChanged = (call) => !isSignOut(call)
  && (call.changed || call.index > 0 && !/^(AssumeRole|GetSessionToken$|GetFederationToken$)/.test(call.action));

/**
 * Returns the calls of a page of the cluster's audit log, with the field changed as in the account's audit log.
 * @param {{entries: any[], changes?: number[]}} page
 */
const listCalls = ({ entries, changes = [] }) =>
  entries.map(({ record }) => ({ ...record, changed: changes.includes(record.sequence) }));

/** Returns a filter that passes one record of each call. A call has a record for each of its commits. */
function firstOfItsCall() {
  const seen = new Set();
  return (/** @type {any} */ { request, action, outcome, parameters }) => {
    const key = JSON.stringify([request, action, outcome, parameters]);
    return !request || !seen.has(key) && !!seen.add(key);
  };
}

/** @param {Query} query */
const callFilters = ({ show = "", search, user, accessKey }) => ({
  search,
  show: { "": "changes", by: "changes", done: "changes", refusals: "refused" }[show],
  derived_from: accessKey,
  [["by", "refusals", "unchanged"].includes(show) ? "caller" : "user"]: user,
});

/**
 * Applies the filters that the store does not have.
 * @param {Entry} entry
 * @param {Query} query
 */
function isWanted(entry, { show, user }) {
  const isChange = entry.change || hasChanged(entry.call);
  if (show === "all" || show === "refusals") return true;
  if (show === "unchanged") return !isChange && entry.call.outcome === "ok";
  return isChange && (show !== "done" || caller(recordOf(entry).caller) !== user);
}

/**
 * A node can lack one of the two sources, and a policy can deny one of them. The log then shows the other.
 * @param {any} error
 */
const isUnreadable = (error) => ["AccessDenied", "NotFound"].includes(error.code);

/** A search in the log of changes. */
export class ChangeSearch {
  /**
   * @param {Query} query
   * @param {{isOverview?: boolean, account?: string}} options an overview reads only one page of each source;
   * account is another account, in which the operator searches
   */
  constructor(query, { isOverview = false, account } = {}) {
    this.query = query;
    this.isOverview = isOverview;
    this.by = account ? { ...who.session, account } : undefined;
    this.readsCalls = !query.about && mayRead.some(may);
    this.historyStart = ""; // set on the last page of the history, if older changes have expired
    this.gaps = new Set(); // sentences about entries that may be missing
    this.sequence = 0; // of the newest call that was read
    this.nearby = { changes: [], from: Infinity, to: 0 }; // the page of the history that addChange read last
  }

  /** Yields the entries, newest first. */
  async* readEntries() {
    const { show = "", search, user, accessKey } = this.query;
    const readsHistory = !accessKey && ["", "done", "all"].includes(show);
    const isComplete = readsHistory && !search && !user; // no call has a change that the merge misses
    for await (const entry of mergeLogs(this.readCalls(), readsHistory ? this.readChanges() : [].values())) {
      if (isWanted(entry, this.query)) yield isComplete ? entry : await this.addChange(entry);
    }
  }

  /** Returns the entries of the calls since the last read, oldest first. It needs doorward:ReadAudit. */
  async readNewer() {
    const parameters = { ...callFilters(this.query), after: this.sequence, limit: 1000 };
    const page = await v1("GET", ["audit"], { parameters });
    this.sequence = Math.max(this.sequence, page.next || 0);
    const wanted = listCalls(page).filter(firstOfItsCall()).map((call) => ({ call }))
      .filter((entry) => isWanted(entry, this.query));
    return this.addChanges(wanted);
  }

  /** Yields pages of the audit log. */
  async* readCalls() {
    if (!this.readsCalls) return;
    const isFirst = firstOfItsCall();
    for (let position, limit = pageSize; ; limit = 500) {
      const { records, next } = await this.fetchCalls(position, limit);
      yield records.filter(isFirst);
      position = next;
      if (!position || this.isOverview) return;
    }
  }

  /**
   * @param {number | string | undefined} position
   * @param {number} limit
   */
  async fetchCalls(position, limit) {
    const filters = callFilters(this.query);
    if (!may("doorward:ReadAudit")) {
      const parameters = { ...filters, Marker: position, MaxItems: limit };
      const { records, marker } = await v1("GET", ["account", "audit"], { parameters });
      return { records, next: marker };
    }
    const parameters = { ...filters, before: position, limit };
    const page = await v1("GET", ["audit"], { parameters });
    if (!position) this.sequence = page.sequence;
    if (page.incomplete) this.gaps.add("The audit log of this node lacks the newest calls. Use another node.");
    return { records: listCalls(page).reverse(), next: page.next };
  }

  /** Yields pages of the history. */
  async* readChanges() {
    const { search, user, about = user && "user/" + user } = this.query;
    for (let Marker; ;) {
      const page = await this.fetchChanges({ search, about, Marker });
      this.historyStart = page.since || "";
      yield page.changes;
      Marker = page.marker;
      if (!Marker || this.isOverview) return;
    }
  }

  /** @param {object} filters */
  async fetchChanges(filters) {
    try {
      const parameters = { MaxItems: pageSize, brief: true, ...filters };
      const page = await v1("GET", ["history"], { by: this.by, parameters });
      if (page.told) this.gaps.add(page.told);
      return { ...page, changes: page.changes.map((one) => ({ ...one, time: one.precise_time || one.time })) };
    } catch (error) {
      if (!this.readsCalls || !isUnreadable(error)) throw error;
      this.gaps.add(`The history could not be read, so only calls are listed, without Undo. ${error.message}`);
      return { changes: [] };
    }
  }

  /**
   * Adds its change to the entry of a call. A change has the time of its call, so one page of the history serves
   * the calls before it too.
   * @param {Entry} entry
   * @returns {Promise<Entry>}
   */
  async addChange({ call, change }) {
    if (change || !hasChanged(call)) return { call, change };
    const time = Date.parse(call.time);
    if (time <= this.nearby.from || time > this.nearby.to) {
      const { changes, marker } = await this.fetchChanges({ to: call.time });
      this.nearby = { changes, from: marker ? Date.parse(changes.at(-1)?.time || call.time) : 0, to: time };
    }
    return { call, change: mergeChanges(this.nearby.changes.filter(({ request }) => request === call.request)) };
  }

  /** @param {Entry[]} entries oldest first */
  async addChanges(entries) {
    const completed = [];
    for (const entry of [...entries].reverse()) completed.push(await this.addChange(entry));
    return completed.reverse();
  }
}
