// Makes several calls of one user action take effect together.

import { listed } from "../view.js";

/**
 * Adds items with one call each. If a call fails, it removes the items that were new, and names those that remain.
 * @param {string[]} items names or ARNs
 * @param {{list: () => Promise<string[]>, add: (item: string) => any, remove: (item: string) => any}} calls
 * list returns the items that are present
 */
export async function allOrNone(items, { list, add, remove }) {
  if (items.length < 2) return void await Promise.all(items.map(add));
  const present = await list().catch((error) => (error.code === "AccessDenied" ? undefined : Promise.reject(error)));
  const isNew = (/** @type {string} */ item) => !!present && !present.includes(item);
  const added = [];
  try {
    for (const item of [...items.filter(isNew), ...items.filter((one) => !isNew(one))]) { // only new ones hit a limit
      await add(item);
      added.push(item);
    }
  } catch (/** @type {any} */ error) {
    const remaining = [];
    for (const item of added) {
      const isRemoved = isNew(item) && await remove(item).then(() => true, () => false);
      if (!isRemoved) remaining.push(item.split("/").pop());
    }
    error.message += remaining.length ? ` Already saved: ${listed(remaining)}.` : " Nothing was changed.";
    throw error;
  }
}
