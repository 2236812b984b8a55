// What the S3 servers refused the caller, and why: everybody sees their own.

import { v1, who } from "../api.js";
import { finder } from "../finder.js";
import { copier } from "../form.js";
import { button, element, empty, note, title } from "../view.js";
import { ask, mayAsk } from "../components/accessrequest.js";
import { allowedTitle } from "../components/credential.js";
import { above, entryOf, isWhollyAllowed, often, together } from "../components/denied.js";
import { tellWhy } from "../components/explanation.js";

const missing = element("p", { class: "warning", hidden: true }, "Some S3 servers did not respond, so requests may be missing here. Try again in a moment.");

const truncated = element("p", { class: "warning", hidden: true }, "Only your newest 1,000 denied requests are listed and searched.");

// words are the kinds of access that users can request for an action.
const words = { "s3:GetObject": "read", "s3:ListBucket": "read", "s3:PutObject": "write", "s3:DeleteObject": "delete" };

const newest = async (limit) => {
  const { refused, complete } = await v1("GET", ["caller", "refused-requests"], { parameters: { limit } });
  missing.hidden = complete;
  return refused;
};

async function* records() {
  const refused = await newest(1000);
  truncated.hidden = refused.length < 1000;
  yield* together(refused);
}

const newer = async (last) => together((await newest(100)).filter((r) => !last || r.time > last.time)).reverse();

const explain = async (r) => {
  const answer = await v1("POST", ["caller", "explain"], { body: r.explain });
  return tellWhy(isWhollyAllowed(r, answer) ? allowedTitle(r) : "Why the request was denied", "You", answer);
};

// message is what S3 servers answer, for an administrator: the page Access reads it.
const message = (r) => `User: ${r.principal || who.arn} is not authorized to perform: ${r.action} on resource: ${JSON.stringify(r.resource)}`
  + (r.denied_by_own_policy ? " because of the credential's own policy" : "")
  + ` (access key ${r.access_key_id}, request ${r.request_id || r.id}, ${r.time})`;

// asking opens the form with what the request needed. What is no usual access takes an administrator.
const asking = (r) => {
  const [bucket, ...inside] = above([...r.places]).split("/"), access = words[r.action];
  return button("Request access", () => ask({ bucket: bucket || [...r.places][0], folder: inside.join("/"), access }));
};

export const myRequests = () => [title("Access"), note("Your recent denied requests. Request access, or copy the message for an administrator."), missing, truncated, finder({
  label: "Search", titles: ["Request", "Last attempt", " "], headers: ["Request", "Last", " "], records, newer, file: "my-refused-requests", fits: (r, text) => [JSON.stringify(r), ...r.places].join(" ").toLowerCase().includes(text),
  empty: empty("access", "No denied requests", "Denied requests from you and your programs appear here, with the reason.", mayAsk() && button("Request access", () => ask())),
  cells: (r) => [entryOf(r), often(r), element("div", { class: "buttons" }, r.explain && button("Why?", () => explain(r), "plain"), r.explain && !r.denied_by_own_policy && mayAsk() && words[r.action] && asking(r), r.action && copier(message(r), "Copy for an administrator"))],
})];
