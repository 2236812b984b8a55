// Service accounts: key pairs for applications, which a user manages with a key of its own.

import { all, list, v1, who } from "../api.js";
import { finder } from "../finder.js";
import { dialog, reveal, risky, sentenceField, toggle, wrong } from "../form.js";
import { asFolder, describeVerbs, strong } from "../sentence.js";
import { credentials } from "../sign.js";
import { policyView } from "../syntax.js";
import { badge, button, code, element, lastUse, note, section, since, when } from "../view.js";
import { expiry, instant, keyExpiry } from "./expiration.js";
import { levels, policyOf } from "./give.js";
import { ifLost, issueKey } from "./outcome.js";
import { documentField, laidOut } from "./permissions.js";
import { checkBucket, describeBucketDoubt, findBucket } from "./pickers.js";
import { liftQuarantine } from "./quarantine.js";
import { explainKey, keyState } from "./suspension.js";
import { undoHint } from "./undohint.js";

/** People of a directory or an identity provider have no secret key: their session manages them. */
export const serviceAccounts = () => (who.service_accounts ? accountsOf() : closed("Service accounts",
  "A service account is an access key for one application, with at most your permissions. Only you can manage it.",
  (by) => v1("GET", ["service-accounts"], { by }), (by) => accountsOf(who.user, by)));

/**
 * closed is a section that opens with the secret key of the caller, where a session does not do. Prove is a call that
 * the key may make, and show makes what comes in its place.
 * @param {string} heading
 * @param {string} text
 * @param {Function} prove
 * @param {Function} show
 */
export const closed = (heading, text, prove, show) => {
  const open = async () => {
    const by = await unlock(heading, prove);
    if (!by) return;
    const shown = Object.assign(show(by), { lock: () => shown.replaceWith(made) }); // see staySignedIn
    made.replaceWith(shown);
  };
  const made = element("section", {},
    element("h2", {}, heading),
    note(text),
    element("div", { class: "buttons" }, button("Open with your secret key", open)));
  return made;
};

/**
 * @param {string} heading
 * @param {Function} prove
 */
const unlock = (heading, prove) => dialog({
  title: "Your secret key", verb: "Open",
  text: `${heading} can be managed only with the access key ${who.name}, not with a console session. `
    + "The secret key is not saved, and is discarded when you leave this page.",
  fields: [{ name: "secret", label: "Secret key", type: "password", autocomplete: "current-password", required: true }],
  run: async ({ secret }) => {
    const by = await credentials(who.name, secret);
    await prove(by);
    return by;
  },
});

/**
 * accountsOf lists those of a user, with what the caller may do to them. By are the credentials that sign, if not those
 * of the session.
 * @param {string} [user]
 * @param {object} [by]
 */
export const accountsOf = (user, by) => section("Service accounts", async (again) => {
  const { service_accounts, manageable, ends } = await v1("GET", ["service-accounts"], {
    by, parameters: { user, MaxItems: 1 },
  });
  const create = manageable
    && element("div", { class: "buttons" }, button("Create a service account", () => createAccount(user, by, again)));
  if (!service_accounts.length) {
    return manageable
      && [note("No service accounts yet. Each is a key for one application, limited to the user's access."), create];
  }
  const cells = (account) => {
    const id = account.access_key_id, path = ["service-accounts", id];
    const about = [account.description || account.name || "", " ", describePolicy(account)];
    return [
      code(id),
      about,
      keyState(account),
      since(account.created),
      lastUse(account.last_used),
      keyExpiry(account),
      manageable && [
        account.quarantined ? liftQuarantine(id, (body) => v1("PATCH", path, { by, body }), again) : toggle(
          `the service account ${id}`,
          account.status,
          (status) => v1("PATCH", path, { by, body: { status } }).then(explainKey),
          again,
        ),
        button("Rotate", () => make({
          title: `Rotate the secret key of ${id}?`,
          text: "The old secret key stops working immediately.",
          verb: "Rotate",
          again,
          run: () => v1("POST", [...path, "rotate"], { by })
            .catch(ifLost(`${id} may now have a secret key that no one has seen. Choose Rotate again.`)),
        })),
        risky(
          "Delete",
          `the service account ${id}`,
          "The application loses access immediately. " + undoHint(by),
          () => v1("DELETE", path, { by }),
          again,
        ),
      ],
    ];
  };
  return [finder({
    key: "service-account",
    label: "Search service accounts",
    titles: ["Access key", "Description", "Status", "Created", "Last used", "Expires", ""],
    cells,
    records: (asked) => list(["service-accounts"], "service_accounts", { user, ...asked }, by),
    stored: true,
    name: (account) => account.access_key_id,
  }),
  ends && note(
    user ? `Unless ${user} signs in again, ` : "Unless you sign in again, ",
    "these service accounts expire on ",
    when(ends),
    ".",
  ),
  create];
});

