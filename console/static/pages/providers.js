// Identity providers: OpenID Connect, whose tokens can assume roles, and the LDAP directory.

import { might, query, v1, who } from "../api.js";
import { finder } from "../finder.js";
import { asSeen, copied, dialog, risky } from "../form.js";
import { face } from "../icons.js";
import { home } from "../oidc.js";
import { table } from "../table.js";
import { badge, button, code, element, facts, go, head, link, named, note, section, title, when } from "../view.js";
import { addProvider, redirectURI, replaceThumbprint } from "../components/addprovider.js";
import { hostOf, mappedRoles } from "../components/groupmapping.js";
import { directoryHomeFolders } from "../components/homefolders.js";
import { attachToEntry, changeEntry } from "../components/ldapentry.js";
import { presetOf } from "../components/presets.js";
import { describePOSIX, trustedClaims } from "../components/providerclaims.js";
import { finishTest, signInTest } from "../components/signintest.js";
import { confirmSuspensions } from "../components/suspension.js";

const remove = (provider) => confirmSuspensions({ provider }).then(() => query("DeleteOpenIDConnectProvider", { OpenIDConnectProviderArn: provider }));
const loss = "Its tokens can no longer assume roles. Users who are signed in keep working until their sessions expire. To end those now, revoke the sessions of their roles.";
const health = ({ pending, problem }) => (pending ? badge("Awaiting operator approval", "warn") : problem ? badge("Not reachable", "bad") : badge("Reachable", "good"));

async function* records() {
  yield* (await v1("GET", ["identity-providers"])).providers;
}

export const providers = () => [
  title("Users and apps", might("iam:CreateOpenIDConnectProvider") && button("Add a provider", addProvider, "main", "plus")),
  note("Users and workloads with a token from an OpenID Connect (OIDC) provider can assume a role that trusts the provider. You can also allow single sign-on (SSO) to this console."),
  finder({
    titles: ["Provider", "State", "Console sign-in (SSO)"], records, name: (p) => hostOf(p.arn),
    cells: (p) => [named(face("", "key"), link(hostOf(p.arn), "providers", p.arn)), [health(p), p.problem && note(p.problem)], p.sign_in ? p.sign_in.name : "Not allowed"],
    actions: [{ verb: "Delete", needs: "iam:DeleteOpenIDConnectProvider", text: loss, danger: true, final: true, run: (p) => remove(p.arn) }],
    empty: "No identity providers yet. Add the provider that issues tokens to your users or workloads.",
  }),
  section("LDAP directory", async (again) => {
    const { directory } = await v1("GET", ["identity-providers"]);
    if (!directory) return note("No LDAP directory. The operator can configure one with the ldap.* settings of the nodes.");
    return [
      facts({ State: health(directory), "Last error": directory.problem, "POSIX IDs": directory.posix && describePOSIX(directory.posix) }),
      directory.missing?.length > 0 && [note("Policies are mapped to entries that do not exist in the directory:"), directory.missing.map((dn) => element("p", {}, code(dn)))],
      directory.mapping.length > 0 ? table(["Group or user", "Policy", ""], directory.mapping, (row) => mapped(row, again)) : note("No group has policies yet, so no LDAP user can sign in."),
      element("div", { class: "buttons" }, might("iam:AttachGroupPolicy") && button("Attach policies", () => attachToEntry(again)), directoryHomeFolders(again), button("Test sign-in", tryLogin)),
    ];
  }),
];

// mapped are the cells for a policy of an entry of the directory.
const mapped = ({ dn, policy, arn, file }, again) => [
  code(dn), arn ? link(policy, "policies", arn) : [policy, " ", badge("Does not exist", "bad")],
  file ? "From the nodes' file ldap.policies" : might("iam:DetachGroupPolicy") && risky("Detach", policy, `The users of ${dn} lose the policy, and their sessions are revoked.`, () => changeEntry("detach", dn, arn), again),
];

// tryLogin shows what somebody could do, without signing in.
const tryLogin = () => dialog({
  title: "Test sign-in", verb: "Test", text: "The test verifies the name and password with the directory. It does not sign you in as that user.",
  fields: [{ name: "LDAPUsername", label: "Name", required: true }, { name: "LDAPPassword", label: "Password", type: "password", required: true }],
  run: async (given) => {
    const { AssumedRoleUser, Credentials } = await query("AssumeRoleWithLDAPIdentity", { ...given, ConfigName: who.account });
    v1("DELETE", ["sessions", Credentials.AccessKeyId]).catch(() => {});
    return { told: `Sign-in succeeded as ${AssumedRoleUser.Arn}.` };
  },
});

const all = () => v1("GET", ["identity-providers"]);
const find = ({ providers }, arn) => providers.find((p) => p.arn === arn);

// provider has a section for each step of the setup. They share one request.
export function provider(arn) {
  let loading;
  const load = () => loading ||= all().then((known) => find(known, arn)).finally(() => { loading = undefined; });
  const part = (heading, content) => section(heading, (again) => load().then((given) => given && content(given, again), () => undefined));
  const tested = finishTest(arn);
  const test = part("Test sign-in", async (given, again) => might("iam:GetOpenIDConnectProvider") && (given.sign_in ? signInTest(given, await tested, again) : note("Available when console sign-in is allowed.")));
  tested.then((result) => result && setTimeout(() => test.scrollIntoView({ block: "center" })));
  return [
    head(["providers", "Identity providers"], face("", "key"), hostOf(arn), "OpenID Connect",
      might("iam:DeleteOpenIDConnectProvider") && risky("Delete", hostOf(arn), loss, () => remove(arn), () => go("providers"))),
    section("Connection", (again) => load().then((given) => (given ? connection(given, again) : note("This provider does not exist.")))),
    part("Console sign-in (SSO)", signIn), part("Groups and permissions", mappedRoles), test, part("Trusted claims", trustedClaims), part("Client IDs", clientIDs),
  ];
}

