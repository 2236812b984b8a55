// Home folders: one managed policy that gives each member of a group a private folder.

import { all, list, might, query, v1, who } from "../api.js";
import { dialog } from "../form.js";
import { encode } from "../sign.js";
import { fetchRead } from "../timeout.js";
import { button, code, element, link } from "../view.js";
import { inSteps } from "./allornone.js";
import { pageOf } from "../storage/paths.js";
import { checkBucket, findBucket, forget } from "./pickers.js";

/**
 * ensurePolicy creates the policy and returns its ARN. It accepts an existing policy only if the documents are equal.
 * @param {string} bucket
 * @param {string} prefix
 * @returns {Promise<string>}
 */
async function ensurePolicy(bucket, prefix) {
  const response = await fetchRead("home-folders.json?" + encode({ bucket, prefix }));
  const { name, description, document, problem } = await response.json();
  if (problem) throw new Error(`The ${problem}.`);
  try {
    const parameters = { PolicyName: name, Description: description, PolicyDocument: document };
    return (await query("CreatePolicy", parameters)).Policy.Arn;
  } catch (error) {
    if (/** @type {{code?: string}} */ (error).code !== "EntityAlreadyExists") throw error;
  }
  const found = await all(list(["policies"], "policies", { search: name }));
  const PolicyArn = found.find((/** @type {{policy: string}} */ p) => p.policy === name)?.arn;
  const VersionId = PolicyArn && (await query("GetPolicy", { PolicyArn })).Policy.DefaultVersionId;
  const stored = PolicyArn && (await query("GetPolicyVersion", { PolicyArn, VersionId })).PolicyVersion.Document;
  if (stored && decodeURIComponent(stored) === document) return PolicyArn;
  throw new Error(`The policy ${name} exists with another document. Review it, and attach or delete it.`);
}

/**
 * homeFoldersButton opens the dialog, for a caller with the permission to attach.
 * @param {string} permission
 * @param {any[]} fields that select the group, if the page does not
 * @param {(arn: string, values: Record<string, string>) => Promise<any>} attach
 * @param {(result?: any) => any} [again]
 */
const homeFoldersButton = (permission, fields, attach, again) => might("iam:CreatePolicy") && might(permission)
  && button("Add home folders", () => dialog({
    title: "Add home folders",
    verb: "Add",
    done: "Added. Each member finds the folder on the page My access.",
    again,
    text: element("p", {}, "Each member gets a private folder. It is named after an ID of the user that no rename ",
      "changes. On a shared file system, also run ", code("doorward home-folders"),
      ", which prints the commands that create the folders."),
    fields: [
      ...fields,
      { name: "bucket", label: "Bucket", placeholder: "Name of a bucket", find: findBucket, required: true },
      { name: "prefix", label: "Parent folder", placeholder: "The top level of the bucket" },
    ],
    run: async (/** @type {Record<string, string>} */ values) => {
      forget();
      await checkBucket(values.bucket.trim());
      return inSteps([
        ["create the policy", () => ensurePolicy(values.bucket.trim(), values.prefix.trim())],
        ["attach it", (arn) => attach(arn, values)],
      ]);
    },
  }));

/** @type {(GroupName: string, again: () => any) => any} */
export const groupHomeFolders = (GroupName, again) => homeFoldersButton("iam:AttachGroupPolicy", [],
  (PolicyArn) => query("AttachGroupPolicy", { GroupName, PolicyArn }), again);

/** @type {(roles: string[], again: () => any) => any} */
export const roleHomeFolders = (roles, again) => homeFoldersButton("iam:AttachRolePolicy",
  [{ name: "role", label: "Role of the group", options: roles.map((role) => [role, role]) }],
  (PolicyArn, { role }) => query("AttachRolePolicy", { RoleName: role, PolicyArn }), again);

/** @type {(again: () => any) => any} */
export const directoryHomeFolders = (again) => homeFoldersButton("iam:AttachGroupPolicy",
  [{ name: "dn", label: "Group", required: true, placeholder: "cn=staff,ou=groups,dc=example,dc=org" }],
  (policy, { dn }) => v1("POST", ["identity-providers", "ldap", "attach"], { body: { dn: dn.trim(), policy } }), again);

// ownHomeFolders links to the caller's home folders, if there are any.
export const ownHomeFolders = () => !who.session.account && who.home_folders?.length > 0
  && element("section", {}, element("h2", {}, "Home folder"), who.home_folders.map((/** @type {string} */ path) => {
    const [bucket, ...folder] = path.split("/");
    return element("p", {}, link(path, ...pageOf(bucket, folder.join("/"))));
  }));
