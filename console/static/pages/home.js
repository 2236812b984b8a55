// What to do next, what is wrong, and what happened lately.

import { all, list, may, might, v1, who } from "../api.js";
import { shares } from "../chart.js";
import { face, icon } from "../icons.js";
import { traffic } from "../traffic.js";
import { button, element, link, many, note, number, problem, renew, section, since, size, title } from "../view.js";
import { accountNames } from "../components/accountnames.js";
import { buckets, create } from "../components/bucketlist.js";
import { ChangeSearch, mayRead, recordOf, wordEntry } from "../components/changelog.js";
import { describeCaller } from "../components/changes.js";
import { refusals } from "../components/denied.js";
import { diskSpace } from "../components/diskspace.js";
import { give, mayAdd } from "../components/give.js";
import { condition, readHealth } from "../components/health.js";
import { ownHomeFolders } from "../components/homefolders.js";
import { hasSecretKey, programmaticAccess } from "../components/programmatic.js";
import { warnings } from "../components/quotas.js";
import { oldest } from "../components/userkeys.js";

// among counts the records of a list that match a filter of its page.
const among = async (page, path, show, [noun, one, more], mood = "warn") => {
  let n = 0, Marker;
  do {
    const { count, marker } = await v1("GET", [path], { parameters: { show, count: true, Marker } });
    [n, Marker] = [n + count, marker];
  } while (Marker);
  return n > 0 && [mood, [many(n, noun), ` ${n === 1 ? one : more}`], `${page}?show=${show}`];
};
const keys = (show, text) => among("keys", "access-keys", show, ["access key", ...text]);

const toBucket = (name, tab) => `buckets/${encodeURIComponent(name)}/${tab}`;
const mostNamed = 5; // buckets of which each has a line of its own
const mostProblems = 10; // of the service; System shows all

// named has a line for each of a few buckets, or one for many.
const named = async (show, line, [text, verb]) => {
  const found = await all(list(["buckets"], "buckets", { show, MaxItems: mostNamed + 1 }), mostNamed + 1);
  return found.length > mostNamed ? [await among("buckets", "buckets", show, ["bucket", ...text], verb)] : found.map(line);
};

const describeProblem = (check) => (check.code === "access_requests_waiting"
  ? ["warn", condition({ ...check, command: "" }), "requests"]
  : [check.state === "outage" ? "bad" : "warn", condition(check), "cluster"]);

// checks find what needs attention, each with the permission that it needs: how bad it is, what it is, and where to look.
const checks = [
  ["doorward:DescribeCluster", async (health) => {
    const problems = (await health).filter(({ state }) => state === "outage" || state === "warning"), more = problems.length - mostProblems;
    return [...problems.slice(0, mostProblems).map(describeProblem),
      more > 0 && ["warn", many(more, "more problem"), "cluster"]];
  }],
  ["doorward:ListBuckets", () => named("nearly-full", ({ name, stored, limits }) => {
    const part = Math.max(stored.storage_bytes / (limits.storage_bytes || Infinity), stored.objects / (limits.objects || Infinity));
    return [part >= 1 ? "bad" : "warn", `${name} is ${part >= 1 ? "full" : `${Math.floor(100 * part)}% full`}: ${limits.storage_bytes ? `${size(stored.storage_bytes)} of ${size(limits.storage_bytes)}` : `${number(stored.objects)} of ${many(limits.objects, "file")}`}`, toBucket(name, "storage-and-limits"), "Edit limits"];
  }, [["is nearly full", "are nearly full"], "warn"])],
  ["doorward:ListAccessKeys", () => Promise.all([
    keys("old", [`is older than ${oldest} days`, `are older than ${oldest} days`]), keys("unused", [`was not used for ${oldest} days`, `were not used for ${oldest} days`]), keys("expiring", ["expires within 14 days", "expire within 14 days"]),
  ])],
  ["doorward:ListAccounts", async () => [await among("accounts", "accounts", "nearly-full", ["account", "is near a quota", "are near a quota"])]],
  ["doorward:ListAccounts", async () => [await among("accounts", "accounts", "pending-provider", ["account", "has an identity provider that awaits your approval", "have identity providers that await your approval"])]],
  ["iam:GetAccountSummary", async () => warnings(await v1("GET", ["account"])).map((text) => ["warn", text, "account"])],
  ["iam:ListPolicies", async () => [await among("policies", "policies", "idle", ["policy", "is not attached, or matches no request", "are not attached, or match no request"])]],
  ["doorward:ListBuckets", () => named("public", ({ name }) => ["info", [link(name, "buckets", name), " is public: anyone can access it without signing in"], toBucket(name, "access"), "View access"], [["is public", "are public"], "info"])],
  ["iam:GetUser", async () => (may("iam:ListUsers") ? [await among("users", "users", "no-permissions", ["user", "has no policy yet", "have no policy yet"], "info")] : [])],
];