const connection = (given, again) => [
  facts({ State: health(given), "Last error": given.problem, "Issuer URL": given.url, ARN: code(given.arn), "Keys fetched": when(given.keys_fetched) }),
  element("div", { class: "buttons" }, given.pending && who.operator && might("iam:CreateOpenIDConnectProvider") && risky("Allow", given.url,
    "The nodes will connect to this URL and to the URLs that the provider returns. These URLs may be in the internal network of the nodes.", () => v1("POST", ["identity-providers", given.arn, "allow"]), again),
    given.problem && !given.url.startsWith("http:") && might("iam:UpdateOpenIDConnectProviderThumbprint")
      && button("Replace the thumbprint", () => replaceThumbprint(given.arn, again))),
];

const clientIDs = ({ arn, client_ids }, again) => [
  table(["Client ID", ""], client_ids || [], (ClientID) => [code(ClientID), might("iam:RemoveClientIDFromOpenIDConnectProvider") && risky("Remove", ClientID, "Tokens for this client ID are rejected immediately.",
    () => query("RemoveClientIDFromOpenIDConnectProvider", { OpenIDConnectProviderArn: arn, ClientID }), again)]),
  element("div", { class: "buttons" }, might("iam:AddClientIDToOpenIDConnectProvider") && button("Add a client ID", () => dialog({
    title: "Add a client ID", verb: "Add", again, done: "Added.", fields: [{ name: "clientID", label: "Client ID", required: true }],
    run: ({ clientID }) => query("AddClientIDToOpenIDConnectProvider", { OpenIDConnectProviderArn: arn, ClientID: clientID }),
  }))),
];

// loginCommand is the command for a sign-in URL. It uses --account, because a question mark would need quoting in a shell.
const loginCommand = (page) => {
  const { origin, searchParams } = new URL(page);
  return `doorward login ${origin}${searchParams.has("account") ? " --account " + searchParams.get("account") : ""}`;
};

const path = (arn) => ["identity-providers", arn, "sign-in"];

// signIn shows whether people can sign in to the console with a provider, and changes that.
const signIn = ({ arn, url, client_ids, sign_in: now, sign_in_page: page }, again) => [
  now ? facts({ Name: now.name, "Client ID": code(now.client_id), "Client secret": now.has_client_secret ? "Saved" : "None: a public client", Scopes: now.scopes,
    "Sign-out": now.sign_out ? "Also ends the session at the provider" : "Only from this console",
    "Redirect URI": now.addresses.map((at) => element("p", {}, copied(at))), "Sign-in URL": page && copied(page), "Command line": page && copied(loginCommand(page)) })
    : note(who.operator ? "Not allowed." : "Not allowed. The operator can allow it."),
  element("div", { class: "buttons" },
    who.operator && might("iam:AddClientIDToOpenIDConnectProvider") && button(now ? "Edit" : "Allow sign-in", () => dialog({
      title: "Allow sign-in to the console", verb: now ? "Save" : "Allow", again, done: now ? "Saved." : "Allowed. Users also need a role: map a group to permissions.",
      text: ["Register this address with the provider as the redirect URI of a confidential web client:", redirectURI()],
      fields: [
        { name: "name", label: "Name", value: now?.name, hint: "For the button on the sign-in page. Example: Example Inc." },
        { name: "client_id", label: "Client ID", required: true, value: now?.client_id || client_ids?.[0] },
        { name: "client_secret", label: "Client secret", type: "password", hint: now?.has_client_secret ? "Leave empty to keep the saved secret." : "Stored encrypted. Leave it empty for a public client." },
        { name: "scopes", label: "Scopes", value: now?.scopes || presetOf(url).scopes || "openid profile email", hint: "Some providers send groups only if the scope groups is requested." },
        { name: "addresses", label: "Redirect URIs", lines: 2, required: true, value: (now?.addresses || [home]).join("\n"), hint: "One for each address of this console, one per line, as registered with the provider." },
        { name: "signOut", label: "Sign-out", boxes: [["yes", "Also end the session at the provider", !!now?.sign_out]] },
        { part: note(presetOf(url).signOut || "First register each redirect URI at the provider for logout too.") },
      ],
      run: async ({ addresses, signOut, ...given }) => {
        const { etag: seen } = await query("GetOpenIDConnectProvider", { OpenIDConnectProviderArn: arn }); // before what it is about is compared
        await asSeen(now, all, (known) => find(known, arn)?.sign_in);
        const body = { ...given, addresses: addresses.split(/\s+/).filter(Boolean), sign_out: signOut.length > 0 };
        return v1("PUT", path(arn), { seen, body });
      },
    })),
    now && might("iam:RemoveClientIDFromOpenIDConnectProvider") && risky("Disable sign-in", now.name, "Users can no longer sign in to the console with this provider.", () => confirmSuspensions({ provider: arn }).then(() => v1("DELETE", path(arn))), again)),
];
