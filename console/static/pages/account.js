// What everybody sees of themselves: what they may open, and their own credentials.

import { may, mayAsk, mayCall, v1, who } from "../api.js";
import { clients } from "../form.js";
import { face } from "../icons.js";
import { button, code, element, facts, head, note, section } from "../view.js";
import { buckets } from "../components/bucketaccess.js";
import { ownHomeFolders } from "../components/homefolders.js";
import { links, mayShare } from "../components/links.js";
import { asPolicies, effective } from "../components/permissions.js";
import { hasSecretKey, loginCommand } from "../components/programmatic.js";
import { limited, quotaTable } from "../components/quotas.js";
import { rootKeys } from "../components/rootkeys.js";
import { change } from "../components/secretkey.js";
import { serviceAccounts } from "../components/serviceaccounts.js";
import { sessions } from "../components/sessions.js";
import { userKeys } from "../components/userkeys.js";

// permitted is a part that is there for those who may see it of themselves. Who may not is not refused for opening the page.
const permitted = (action, make) => {
  const place = element("div", { class: "bare" });
  mayAsk(action).then((can) => (can ? place.replaceWith(make()) : place.remove()), () => place.remove());
  return place;
};

// changeButton queries the store, because the caller's permissions are otherwise read only at sign-in.
function changeButton() {
  const place = element("div");
  const show = (isAllowed) => place.replaceWith(isAllowed ? button("Change secret key", change) : note("To change your secret key, you need the policy ", code("IAMUserChangePassword"), "."));
  mayCall("iam:ChangePassword", who.arn).then(show, () => show(true));
  return place;
}

export const account = () => {
  const root = who.arn.endsWith(":root"), name = who.user || (root ? "Root user" : who.name);
  return [
    head(undefined, face(name, root ? "root" : "user"), "My access", name, who.secret_key_id && changeButton()),
    ownHomeFolders(),
    buckets("Your buckets"),
    mayShare() && links(),
    who.kind === "user" && who.user && permitted("iam:ListAccessKeys", () => userKeys(who.user)),
    who.kind === "root" && !who.session.account && rootKeys(), // those of another account are its own
    (who.kind === "user" && who.user || who.kind !== "user" && who.service_accounts) && serviceAccounts(),
    who.kind === "user" && who.user && permitted("doorward:ListSessions", () => sessions({ user: who.user })),
    may("iam:GetAccountSummary") && quotas(),
    element("section", {}, element("h2", {}, "Programmatic access"), facts({ "Access key": who.secret_key_id && code(who.secret_key_id), ARN: code(who.arn), "Without an access key": !who.session.account && code(loginCommand()) }), hasSecretKey() && clients(who.secret_key_id || who.name, "YOUR SECRET KEY")),
    who.kind === "user" && who.user && asPolicies(() => effective("User", who.user)),
  ];
};

// quotas tells administrators of an account what the operator of the store has set. The operator's own has no name and no quotas.
const quotas = () => section("Account quotas", async () => {
  const account = await v1("GET", ["account"]), { id, name } = account, most = limited(account);
  return name && [facts({ Account: name, "Account ID": code(id) }), most.length ? quotaTable(account, most) : note("None.")];
});
