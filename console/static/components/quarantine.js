// The quarantine of a leaked access key, or of the sign-ins with a stolen password.

import { may, v1 } from "../api.js";
import { dialog, reveal } from "../form.js";
import { button, code, element, note } from "../view.js";
import { dayOf } from "./expiration.js";
import { keyReview } from "./keyreview.js";
import { ifLost } from "./outcome.js";

/**
 * Returns the texts for a key, or for the sign-ins of an LDAP or SSO user.
 * @param {string} id
 * @param {boolean} isUser
 */
const textsFor = (id, isUser) => (isUser ? {
  question: `Quarantine the sign-ins of ${id}?`,
  purpose: "Use this if the password was stolen. The user's sessions and everything that they issued, "
    + "such as service accounts and links, stop working immediately.",
  since: "Credentials from before this day keep working.",
  done: "The sign-ins are quarantined",
  next: `${id} can sign in again, and recover a service account by replacing its secret.`,
} : {
  question: `Quarantine the access key ${id}?`,
  purpose: "Use this if the key has leaked. The key and everything that it issued stop working immediately.",
  since: "Credentials that the key issued before this day keep working.",
  done: "The key is quarantined",
  next: `${id} no longer works. Replace it or its secret.`,
});

/**
 * Shows why a quarantine is rejected. The store's message has the remedies, with commands in backticks.
 * @param {Error & {reason?: string}} error
 */
const rejection = ({ message, reason }) => element("div", { class: "stack" },
  element("p", { class: "problem" }, message.split("`").map((text, i) => (i % 2 ? code(text) : text))),
  reason === "LastAdministrator" &&
    note("To replace your key safely, create a new access key, sign in with it, and then quarantine this key."));

/**
 * Replaces the access keys of a tenant's root user, and shows the new key.
 * @param {string} account
 * @param {() => void} again
 */
export async function replaceRootKey(account, again) {
  const made = await dialog({
    title: `Replace the root key of account ${account}?`, verb: "Replace", danger: true, again,
    text: "All access keys and sessions of the root user stop working immediately. The account's users keep working. "
      + "If a key has leaked, also quarantine it, which ends the credentials that it issued.",
    run: () => v1("POST", ["accounts", account, "root-key"])
      .catch(ifLost("The root user may now have a key that no one has seen. Choose Replace again.")),
  });
  if (!made) return;
  await reveal("New access key of the root user", { ...made, about: `Deleted: ${made.replaced.join(", ")}` });
}

/**
 * Shows the result of a quarantine, with the next steps.
 * @param {string} id
 * @param {Record<string, any>} result
 * @param {() => void} again
 * @param {() => Promise<any>} endOthers repeats the quarantine with the credentials that need confirmation
 */
async function conclude(id, result, again, endOthers) {
  const ended = result.credentials.filter((/** @type {any} */ one) => one.outcome === "ended");
  const rootKey = ended.find((/** @type {any} */ one) => one.kind === "access key" && !one.user);
  const texts = textsFor(id, result.sign_ins);
  const isPartial = result.unconfirmed > 0;
  const second = await dialog({
    title: result.unconfirmed + result.left > 0 ? "Some credentials still work" : texts.done,
    text: [
      isPartial && "The credentials that need confirmation still work, because others may depend on them.",
      `${texts.next} A quarantine does not reverse changes: undo them under Logs, Changes.`,
      ended.some((/** @type {any} */ one) => one.kind === "SCIM token") &&
        "Offboarding has stopped. Give the identity provider a new SCIM token.",
      rootKey && may("doorward:ReplaceAccountRootKey") &&
        element("div", { class: "buttons" },
          button("Replace the root key", () => replaceRootKey(rootKey.account, again))),
      keyReview(result, false),
    ].filter(Boolean),
    verb: "Close",
    run: () => {},
    ...(isPartial && { verb: "End them too", not: "Close", danger: true, again, run: endOthers }),
  });
  return isPartial && second ? conclude(id, second, again, endOthers) : second;
}

/**
 * Shows what a key has issued and done, and quarantines it after a confirmation.
 * @param {string} id
 * @param {() => void} again
 * @param {{sign_ins?: boolean}} [selection] with sign_ins, id is the name of an LDAP or SSO user
 */
export async function quarantine(id, again, selection = {}) {
  /** @type {(day: string, options: object) => Promise<any>} */
  const send = (day, options) => v1("POST", ["access-keys", id, "quarantine"], {
    body: {
      since: day ? new Date(day + "T00:00:00").toISOString() : undefined, review: true, ...selection, ...options,
    },
  });
  const reach = await send("", { dry_run: true }).catch((error) => error);
  const texts = textsFor(id, selection.sign_ins || reach.sign_ins);
  const title = texts.question;
  if (reach instanceof Error) return dialog({ title, text: rejection(reach), verb: "Close", run: () => {} });
  const listed = element("div", { "aria-live": "polite" }, keyReview(reach, true));
  /** @param {{target: HTMLInputElement}} event */
  const preview = async ({ target }) => {
    const day = target.value, limited = await send(day, { dry_run: true }).catch((error) => error);
    if (day !== target.value) return; // a later preview replaces this one
    listed.replaceChildren(limited instanceof Error ? rejection(limited) : keyReview(limited, true));
  };
  let since = "";
  const result = await dialog({
    title,
    text: `${texts.purpose} You can undo this under Logs, Changes, but sessions and join tokens stay revoked.`,
    fields: [
      {
        name: "since", label: "Leaked since", type: "date", max: dayOf(Date.now()), oninput: preview,
        hint: `${texts.since} Leave empty if you are not sure.`,
      },
      reach.unconfirmed > 0 && {
        name: "others", label: "Credentials that others depend on",
        boxes: [["yes", "Also end those that need confirmation"]],
      },
      { part: listed },
    ].filter(Boolean),
    verb: "Quarantine",
    danger: true,
    again,
    run: ({ since: day, others = [] }) => {
      since = day;
      return send(day, { other_users: others.length > 0 });
    },
  });
  return result && conclude(id, result, again, () => send(since, { other_users: true }));
}

/**
 * Quarantines a key or session of which only the ID is known. The operator finds those of all accounts.
 * @param {() => void} again
 */
export async function quarantineByID(again) {
  const given = await dialog({
    title: "Quarantine a leaked key", verb: "Review",
    text: "The next step shows what the quarantine would end. Nothing is changed yet.",
    fields: [{ name: "id", label: "Access key ID", required: true }],
    run: ({ id }) => ({ id: id.trim() }),
  });
  return given && quarantine(given.id, again);
}

/**
 * Returns the button that enables a quarantined key with its old secret.
 * @param {string} id
 * @param {(body: object) => Promise<any>} update
 * @param {() => void} again
 */
export const liftQuarantine = (id, update, again) => button("Lift quarantine", () => dialog({
  title: `Lift the quarantine of ${id}?`, verb: "Lift quarantine", danger: true, again, done: "Done.",
  text: "The old secret works again, also for anyone who has stolen it. Do this only after a false alarm.",
  run: () => update({ status: "Active", lift_quarantine: true }),
}));
