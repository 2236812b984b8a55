// What somebody gets who was added, or a program that has a new key: shown once, ready to be passed on.

import { who } from "../api.js";
import { clients, copier, dialog } from "../form.js";
import { home } from "../oidc.js";
import { code, element, facts, note } from "../view.js";

/**
 * hand shows the credentials of a person as one short message, and those of an application with the address of the S3
 * server.
 * @param {{name?: string, kind?: string, access_key_id?: string, secret_access_key?: string, about?: string}} record
 * @param {string} [path]
 */
export function hand({ name, kind, access_key_id: id, secret_access_key: secret, about }, path) {
  if (!secret) return dialog({ title: `${name} is added`, text: about || "", verb: "Close", run: () => {} });
  const person = kind === "person";
  const endpoint = who.s3_url || (who.s3_endpoints?.[0] && "https://" + who.s3_endpoints[0]);
  const rows = person
    ? { Address: home, Name: id, "Secret key": secret }
    : { "Access key": id, "Secret key": secret, ...(endpoint && { Endpoint: endpoint }) };
  const message = Object.entries(rows).map(([what, value]) => `${what}: ${value}`).join("\n");
  return dialog({
    title: `${name} is added`, verb: "I have saved it", must: true, run: () => {},
    text: [
      person
        ? `Send ${name} this message. The secret key is shown only once.`
        : "Configure the application with these credentials. The secret key is shown only once.",
      about && element("p", {}, about),
      element("div", { class: "message" },
        facts(Object.fromEntries(Object.entries(rows).map(([what, value]) => [what, code(value)]))),
        copier(message, "Copy all")),
      person && note(`To change the secret key, ${name} needs the policy `, code("IAMUserChangePassword"), "."),
      clients(id, secret, path),
    ],
  });
}
