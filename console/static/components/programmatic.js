// How the caller's own programs get credentials.

import { who } from "../api.js";
import { clients, copied } from "../form.js";
import { element, link, note } from "../view.js";

export const loginCommand = () =>
  `doorward login ${location.origin}${who.account_name ? " --account " + who.account : ""}`;

// hasSecretKey is false for SSO and LDAP users.
export const hasSecretKey = () => !who.way?.startsWith("arn:") && who.way !== "directory";

export const programmaticAccess = () => element("section", {}, element("h2", {}, "Programmatic access"), hasSecretKey()
  ? [
    note("Use this configuration and your secret key in S3 clients such as backup tools, scripts and file managers."),
    clients(who.secret_key_id || who.name, "YOUR SECRET KEY"),
  ]
  : [
    note("You need no secret key. Run this command to use aws, boto3 and rclone with your sign-in:"),
    element("p", {}, copied(loginCommand())),
  ],
(who.service_accounts || who.kind === "user")
  && note("Give each unattended program its own key: see ", link("your service accounts", "account"), "."));
