// The dialog that registers an identity provider and allows sign-in with it.

import { might, query, v1, who } from "../api.js";
import { dialog, given, wrong } from "../form.js";
import { home } from "../oidc.js";
import { element, go, note } from "../view.js";
import { whole } from "./allornone.js";
import { presets } from "./presets.js";

/** @param {import("./presets.js").Preset} preset */
const setupSteps = ({ steps }) => element("div", { class: "stack" },
  steps.length ? element("ol", { class: "steps" }, steps.map((step) => element("li", {}, step)))
    : note("For programs that assume a role with a token. Users cannot sign in with it."),
  steps.length > 0 && element("div", { class: "field" }, element("strong", {}, "Redirect URI"), redirectURI()));

export function redirectURI() {
  const made = given("Redirect URI", home);
  made.lastChild.className = ""; // the dialog has another main button
  return made;
}

export function addProvider() {
  const canAllowSignIn = who.operator && might("iam:AddClientIDToOpenIDConnectProvider");
  const fieldsOf = (preset) => [
    { part: setupSteps(preset) },
    preset.input && { name: "issuer-" + preset.id, required: true, ...preset.input },
    { name: "client-" + preset.id, label: "Client ID", required: true, hint: "The tokens' claim azp, or else aud." },
    canAllowSignIn && preset.steps.length > 0 && {
      name: "secret-" + preset.id, label: "Client secret", type: "password",
      hint: "Stored encrypted. Leave it empty for a public client.",
    },
  ].filter(Boolean).map((field) => ({ ...field, only: ["preset", preset.id] }));
  return dialog({
    title: "Add a provider",
    verb: "Add",
    text: !canAllowSignIn && "After you add the provider, the operator of the store can allow sign-in with it.",
    done: "Added.",
    again: ({ arn }) => go("providers", arn),
    fields: [
      { name: "preset", label: "Provider", tiles: presets.map(({ id, name }) => [id, name]) },
      ...presets.flatMap(fieldsOf),
    ],
    run: async (values) => {
      const preset = presets.find(({ id }) => id === values.preset);
      const value = (name) => (values[`${name}-${preset.id}`] || "").trim();
      const created = await createProvider({
        Url: preset.issuer(value("issuer")), "ClientIDList.member.1": value("client"),
      });
      const arn = created.OpenIDConnectProviderArn;
      if (canAllowSignIn && preset.steps.length) await allowSignIn(arn, preset, value("client"), value("secret"));
      return { arn, told: created.told };
    },
  });
}

const thumbprintField = {
  name: "thumbprint", label: "SHA-1 thumbprint", hint: "Copy it from the provider's own host.", required: true,
};

/** @param {{thumbprint: string}} values */
const readThumbprint = ({ thumbprint }) => thumbprint.replace(/[\s:]/g, "").toLowerCase();

/**
 * @param {string} arn
 * @param {() => void} again
 */
export const replaceThumbprint = (arn, again) => dialog({
  title: "Replace the thumbprint", verb: "Replace", again, done: "The thumbprint is replaced.",
  text: "The nodes will trust the certificate with this thumbprint instead of those that are stored.",
  fields: [thumbprintField],
  request: readThumbprint,
  run: (thumbprint) => query("UpdateOpenIDConnectProviderThumbprint", {
    OpenIDConnectProviderArn: arn, "ThumbprintList.member.1": thumbprint,
  }),
});

/**
 * createProvider registers a provider. If the nodes do not trust its certificate, it asks for the thumbprint.
 * @param {Record<string, string>} parameters
 */
const createProvider = (parameters) => query("CreateOpenIDConnectProvider", parameters).catch(async (error) => {
  if (error.reason !== "UntrustedCertificate") throw error;
  const created = await dialog({
    title: "Trust this certificate?", verb: "Trust and add", text: error.message,
    fields: [thumbprintField],
    request: readThumbprint,
    run: (thumbprint) => {
      if (!error.message.split(/\W/).includes(thumbprint)) {
        throw wrong("thumbprint", "This is not the thumbprint of the certificate that the provider has presented.");
      }
      return query("CreateOpenIDConnectProvider", { ...parameters, "ThumbprintList.member.1": thumbprint });
    },
  });
  if (!created) throw error;
  return created;
});

// allowSignIn deletes the new provider if it fails, so that the form can be sent again.
async function allowSignIn(arn, preset, client_id, client_secret) {
  const name = preset.id === "other" ? "" : preset.name;
  const body = { name, client_id, client_secret, scopes: preset.scopes || "", addresses: [home] };
  await whole("The provider", () => v1("PUT", ["identity-providers", arn, "sign-in"], { body }),
    () => query("DeleteOpenIDConnectProvider", { OpenIDConnectProviderArn: arn }));
}
