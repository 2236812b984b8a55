// The page on which people sign in, and the question that renews a session.

import { assume, signIn, ways, who } from "./api.js";
import { dialog, form } from "./form.js";
import { helpLink } from "./help.js";
import { leaveFor, redeem, takeResponse } from "./oidc.js";
import { button, code, element, note, when } from "./view.js";

const secretKey = { name: "secret", label: "Secret key", type: "password", autocomplete: "current-password", required: true };
const name = { name: "id", label: "Access key or user name", autocomplete: "username", required: true, autofocus: true };
// The first way is the one that sends nothing: who does not look at the choice must not give a secret key away.
const people = [
  { name: "way", label: "Sign-in method", options: [["key", "Doorward user or access key"], ["directory", "Company directory (LDAP)"]] },
  { ...name, label: "Name" }, { ...secretKey, label: "Password or secret key" },
];

// welcome asks who is there, and goes on once somebody has signed in. It says what went wrong at an identity provider.
export const welcome = (go) => element("div", { class: "welcome" },
  element("img", { src: "icon.svg", alt: "", width: 48, height: 48 }), element("h1", {}, "Sign in to Doorward"), ways.account && note("Account ", element("bdi", {}, ways.account)),
  element("p", { class: "problem", role: "alert" }, problem), globalThis.crypto?.subtle ? enter(go) : insecure(), helpLink());

let problem = "";

export const chooseRole = (roles) => dialog({
  title: "Choose a role", text: "Each role has its own permissions.", verb: "Continue", run: ({ role }) => ({ role }),
  fields: [{ name: "role", label: "Role", options: roles.map((arn) => [arn, arn.split("/").pop()]) }],
}).then((chosen) => chosen?.role);

// arrive signs in whoever comes back from an identity provider.
export async function arrive() {
  try {
    const response = takeResponse("console"), parameters = response && await redeem(response, chooseRole);
    if (parameters) await assume("WebIdentity", parameters, { name: parameters.RoleSessionName, way: response.provider, account: response.account, signOutURL: response.signOutURL });
  } catch (error) {
    problem = error.message;
  }
}

const enter = (go) => signInMethods(async (id, secret, way) => {
  await signIn(id, secret, way);
  problem = "";
  go();
}, "console");

// signInMethods are the form for a name and secret, which calls submit, and a button for each identity provider.
export const signInMethods = (submit, purpose) => [
  form({ fields: ways.directory ? people : [name, secretKey], verb: "Sign in", run: ({ id, secret, way }) => submit(id.trim(), secret, way) }),
  (ways.providers || []).map(({ arn, name }) => button(`Sign in with ${name}`, () => leaveFor(arn, purpose))),
  note("The secret key stays in this browser. It signs one request for temporary credentials and is not saved."),
  ways.directory && note("An LDAP password is sent to Doorward, which verifies it with the directory. The password is not saved."),
];

export const insecure = () => [
  element("p", { class: "problem" }, "Browsers cannot sign requests on a page that was loaded over plain HTTP from another machine."),
  note("Open it over HTTPS, or through an SSH tunnel: ",
    code(`ssh -L 8470:127.0.0.1:${location.port || 80} ${location.hostname}`), ", then open ", code("http://localhost:8470/"), "."),
];

/**
 * Reports a sign-out that the store has not confirmed.
 * @type {(expires?: string) => Promise<unknown>}
 */
export const warnOfValidSession = (expires) => dialog({
  title: "Your session was not revoked", verb: "Close", run: () => {},
  text: [
    element("p", {}, "This tab is signed out, but the server did not confirm the revocation. The session stays valid until ", when(expires) || "it expires", "."),
    "On a shared computer, close the browser, and ask an administrator to revoke the session.",
  ],
});

// renew asks whoever is signed in to prove it again, unless there is a reason why that cannot be.
export async function renew(reason) {
  if (reason) return void await dialog({ title: "You are signed out", text: reason, verb: "Close", run: () => {} });
  if (who.way?.startsWith("arn:")) {
    return dialog({ title: "Your session is no longer valid", text: "Sign in again with your identity provider to continue.", verb: "Continue", run: () => leaveFor(who.way).then(() => new Promise(() => {})) });
  }
  const field = who.way === "directory" ? { ...secretKey, label: "Password" } : secretKey;
  return dialog({
    title: "Your session is no longer valid", text: `Enter the ${field.label.toLowerCase()} of ${who.name} to continue.`,
    fields: [field], verb: "Continue", run: ({ secret }) => signIn(who.name, secret, who.way),
  });
}
