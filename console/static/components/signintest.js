// The test sign-in with an identity provider: the claims received, and why each role is or is not granted.

import { v1 } from "../api.js";
import { leaveFor, takeResponse } from "../oidc.js";
import { table } from "../table.js";
import { badge, button, code, element, link, note } from "../view.js";
import { mapGroup, mightMap } from "./groupmapping.js";
import { presetOf } from "./presets.js";

/**
 * finishTest returns the result or error of the test from which the browser has just returned, if any.
 * @param {string} arn
 */
export async function finishTest(arn) {
  const response = takeResponse("test");
  try {
    return response && await v1("POST", ["identity-providers", arn, "test"], { body: response.read() });
  } catch (error) {
    return error;
  }
}

export const signInTest = (provider, result, again) => [
  !result && note("Sign in at the provider as any user, to see the token's claims and the roles that it is granted.",
    " You stay signed in here as yourself."),
  result instanceof Error ? element("p", { class: "problem" }, result.message)
    : result && describeResult(provider, result, again),
  element("div", { class: "buttons" },
    button(result ? "Test again" : "Test sign-in", () => leaveFor(provider.arn, "test"))),
];

function describeResult(provider, { name, claims, omitted_claims: omitted = [], roles, incomplete, told }, again) {
  const groupClaim = presetOf(provider.url).claim || "groups", isGranted = roles.some(({ granted }) => granted);
  const text = (value) => (typeof value === "string" ? value : JSON.stringify(value));
  const valuesOf = (claim) => [claims[claim]].flat().map((value) => element("p", {}, code(text(value)),
    claim === groupClaim && mightMap()
      && button("Map", () => mapGroup(provider, again, text(value)), "inline")));
  return [
    element("p", { class: isGranted || incomplete ? "change" : "warning" }, `The provider authenticated ${name}. `,
      isGranted ? "This user can sign in." : !incomplete && "No role is granted, so this user cannot sign in."),
    told && element("p", { class: "warning" }, told),
    omitted.length > 0 ? note(`The provider left out claims that are too long: ${omitted.join(", ")}.`)
      : !(groupClaim in claims) && note(`The token has no claim ${groupClaim}. Check the client's settings at the `,
        "provider, and the scopes above."),
    roles.length > 0 && table(["Role", "Result", "Reason"], roles, ({ arn, granted, reason, mappings = [] }) => [
      link(arn.split("/").pop(), "roles", arn.split("/").pop()),
      granted ? badge("Granted", "good") : badge("Not granted", "bad"),
      element("div", {}, reason, mappings.map(({ value, group }) =>
        element("p", {}, code(value), " is mapped to group ", link(group, "groups", group)))),
    ]),
    incomplete && note("Roles that you are not allowed to read are not shown."),
    table(["Claim", "Value"], Object.keys(claims), (claim) => [claim, valuesOf(claim)]),
  ];
}
