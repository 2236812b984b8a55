// Resolves account numbers to names.

import { all, list, may, v1, who } from "../api.js";

/** accountNames returns what names an account by its number. The operator of up to 1,000 accounts reads their names. */
export async function accountNames() {
  const known = who.operator && !who.session.account && may("doorward:ListAccounts")
    ? await all(list(["accounts"], "accounts", { MaxItems: 1000 }), 1000).catch(() => [])
    : [];
  const names = new Map(/** @type {[string, string][]} */ ([
    [who.account, who.account_name],
    ...known.map(({ id, name }) => [id, name || "First account"]),
  ]));
  return (id) => names.get(id) || id;
}

/**
 * Returns the name of a deleted account, as long as the history has it.
 * @param {string} id
 * @returns {Promise<string | undefined>}
 */
export async function findDeletedName(id) {
  const { changes } = await v1("GET", ["history"], { parameters: { about: `account/${id}`, MaxItems: 5, brief: true } })
    .catch(() => ({ changes: [] }));
  return changes.map((change) => change.account_names?.[id]).find(Boolean);
}
