// Requests for access: what the caller has asked for, and what the caller may answer.

import { v1 } from "../api.js";
import { dialog, risky, sentenceField } from "../form.js";
import { count } from "../frame.js";
import { face } from "../icons.js";
import { polled } from "../poll.js";
import { reaches, said } from "../reach.js";
import { describeAccess, describeVerbs, strong } from "../sentence.js";
import { table } from "../table.js";
import { badge, button, element, empty, filters, listed, named, note, section, since, title, when } from "../view.js";
import { ask, mayAsk } from "../components/accessrequest.js";
import { endOf, untilWhen } from "../components/expiration.js";
import { checkBucket, lookUpBucket } from "../components/pickers.js";

const place = ({ resource }) => resource.slice("s3://".length);
const wish = (r) => [describeVerbs(r.access), " ", strong(place(r))];

const on = (r, ...verb) => ["access-requests", r.id, ...verb];

// identity identifies an SSO or LDAP user. An SSO user can choose the first part of the user name.
const identity = ({ sign_in: by, dn }) => by ? `SSO user with the subject ${by.subject} at ${by.provider}, in the role ${by.role.split("/").pop()}.` : dn && `LDAP user ${dn}.`;

// agree shows what would change before it does.
async function agree(r, again) {
  const { today = {}, after = {}, others = [] } = await v1("GET", on(r)), ends = r.until, refused = r.access.filter((word) => !reaches(after, word)), choices = [["", ends ? `As requested, until ${new Date(ends).toLocaleDateString()}` : "No expiration"], ["1", "1 day"], ["7", "1 week"]];
  const [bucket] = place(r).split("/"), doubt = await lookUpBucket(bucket) === "missing" && ` No bucket is named ${bucket}.`;
  return dialog({
    title: `Approve the access request from ${r.user}?`, verb: "Approve", again, done: "The access request is approved.",
    text: [identity(r) && note(identity(r)), r.reason && element("p", {}, `“${r.reason}”`),
      refused.length > 0 && element("p", { class: "warning" }, `Approval is not enough: another policy denies ${r.user} this access (${listed(refused)}).`),
      note(said(today) === "nothing" ? `Currently, ${r.user} has no access there.` : `Currently, ${r.user} can ${said(today)} there${Object.values(today).some(({ reach }) => ["part", "conditional"].includes(reach)) ? ", but only in part or temporarily" : ""}.`), note(others.length ? `Others with the same access: ${listed(others, 5)}.` : "No other user has the same access.")].filter(Boolean),
    fields: [{ name: "days", label: "Duration", tiles: choices.filter(([days]) => !days || !ends || Date.now() + days * 864e5 < Date.parse(ends)) }, sentenceField, { name: "answer", label: `Comment for ${r.user}`, max: 1000 }],
    request: ({ days, answer }) => ({ answer, expires: endOf({ days }) }),
    sentence: ({ expires = ends }) => [describeAccess(strong(r.user), describeVerbs(r.access), place(r), expires), doubt],
    run: async (body) => {
      await checkBucket(bucket);
      return v1("POST", on(r, "approve"), { body });
    },
  });
}

const refuse = (r, again) => dialog({
  title: `Deny the access request from ${r.user}?`, verb: "Deny", again, done: "The access request is denied.", fields: [{ name: "answer", label: "Reason", autofocus: true, max: 1000, placeholder: `Shown to ${r.user}` }],
  run: ({ answer }) => v1("POST", on(r, "deny"), { body: { answer } }),
});

// revoke names the access that the user has from other sources.
async function revoke(r, again) {
  const { retained = [] } = await v1("GET", on(r)), name = r.own ? "You" : r.user;
  const remains = retained.length > 0 && `${name} can still ${describeVerbs(retained)} ${place(r)}, at least in part, through other permissions.`;
  return dialog({
    title: "Revoke this access?", verb: "Revoke", danger: true, again, done: remains ? `Revoked. ${remains}` : "Done.", run: () => v1("DELETE", on(r)),
    text: remains ? ["The permissions of this access request are revoked immediately.", element("p", { class: "warning" }, remains)] : `${name} ${r.own ? "lose" : "loses"} this access immediately.`,
  });
}

const isUndecided = (r) => r.status === "pending" || r.status === "expired";

const moods = { approved: "good", denied: "bad", pending: "warn" };
const ended = (r) => r.status === "approved" && r.ends && Date.parse(r.ends) < Date.now();
const became = (r) => [badge(ended(r) ? "expired" : r.status, ended(r) ? "" : moods[r.status]), r.by && note(r.status === "approved" && [r.ends ? ["until ", when(r.ends)] : "no expiration", ", "], `by ${r.by.split("/").pop()}`, r.answer && `: ${r.answer}`)];

const tools = (r, again) => element("div", { class: "buttons" }, isUndecided(r) && r.decidable && [r.status === "pending" && button("Approve", () => agree(r, again)), button("Deny", () => refuse(r, again), "plain")],
  isUndecided(r) && r.own && risky("Withdraw", "the access request", "The access request can no longer be approved.", () => v1("DELETE", on(r)), again),
  r.status === "approved" && !ended(r) && button("Revoke", () => revoke(r, again), "danger"));

// isLinked reports whether the address names a request, as that in a notification does.
const isLinked = (r) => filters().get("id") === r.id;

const rows = (some, again) => table(["Access request", "Created", "Status", ""], some, (r) => [named(face(r.user, "user"), element("span", { class: isLinked(r) && "linked" }, element("strong", {}, r.own ? "You" : r.user), " requested permission to ", wish(r), untilWhen(r.expires)), r.reason), since(r.created), became(r), tools(r, again)]);

export const requests = () => polled([title("Access", mayAsk() && button("Request access", () => ask(), "main", "plus")), section("Access requests", async (again) => {
  const { requests: all, pending } = await v1("GET", ["access-requests"]), open = all.filter((r) => r.status === "pending" && r.decidable), others = all.filter((r) => !open.includes(r));
  count(pending);
  setTimeout(() => document.querySelector(".linked")?.scrollIntoView({ block: "nearest" }));
  if (!all.length) return empty("access", "No access requests", mayAsk() ? "Request access to a bucket or folder here. Approvers see your request immediately." : "Access requests from users appear here, with the permissions that they would grant.");
  return [open.length > 0 && rows(open, again), open.length > 0 && others.length > 0 && element("h3", {}, "Your access requests and past decisions"), others.length > 0 && rows(others, again)].filter(Boolean);
})]);