export const home = () => {
  const mine = checks.filter(([needs]) => may(needs));
  if (!may("iam:ListUsers") && !mine.length) return member();
  const health = may("doorward:DescribeCluster") && readHealth();
  return [title("Home", might("iam:PutUserPolicy") && button("Grant access", () => give({}, renew), "main", "plus")), mayAdd() && may("iam:ListUsers") && steps(), attention(mine, health),
    health && may("doorward:ListSidecars") && diskSpace(health),
    element("div", { class: "pair later" }, may("doorward:ListUsage") && traffic(), may("doorward:ListBuckets") && storage()),
    element("div", { class: "pair" }, may("doorward:ListRefusedRequests") && refusals({}, "Recent denied requests", 4), mayRead.some(may) && changes()),
    !hasSecretKey() && programmaticAccess()];
};

// member is the home of those who only use the storage.
const member = () => [title(`Hello, ${who.user || who.name}`), ownHomeFolders(), ...buckets().slice(1), programmaticAccess(),
  element("section", {}, element("h2", {}, "Missing access?"), element("p", {}, link("See your denied requests", "my-requests"), ", and request access from there."))];

// steps lead a newcomer to the first useful thing, and go away once all are done.
const steps = () => section("First steps", async () => {
  const found = may("doorward:ListBuckets") ? (await v1("GET", ["buckets"], { parameters: { MaxItems: 1 } })).buckets : [true], { users } = await v1("GET", ["users"], { parameters: { MaxItems: 20 } });
  const others = users.filter(({ name }) => name !== who.user), has = others.some(({ policies }) => policies > 0);
  const todo = [
    ...(who.s3_url && !who.session.account ? [[found.length > 0, "Create a bucket", "A bucket holds files and folders, like a shared drive.", () => create()]] : []),
    [others.length > 0, "Add a user or an application", "Each gets its own name and key.", () => give({ adds: "person" })],
    [has || others.length === 20, "Grant access", "Choose who can read, upload or delete, and for how long.", () => give({}, renew)],
  ];
  if (todo.every(([done]) => done)) return undefined;
  const next = todo.findIndex(([done]) => !done);
  return element("ol", { class: "lines-with" }, todo.map(([done, name, text, act], i) => element("li", {}, element("span", { class: "step" + (done ? " done" : "") }, done ? icon("check") : i + 1), element("div", {}, element("p", {}, element("strong", {}, name)), note(text)), !done && button(name, act, i === next ? "main" : ""))));
});

const symbols = { bad: "refused", warn: "warn", info: "info" };

// attention shows what each check finds as soon as it does, in the order of the checks. If there is nothing, a line says so.
function attention(checks, health) {
  const places = checks.map(() => element("li", { hidden: true })), found = element("ul", { class: "lines-with" }, places), end = element("p", { class: "note", "aria-busy": "true" }, "Checking for problems…");
  const entry = ([mood, text, href, verb = "View"]) => element("li", { class: "is-" + mood }, icon(symbols[mood]), element("div", {}, text), element("a", { class: "button", href: "#/" + href }, verb));
  const look = async ([, find], i) => {
    const said = await find(health).catch((error) => [error]);
    places[i].replaceWith(...said.filter(Boolean).map((one) => (one instanceof Error ? element("li", {}, problem(one)) : entry(one))));
  };
  Promise.all(checks.map(look)).then(() => {
    end.remove();
    if (!found.children.length) found.append(element("li", { class: "is-good" }, icon("check"), element("div", {}, "Nothing needs your attention.")));
  });
  return element("section", {}, element("h2", {}, "Needs attention"), found, end);
}

const most = 5;

const storage = () => section("Storage by bucket", async () => {
  const { buckets: largest, total } = await v1("GET", ["buckets"], { parameters: { show: "largest", MaxItems: most } });
  if (!total.buckets) return undefined;
  if (!total.measured) return note("No bucket has been measured yet. The gateway measures buckets automatically.");
  return [element("div", { class: "keys" }, element("div", {}, element("strong", {}, size(total.storage_bytes)), element("span", {}, `in ${many(total.measured, "bucket")}`)), element("div", {}, element("strong", {}, number(total.objects)), element("span", {}, total.objects === 1 ? "file" : "files"))),
    shares(largest.map(({ name, stored }) => ({ name, bytes: stored.storage_bytes, href: "#/buckets/" + encodeURIComponent(name) })))];
}, () => link("All buckets", "buckets"));

const mostChanges = 6;

// changes are the newest entries of the log of changes. A change that is repeated is listed once.
const changes = () => section("Recent changes", async () => {
  const nameAccount = await accountNames(), shown = [];
  for await (const entry of new ChangeSearch({}, { isOverview: true }).readEntries()) {
    if (entry.change?.effects.length === 0) continue;
    const { text } = wordEntry(entry, nameAccount), name = describeCaller(entry, nameAccount), last = shown.at(-1);
    const isNew = last?.text !== text || last.name !== name;
    if (isNew && shown.push({ ...recordOf(entry), name, text }) === mostChanges) break;
  }
  if (!shown.length) return undefined;
  const item = ({ caller, name, text, time }) => element("li", {},
    face(name, /:root$/.test(caller) ? "root" : "user"), element("div", {}, element("strong", {}, name), " ", text),
    element("span", { class: "note" }, since(time)));
  return [element("ul", { class: "lines-with" }, shown.map(item)), note(link("All changes", "changes"))];
});