/**
 * @param {string | undefined} user
 * @param {object | undefined} by
 * @param {() => void} again
 */
function createAccount(user, by, again) {
  const only = ["access", ...levels.map(([value]) => value)];
  const tiles = [
    ...levels, ["all", "Everything that the user can do", "No policy"], ["policy", "Custom", "A policy document"],
  ];
  return make({
    title: "Create a service account",
    again,
    text: "An access key for one application. It has at most the permissions of its user.",
    fields: [
      { name: "description", label: "Description", placeholder: "nightly backup" },
      { name: "access", label: "Permissions", tiles },
      { name: "bucket", label: "Bucket", placeholder: "All buckets of the user", find: findBucket, only },
      { name: "prefix", label: "Folder", placeholder: "The whole bucket", only },
      {
        ...documentField(), rows: 8, only: ["access", "policy"],
        hint: "A request must be allowed by this policy and by the user's policies.",
      },
      sentenceField,
      expiry,
    ],
    request: (values) => ({ ...values, bucket: values.bucket.trim(), prefix: asFolder(values.prefix) }),
    sentence: describeLimit,
    run: async (values) => {
      const { description, expires } = values, { document: policy, path } = await limitOf(values);
      const body = { user, description, policy, ...(expires && { expires: instant(expires) }) };
      const made = await issueKey(`service accounts of ${user}`, {
        list: () => all(list(["service-accounts"], "service_accounts", { user }, by)),
        create: () => v1("POST", ["service-accounts"], { by, body }),
        disable: (id) => v1("PATCH", ["service-accounts", id], { by, body: { status: "Inactive" } }),
      });
      const warning = policy ? made.told : "This key has all permissions of its user.";
      return { ...made, path, warning, told: "" };
    },
  });
}

/** @typedef {{access: string, bucket: string, prefix: string, policyDocument: string}} Limit */

/**
 * Returns the policy of a new service account, and the bucket or folder to which it is limited.
 * @param {Limit} limit
 * @returns {Promise<{document?: string, path?: string}>}
 */
async function limitOf({ access, bucket, prefix, policyDocument }) {
  if (access === "all") return {};
  if (access === "policy") return { document: policyDocument };
  if (prefix && !bucket) throw wrong("bucket", "Choose the bucket of this folder.");
  if (bucket) await checkBucket(bucket);
  const { problem, ...grant } = await policyOf(bucket ? { bucket, prefix, access } : { all_buckets: true, access });
  if (problem) throw wrong(/folder|prefix/i.test(problem) ? "prefix" : "bucket", problem);
  if (!grant.document) throw new Error("The policy could not be created. Try again.");
  return grant;
}

/** @param {Limit} limit */
async function describeLimit({ access, bucket, prefix }) {
  if (access === "all") return "The key will have all permissions of its user.";
  if (access === "policy") return "The key will be limited by the policy.";
  const place = !bucket ? "all buckets of its user" : prefix ? `${bucket}/${prefix}` : bucket;
  const doubt = bucket && await describeBucketDoubt(bucket);
  return [`The key will only be able to ${describeVerbs(access.split(","))} `, strong(place), ".", doubt];
}

/**
 * describePolicy says whether a service account is restricted, and opens its policy if the caller can see it.
 * @param {{access_key_id: string, policy?: string, policy_hidden?: boolean}} account
 */
function describePolicy({ access_key_id: id, policy, policy_hidden: isHidden }) {
  if (!policy) return isHidden ? badge("restricted by a hidden policy") : badge("unrestricted", "warn");
  const rule = "A request must be allowed by this policy and by the user's policies.";
  return button("View policy", () => dialog({
    title: `Policy of ${id}`, text: [rule, policyView("Policy", laidOut(policy))], verb: "Close", run: () => {},
  }), "inline");
}

/** @param {any} question */
async function make(question) {
  const made = await dialog({ verb: "Create", ...question });
  if (!made) return;
  const about = made.sign_in_expires && ["The key expires on ", keyExpiry(made), "."];
  await reveal("Access key of the application", { ...made, about }, made.path);
}
