// Finds pages by their titles, and by the usual terms for their topics.

/**
 * topics are the search terms of each page, by the page's route.
 * @type {Record<string, string>}
 */
const topics = {
  "": "dashboard overview",
  buckets: "files objects folders upload download share sharing links presigned public cors versioning lifecycle quotas limits "
    + "restore deleted undelete recover",
  users: "people persons identities members offboard disable passwords posix uid gid",
  applications: "apps users service accounts",
  groups: "teams members home folders directories",
  keys: "credentials secrets rotate rotation expire expiration leaked leaks stolen compromised quarantine",
  roles: "sts assume trust",
  providers: "sso single sign-on login oidc openid ldap active directory federation idp mfa 2fa posix "
    + "home folders",
  refused: "accessdenied denials refused forbidden 403 errors logs",
  "my-requests": "accessdenied denials refused forbidden 403 errors logs",
  requests: "approve approvals approvers",
  access: "permissions simulate simulator explain",
  review: "permissions grants revoke",
  unused: "least privilege",
  policies: "permissions iam",
  accounts: "tenants tenancy organizations quotas limits posix",
  usage: "billing chargeback costs traffic metering quotas",
  cluster: "backups restore snapshots nodes gateways sidecars health certificates join tokens s3 servers hosts "
    + "backends recovery disaster quorum",
  "s3-requests": "access logs activity events uploads downloads deletions",
  changes: "audit logs history activity events trail undo rollback restore",
  settings: "configuration limits sessions scp",
  account: "profile keys credentials secrets passwords rotate sessions links share service accounts permissions quotas "
    + "home folders",
};

const minTermLength = 3; // shorter input is more likely the start of a name

/**
 * findPages returns the pages whose title contains the text, followed by the pages that have a search term for each
 * word of the text.
 * @template {{name: string, title: string}} Page
 * @param {Page[]} pages those that the user is allowed to open
 * @param {string} text
 * @returns {Page[]}
 */
export function findPages(pages, text) {
  const query = text.trim().toLowerCase();
  const byTitle = pages.filter(({ title }) => title.toLowerCase().includes(query));
  if (query.length < minTermLength) return byTitle;
  const byTopic = pages.filter(({ name, title }) => {
    const terms = `${title.toLowerCase()} ${topics[name] || ""}`.split(" ");
    return query.split(/\s+/).every((word) => terms.some((term) => term.startsWith(word)));
  });
  const byPhrase = byTopic.filter(({ name }) => query.includes(" ") && topics[name]?.includes(query));
  return [...new Set([...byTitle, ...byPhrase, ...byTopic])];
}
