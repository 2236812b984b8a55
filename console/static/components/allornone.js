// Actions of several calls. Each takes effect as a whole, or its error names what was done and what was not.

import { listed } from "../view.js";

/** @param {string} item */
const nameOf = (item) => item.split("/").pop();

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
  const ordered = [...items.filter(isNew), ...items.filter((one) => !isNew(one))]; // only new ones hit a limit
  const added = [];
  try {
    for (const item of ordered) {
      await add(item).catch(async (/** @type {any} */ error) => {
        const isSaved = error.isUnknown && isNew(item) && (await list().catch(() => [])).includes(item);
        if (!isSaved) throw error;
      });
      added.push(item);
    }
  } catch (/** @type {any} */ error) {
    const remaining = [];
    for (const item of added) {
      const isRemoved = isNew(item) && await remove(item).then(() => true, () => false);
      if (!isRemoved) remaining.push(nameOf(item));
    }
    error.message = `${nameOf(ordered[added.length])}: ${error.message}`;
    if (remaining.length) error.message += ` These may still be saved: ${listed(remaining)}.`;
    else error.message += error.isUnknown ? " The others were not saved." : " Nothing was changed.";
    throw error;
  }
}

/**
 * Completes a new record, and deletes the record again if that fails.
 * @param {string} name
 * @param {Function} rest
 * @param {Function} remove
 */
export const whole = (name, rest, remove) => rest().catch(async (error) => {
  await remove(name).catch(() => {
    const partial = new Error(`${name} was created only in part, and could not be deleted. ${error.message}`);
    throw Object.assign(partial, { isUnknown: error.isUnknown });
  });
  if (error.isUnknown) error.message += ` ${name} was deleted again.`;
  throw error;
});

/**
 * Runs steps that cannot be undone, and returns the result of the last.
 * @param {[string, (previous: any) => any][]} steps each with a name such as "delete version v1"
 */
export async function inSteps(steps) {
  const names = steps.map(([name]) => name);
  let result;
  for (const [i, [, run]] of steps.entries()) {
    try {
      result = await run(result);
    } catch (/** @type {any} */ error) {
      const rest = names.slice(error.isUnknown ? i + 1 : i);
      if (i > 0) error.message += ` Done: ${listed(names.slice(0, i))}.`;
      if (error.isUnknown && names.length > 1) error.message += ` Unknown: ${names[i]}.`;
      if (rest.length > 0 && rest.length < names.length) error.message += ` Not done: ${listed(rest)}.`;
      throw error;
    }
  }
  return result;
}
