// Suspensions of SSO and LDAP users, and the changes that cause them.

import { might, v1 } from "../api.js";
import { dialog } from "../form.js";
import { badge, code, element, note, state, when } from "../view.js";
import { faultBadge } from "./credential.js";

/** @typedef {{cause: string, reason: string, since?: string, remedy: string}} Suspension */
/** @typedef {{role?: string, trust?: string, provider?: string}} Change */

/** The maximum number of service accounts that a dialog lists. */
const maxListed = 20;

/** @param {Suspension} suspension */
const explain = ({ since, reason }) => [since && ["since ", when(since), ", "], `because ${reason}.`];

/**
 * keyState is the status of an access key or service account.
 * @param {{status: string, state?: string, quarantined?: boolean, suspension?: Suspension}} key
 */
export function keyState({ status, state: current, quarantined, suspension }) {
  if (quarantined) return badge("Quarantined", "bad");
  if (!suspension || status !== "Active") return faultBadge(current) || state(status);
  return [badge("Suspended", "bad"), element("p", { class: "note" }, explain(suspension))];
}

/**
 * Adds to the response for a changed key why the key does not work, or expires before the date that it has.
 * @param {Record<string, any>} key
 */
export function explainKey(key) {
  const isStopped = key.status === "Active" && key.state && key.state !== "active";
  const obstacle = isStopped ? `The key does not work: ${key.state}.`
    : key.status === "Active" && key.fixed_expires !== undefined
      && `Because of the maximum key age, the key expires on ${new Date(key.expires).toLocaleDateString()}.`;
  return { ...key, told: [obstacle, key.told].filter(Boolean).join(" ") };
}

/**
 * suspensionNotice explains a suspension, and what ends it.
 * @param {string} name
 * @param {Suspension} suspension
 */
export const suspensionNotice = (name, suspension) => element("p", { class: "warning" },
  `${name} is suspended `, explain(suspension), " Service accounts and links do not work. Nothing is deleted. ",
  suspension.remedy.split("`").map((part, i) => (i % 2 ? code(part) : part)));

/**
 * affected lists the service accounts that a change suspends. It is empty if the caller can list none.
 * @param {Change} change
 */
async function affected(change) {
  if (!might("doorward:ListServiceAccounts")) return [];
  const preview = v1("POST", ["suspensions", "preview"], { body: change });
  const { count, service_accounts: all } = await preview
    .catch((error) => (error.code === "AccessDenied" ? { count: 0 } : Promise.reject(error)));
  if (!count) return [];
  const listed = all.slice(0, maxListed);
  return ["These service accounts of SSO users will be suspended:",
    element("ul", {}, listed.map((s) => element("li", {}, code(s.access_key_id), ` of ${s.user}`))),
    ...(count > listed.length ? [note(`And ${count - listed.length} more.`)] : [])];
}

/**
 * confirmSuspensions opens a dialog if a change suspends service accounts, and throws unless the user confirms.
 * @param {Change} change
 */
export async function confirmSuspensions(change) {
  const text = await affected(change);
  let isConfirmed = text.length === 0;
  const run = () => { isConfirmed = true; };
  if (!isConfirmed) await dialog({ title: "Suspend service accounts?", text, verb: "Suspend", danger: true, run });
  if (!isConfirmed) throw new Error("Nothing was changed.");
}
