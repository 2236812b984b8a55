// Policies of LDAP entries. Only they apply to the sessions of LDAP users.

import { might, v1 } from "../api.js";
import { dialog } from "../form.js";
import { button, renew } from "../view.js";
import { allOrNone } from "./allornone.js";
import { policiesField } from "./permissions.js";

/**
 * @param {"attach" | "detach"} verb
 * @param {string} dn
 * @param {string} policy
 */
export const changeEntry = (verb, dn, policy) =>
  v1("POST", ["identity-providers", "ldap", verb], { body: { dn, policy } });

/** @param {string} dn */
async function listAttached(dn) {
  const { directory } = await v1("GET", ["identity-providers"]);
  const fold = (/** @type {string} */ text) => text.toLowerCase().replaceAll(" ", "");
  return directory.mapping.filter((row) => fold(row.dn) === fold(dn)).map((row) => row.arn);
}

/**
 * @param {() => void} again
 * @param {string} [known] the DN of the entry
 */
export const attachToEntry = (again, known) => dialog({
  title: "Attach policies", verb: "Attach", again, done: "Attached. It applies from the next sign-in.",
  fields: [
    {
      name: "dn", label: "Group or user", required: true, value: known,
      placeholder: "cn=staff,ou=groups,dc=example,dc=org", hint: "The DN of the entry in the directory.",
    },
    { ...policiesField, required: true },
  ],
  run: ({ dn, policies }) => allOrNone(policies, {
    list: () => listAttached(dn),
    add: (policy) => changeEntry("attach", dn.trim(), policy),
    remove: (policy) => changeEntry("detach", dn.trim(), policy),
  }),
});

/**
 * Returns the DN of an LDAP user, and undefined for any other principal.
 * @param {{kind: string, value: string}} principal
 * @returns {Promise<string | undefined>}
 */
export const findDN = async ({ kind, value }) =>
  (kind === "user" && might("iam:GetUser") ? (await v1("GET", ["users", value]).catch(() => ({}))).dn : undefined);

/**
 * Continues the sentence about a grant to an LDAP user.
 * @param {string} dn
 */
export const describeLDAPReach = (dn) => [
  " Sign-ins with the LDAP password get only the policies of LDAP entries. ",
  might("iam:AttachUserPolicy") &&
    button("Attach a policy to the LDAP entry", () => attachToEntry(renew, dn), "inline"),
];
