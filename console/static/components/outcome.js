// Finds out what a change has done after its response was lost.

import { now, who } from "../api.js";
import { dialog } from "../form.js";
import { code, element, listed, renew, when } from "../view.js";

/** @typedef {{access_key_id: string, created: string}} Key */

/** The attempts whose outcome is still unknown. A later attempt looks for their results before it sends anything. */
const unsettled = new Map();

/** @param {any} subject */
const idOf = (subject) => JSON.stringify([who.arn, who.account, subject]);

/**
 * Returns a function that reports whether a record was created during a request that has just failed.
 * @param {number} sent
 */
function during(sent) {
  const from = sent - 2000, to = now().getTime() + 30000; // clocks are compared in seconds, and a commit can be late
  return (/** @type {string} */ created) => Date.parse(created) >= from && Date.parse(created) <= to;
}

/**
 * Sends a change. After a lost response, it returns the result that find reads from the store, if there is one.
 * @param {any} request identifies the change, with all its values
 * @param {() => Promise<any>} send
 * @param {(isNew: (created: string) => boolean) => Promise<any>} find
 */
export async function sendOnce(request, send, find) {
  const id = idOf(request), sent = now().getTime();
  const recover = () => unsettled.has(id) && find(unsettled.get(id)).catch(() => undefined);
  const result = await recover() || await send().catch(async (error) => {
    if (!error.isUnknown) throw error;
    unsettled.set(id, during(sent));
    return await recover() || Promise.reject(error);
  });
  unsettled.delete(id);
  return result;
}

/**
 * Returns a handler that adds advice to the error of a change whose outcome is unknown.
 * @param {string} advice
 */
export const ifLost = (advice) => (/** @type {any} */ error) => {
  if (error.isUnknown) error.message += " " + advice;
  throw error;
};

/**
 * Creates a key with a secret. After a lost response, it names the keys that are new, and offers to disable them.
 * @param {string} owner
 * @param {object} calls
 * @param {(() => Promise<Key[]>) | false} calls.list false if the caller is not allowed to list the owner's keys
 * @param {() => Promise<any>} calls.create
 * @param {(id: string) => Promise<any>} calls.disable
 * @param {boolean} [calls.isRotation] the offer includes another attempt
 */
export async function issueKey(owner, calls) {
  const { list, create, disable, isRotation } = calls, id = idOf(owner);
  if (list && unsettled.has(id)) {
    const unseen = (await list()).filter(unsettled.get(id));
    unsettled.delete(id);
    if (unseen.length) await offerToDisable(unseen, disable, isRotation);
  }
  const known = list && await list().then((keys) => keys.map((key) => key.access_key_id), () => undefined);
  const sent = now().getTime();
  return create().catch(async (error) => {
    if (error.isUnknown && known) {
      const isNew = during(sent), isUnseen = (key) => !known.includes(key.access_key_id) && isNew(key.created);
      unsettled.set(id, isUnseen);
      if ((await list().catch(() => [])).some(isUnseen)) return issueKey(owner, calls);
    }
    return ifLost("A new key may exist, whose secret no one has seen.")(error);
  });
}

/**
 * Returns only if the keys are disabled, and a rotation is to be repeated.
 * @param {Key[]} keys
 * @param {(id: string) => Promise<any>} disable
 * @param {boolean} [isRotation]
 */
async function offerToDisable(keys, disable, isRotation) {
  const ids = keys.map((key) => key.access_key_id);
  const isDisabled = await dialog({
    title: "The secret key was lost", verb: isRotation ? "Disable and rotate again" : "Disable the key", danger: true,
    text: [
      "The response with the new secret key did not arrive, and the secret cannot be shown again.",
      ...keys.map((key) =>
        element("p", {}, "The access key ", code(key.access_key_id), " was created on ", when(key.created), ".")),
    ],
    run: () => Promise.all(ids.map(disable)),
  });
  renew();
  if (!isDisabled) throw new Error(`The access key ${listed(ids)} was created, but no one has seen its secret.`);
  if (!isRotation) throw new Error(`The access key ${listed(ids)} was created, and is now disabled.`);
}
