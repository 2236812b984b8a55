// Merges the store's two sources of changes into one log, newest first.
//
// The history has the effects of each change, also of changes that the store made by itself. The audit log has each
// call with its key and address, also calls whose effects the history does not retain, such as a new join token. A
// call and its changes have the same request ID.

/** @typedef {import("./phrase.js").Entry} Entry */

// Both sources are in the order of commits, which for concurrent calls differs from the order of their times.
const maxDisorder = 2000; // milliseconds

/** A reader of pages of records, which holds the unread records of the current page. */
class Cursor {
  /** @param {AsyncIterator<any[]> | Iterator<any[]>} pages */
  constructor(pages) {
    this.pages = pages;
    this.unread = /** @type {any[]} */ ([]);
  }

  /** Returns the next record without consuming it, or undefined after the last record. */
  async peek() {
    while (!this.unread.length) {
      const { done, value } = await this.pages.next();
      if (done) return undefined;
      this.unread = [...value];
    }
    return this.unread[0];
  }

  /**
   * Returns the unread record of the same request as a record of the other source. It may be on a later page.
   * @param {{request?: string, time: string}} other
   */
  async findUnread({ request, time }) {
    while (request) {
      const found = this.unread.find((record) => record.request === request);
      if (found || Date.parse(this.unread.at(-1)?.time) < Date.parse(time) - maxDisorder) return found;
      const { done, value } = await this.pages.next();
      if (done) break;
      this.unread.push(...value);
    }
    return undefined;
  }
}

const maxEffects = 200; // as the store lists for one change

/**
 * Merges the changes of one request into one.
 * @param {any[]} changes newest first
 */
export function mergeChanges(changes) {
  if (changes.length < 2) return changes[0];
  const effects = [...changes].reverse().flatMap((change) => change.effects);
  const omitted = changes.reduce((sum, { more = 0 }) => sum + more, Math.max(0, effects.length - maxEffects));
  const names = Object.assign({}, ...changes.map((change) => change.account_names));
  return { ...changes[0], effects: effects.slice(0, maxEffects), more: omitted || undefined, account_names: names };
}

/**
 * Consumes the next change and the adjacent changes of the same request.
 * @param {Cursor} changes
 */
async function takeRequest(changes) {
  const taken = [changes.unread.shift()], { request } = taken[0];
  while (request && (await changes.peek())?.request === request) taken.push(changes.unread.shift());
  return mergeChanges(taken);
}

/**
 * Yields an entry for the changes of each request, with its call, and an entry for each call without a change.
 * @param {AsyncIterator<any[]> | Iterator<any[]>} callPages
 * @param {AsyncIterator<any[]> | Iterator<any[]>} changePages
 * @returns {AsyncGenerator<Entry>}
 */
export async function* mergeLogs(callPages, changePages) {
  const calls = new Cursor(callPages), changes = new Cursor(changePages);
  const callOf = new Map(); // by the request IDs that the history has
  for (;;) {
    const [call, change] = await Promise.all([calls.peek(), changes.peek()]);
    if (change && !(Date.parse(call?.time) > Date.parse(change.time))) {
      const cause = callOf.get(change.request) || await calls.findUnread(change);
      if (change.request) callOf.set(change.request, cause);
      yield { call: cause, change: await takeRequest(changes) };
    } else if (call) {
      calls.unread.shift();
      const hasChange = call.outcome === "ok" && (callOf.has(call.request) || await changes.findUnread(call));
      if (hasChange) callOf.set(call.request, call);
      else yield { call };
    } else {
      return;
    }
  }
}
