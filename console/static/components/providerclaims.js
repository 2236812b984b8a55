// The claims for which the store trusts an identity provider: multi-factor authentication and POSIX IDs.

import { might, v1, who } from "../api.js";
import { dialog } from "../form.js";
import { button, element, facts } from "../view.js";

/** @param {{uid_claim?: string, gid_claim?: string, uids: string, gids: string}} [posix] */
export const describePOSIX = (posix) => (posix
  ? `User IDs ${posix.uids} from ${posix.uid_claim}, group IDs ${posix.gids} from ${posix.gid_claim}` : "Off");

export const trustedClaims = ({ arn, mfa_methods: methods, posix }, again) => [
  facts({
    MFA: methods?.length ? `Trusted if the claim amr contains ${methods.join(" or ")}` : "Not trusted",
    "POSIX IDs": describePOSIX(posix),
  }),
  element("div", { class: "buttons" },
    might("doorward:SetProviderMFA") && button("Edit MFA", () => editMFA(arn, methods || [], again)),
    who.operator && might("doorward:SetProviderPOSIX") && button("Edit POSIX IDs", () => editPOSIX(arn, posix, again))),
];

const editMFA = (arn, methods, again) => dialog({
  title: "Multi-factor authentication (MFA)",
  verb: "Save",
  done: "Saved. It applies from the next sign-in.",
  again,
  text: "Policies can require MFA with the condition key aws:MultiFactorAuthPresent.",
  fields: [
    { name: "trusted", label: "MFA", boxes: [["yes", "Trust this provider for MFA", methods.length > 0]] },
    {
      name: "values", label: "Values of the claim amr", required: true, value: methods.join(" ") || "mfa",
      hint: "Separated by spaces. A token with any of them counts as MFA.",
    },
  ],
  run: ({ trusted, values }) => v1("PUT", ["identity-providers", arn, "mfa"], {
    body: { methods: trusted.length ? values.split(/[\s,]+/).filter(Boolean) : [] },
  }),
});

const editPOSIX = (arn, posix, again) => dialog({
  title: "POSIX IDs from claims",
  verb: "Save",
  done: "Saved. It applies from the next sign-in.",
  again,
  text: "Token claims set the POSIX owner of the files that SSO users write. The IDs must be in these ranges.",
  fields: [
    {
      name: "uids", label: "Allowed user IDs", value: posix?.uids, placeholder: "10000-59999",
      hint: "A range that does not include 0. Leave it empty to turn POSIX IDs off.",
    },
    { name: "gids", label: "Allowed group IDs", value: posix?.gids, hint: "Default: the range of the user IDs." },
    { name: "uid_claim", label: "Claim with the user ID", value: posix?.uid_claim || "uidNumber" },
    { name: "gid_claim", label: "Claim with the group ID", value: posix?.gid_claim || "gidNumber" },
  ],
  run: (body) => (body.uids.trim() ? v1("PUT", ["identity-providers", arn, "posix"], { body })
    : v1("DELETE", ["identity-providers", arn, "posix"])),
});
