// What differs between identity providers: their issuer URLs, their setup, and how their tokens name groups.

/**
 * @typedef {object} Preset
 * @property {string} id
 * @property {string} name
 * @property {string[]} steps at the provider
 * @property {{label: string, placeholder: string, hint: string}} [input] from which the issuer URL follows
 * @property {(input: string) => string} issuer
 * @property {RegExp} [pattern] matches the provider's issuer URLs
 * @property {string} [scopes] if the default scopes do not include the groups
 * @property {string} [claim] if it is not groups
 * @property {string} group describes the claim's values
 * @property {string} [email] what prevents a mapping of the claim email
 * @property {string} [signOut] the step at the provider for sign-out
 */

/** @param {string} url an issuer URL, or the URL of its discovery document */
const issuerOf = (url) => url.replace(/\/\.well-known\/openid-configuration$/, "");
/** @param {string} url */
const withoutSlash = (url) => issuerOf(url).replace(/\/+$/, "");
/** @type {(placeholder: string, hint: string) => Preset["input"]} */
const issuerInput = (placeholder, hint) => ({ label: "Issuer URL", placeholder, hint });

/** @type {Preset[]} */
export const presets = [
  {
    id: "entra", name: "Entra ID", pattern: /^https:\/\/login\.microsoftonline\./,
    steps: [
      "Under App registrations, register an application with the platform Web and the redirect URI below.",
      "Under Certificates & secrets, create a client secret. Copy its value, not its ID.",
      "Under Token configuration, add the groups claim for the groups that are assigned to the application.",
      "Under Enterprise applications, open the application and assign the groups in Users and groups. "
        + "Tokens contain only assigned groups of which the user is a direct member.",
      "To use MFA in policies, add the optional claim amr to the ID token. Version 2.0 tokens lack it by default.",
    ],
    input: {
      label: "Directory (tenant) ID", placeholder: "00000000-0000-0000-0000-000000000000",
      hint: "On the application's Overview page, below its client ID.",
    },
    issuer: (id) => (id.includes("://") ? withoutSlash(id) : `https://login.microsoftonline.com/${id}/v2.0`),
    group: "The object ID of the group, not its name.",
    email: "Entra ID sends no email_verified. For one user, use the claim oid.",
  },
  {
    id: "keycloak", name: "Keycloak", pattern: /\/realms\/[^/]+$/,
    steps: [
      "Create an OpenID Connect client with client authentication, the standard flow and the redirect URI below.",
      "In the client's dedicated scope, add a Group Membership mapper: claim name groups, full group path on.",
      "Copy the client secret from the Credentials tab.",
    ],
    input: issuerInput("https://keycloak.example.com/realms/REALM", "The address of the realm."),
    issuer: withoutSlash,
    group: "The full path of the group, such as /it/admins. Members of its subgroups are not included.",
    signOut: "First add each redirect URI to the client's Valid post logout redirect URIs.",
  },
  {
    id: "okta", name: "Okta", pattern: /^https:\/\/[^/]+\.okta(preview|-emea)?\.com(\/|$)/,
    steps: [
      "Create an app integration of the type OIDC, Web Application, with the redirect URI below. Assign users to it.",
      "On the Sign On tab, set the groups claim filter: name groups, Matches regex, .*",
    ],
    input: issuerInput("https://example.okta.com", "The address of your organization, without -admin."),
    issuer: withoutSlash,
    scopes: "openid profile email groups",
    group: "The name of the group.",
    signOut: "First add each redirect URI to the application's Sign-out redirect URIs.",
  },
  {
    id: "google", name: "Google", pattern: /^https:\/\/accounts\.google\.com$/,
    steps: [
      "In the Google Cloud console, create an OAuth client of the type Web application with the redirect URI below.",
      "Google's tokens contain no groups. You will grant permissions to a Workspace domain or to email addresses.",
    ],
    issuer: () => "https://accounts.google.com",
    claim: "hd",
    group: "Your Google Workspace domain, such as example.com. For one user, use the claim email and the address.",
    signOut: "Google does not support this.",
  },
  {
    id: "authentik", name: "Authentik", pattern: /\/application\/o\/[^/]+\/$/,
    steps: [
      "Create an application with an OAuth2/OpenID provider: client type Confidential, and the redirect URI below.",
      "Select a signing key, and no encryption key.",
    ],
    input: issuerInput("https://authentik.example.com/application/o/SLUG/", "Shown as OpenID Configuration Issuer."),
    issuer: (url) => withoutSlash(url) + "/",
    group: "The name of the group.",
    email: "Since 2025.10, Authentik sends email_verified: false unless you add a scope mapping. Map a group instead.",
  },
  {
    id: "other", name: "Other SSO provider", pattern: /^/,
    steps: ["Register a confidential web client with the authorization code flow and the redirect URI below."],
    input: issuerInput("https://login.example.com", "The issuer (iss) of the tokens, with its trailing slash if any."),
    issuer: issuerOf,
    group: "The group as it appears in the provider's tokens. Test sign-in shows a token's groups.",
  },
  {
    id: "workloads", name: "Workloads only",
    steps: [],
    input: issuerInput("https://token.example.com", "The issuer (iss) of the tokens of Kubernetes or a CI system."),
    issuer: issuerOf,
    group: "",
  },
];

/** @param {string} url of an issuer */
export const presetOf = (url) => presets.find(({ pattern }) => pattern?.test(url));
