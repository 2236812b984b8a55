// What requests to the S3 servers have used in a month, by day and by bucket, beside what the account may use.

import { all, list, may, now, v1, who } from "../api.js";
import { bars } from "../chart.js";
import { finder } from "../finder.js";
import { byDay, byPrincipal, days, describeGaps, describeMerged, lines, mergedName, months, titles } from "../sums.js";
import { csvOf, save } from "../table.js";
import { button, code, element, filters, keep, keepFilters, link, many, note, number, section, shortDate, size, tell, title } from "../view.js";
import { findDeletedName } from "../components/accountnames.js";
import { caller } from "../components/changelog.js";
import { limited, quotaTable, warnings } from "../components/quotas.js";

const inUTC = (time, style) => new Date(time).toLocaleDateString(undefined, { timeZone: "UTC", ...style });
const date = (day) => shortDate(day, "UTC");

const firstAccount = "First account", deleted = " (deleted)";

// everywhere reports whether the caller sees all accounts.
const everywhere = () => who.operator && !who.session.account;

export function usage(month, account = "") {
  if (account && !everywhere() && ![who.account, who.account_name].includes(account)) {
    return [title("Usage"), note(`The usage of account ${account} is not available in ${who.account_name || "this account"}.`)];
  }
  const known = months(now()), names = new Map();
  const chosenMonth = element("select", { id: "month" }, known.map((one) => element("option", { value: one, selected: one === month }, inUTC(one, { month: "long", year: "numeric" }))));
  const accounts = element("datalist", { id: "accounts" });
  const chosenAccount = everywhere() && element("input", { type: "search", id: "account", list: "accounts", placeholder: "All accounts", autocomplete: "off", spellcheck: "false", value: account });
  const typed = () => (chosenAccount ? chosenAccount.value.trim() : "");

  // Accounts are shown by their names, unless there are very many. A deleted account is known only from its usage.
  const findAccount = async () => {
    if (chosenAccount && may("doorward:ListAccounts") && !names.size) {
      const found = await all(list(["accounts"], "accounts", { MaxItems: 1000 }), 1000).catch(() => []);
      found.forEach(({ id, name }) => names.set(id, name || firstAccount));
      accounts.replaceChildren(...[...names.values()].map((value) => element("option", { value })));
    }
    const idOf = (wanted) => [...names].find(([id, name]) => wanted === id || wanted === name)?.[0];
    const find = () => idOf(typed()) || idOf(typed() + deleted);
    if (typed() && names.size && !find()) await readSums({ month: chosenMonth.value }, names);
    return find() || typed();
  };

  const requests = section("Requests", async () => used({ month: chosenMonth.value, account: await findAccount() }, names));
  const quotas = section("Limits and quotas", async () => allowed(await findAccount(), names));
  const change = () => {
    const kept = Object.fromEntries(filters());
    keep("usage", chosenMonth.value, ...(typed() ? [typed()] : []));
    keepFilters(kept);
    requests.again();
    quotas.again();
  };
  chosenMonth.addEventListener("change", change);
  chosenAccount && chosenAccount.addEventListener("change", change);
  return [
    title(everywhere() ? "Accounts" : who.account_name ? `Usage of ${who.account_name}` : "Usage"), element("div", { class: "search" }, element("label", { for: "month" }, "Month"), chosenMonth,
      chosenAccount && element("span", { class: "search" }, element("label", { for: "account" }, "Account"), chosenAccount, accounts)), requests, quotas,
  ];
}

// readSums reads the daily sums of accounts, and adds the deleted accounts among them to names.
async function readSums({ month, account }, names) {
  const all = days(month), period = { from: all[0], to: all.at(-1), account };
  const report = await v1("GET", ["usage"], { parameters: { ...period, per: "day", by: "account" } });
  const unnamed = names.size ? new Set(report.usage.map((row) => row.account).filter((id) => !names.has(id))) : [];
  for (const id of [...unnamed].slice(0, 20)) names.set(id, (await findDeletedName(id) || id) + deleted);
  return { ...report, period };
}

async function used({ month, account }, names) {
  const { period, usage: rows, silent_nodes: silent = [], incomplete = [], merged = [] } = await readSums({ month, account }, names);
  const sums = byDay(month, rows), chart = (name, count, say) => bars(name, sums.map((sum) => [sum.day, sum[count]]), say, date);
  return [
    silent.length > 0 && element("p", { class: "warning" }, `These nodes did not respond, so their data is missing: ${silent.join(", ")}.`),
    incomplete.length > 0 && element("p", { class: "warning" }, describeGaps(incomplete)),
    merged.length > 0 && element("p", { class: "warning" }, describeMerged(merged, names)),
    element("div", { class: "charts" }, chart("Requests", "requests", number), chart("Uploaded", "received_bytes", size), chart("Downloaded", "sent_bytes", size)),
    note("Days are in UTC. Requests through the gateway are counted for the account that owns the bucket."),
    element("div", { class: "buttons" }, button("Download as CSV", () => download(month, account, incomplete))), rows.length > 0 && breakdown(period, names),
  ];
}

// download saves all rows of a month. It reads one day at a time, because a response has a maximum number of rows.
async function download(month, account, incomplete) {
  const parts = [], withoutSizes = [];
  for (const day of days(month).filter((one) => Date.parse(one) <= now())) {
    const { usage: rows, silent_nodes: silent = [], unmeasured } = await v1("GET", ["usage"], { parameters: { from: day, to: day, per: "day", account, stored: true } });
    if (unmeasured.length > 0) withoutSizes.push(day);
    if (silent.length > 0) tell(`These nodes did not respond, so their data is missing from the file: ${silent.join(", ")}.`);
    parts.push(lines(rows));
  }
  save(`usage-${month}.csv`, csvOf(titles, parts.flat()));
  const missing = [describeGaps(incomplete), withoutSizes.length > 0 && `The file has no bucket sizes for ${many(withoutSizes.length, "day")}.`].filter(Boolean);
  if (missing.length > 0) tell(missing.join(" "));
}

// breakdown lists the sums of a period by bucket or by user.
function breakdown(period, names) {
  const isByUser = () => filters().get("by") === "users", sums = () => (isByUser() ? users : buckets)(period, names);
  const shown = element("div", {}, sums());
  const onchange = ({ target }) => {
    keepFilters({ by: target.value, search: "" });
    shown.replaceChildren(sums());
  };
  return [element("div", { class: "search" }, element("label", { for: "by" }, "Sums"),
    element("select", { id: "by", onchange }, element("option", { value: "buckets" }, "By bucket"), element("option", { value: "users", selected: isByUser() }, "By user"))), shown];
}

async function* principals(period) {
  yield* byPrincipal(await all(list(["usage"], "usage", period)));
}

// A tenant gets the principals of another account as one, under the ARN of that account's root user.
function nameOf({ principal }) {
  const account = principal.split(":")[4];
  if (principal === mergedName) return "Merged users";
  return account && account !== who.account && !everywhere() ? `Account ${account}` : caller(principal);
}

const users = (period, names) => finder({
  titles: ["User", ...(everywhere() ? ["Account"] : []), ...amountTitles], name: nameOf, empty: "None.", records: () => principals(period),
  cells: (row) => [nameOf(row), ...(everywhere() ? [names.get(row.principal.split(":")[4]) || ""] : []), ...amounts(row)],
});

const amountTitles = ["Requests", "Successful", "Uploaded", "Downloaded"];
const amounts = (row) => [number(row.requests), number(row.successes), size(row.received_bytes), size(row.sent_bytes)];

const buckets = (period, names) => finder({
  titles: ["Bucket", ...(everywhere() ? ["Account"] : []), ...amountTitles], name: (b) => b.bucket, empty: "None.",
  stored: true, records: ({ search }) => list(["usage"], "usage", { ...period, by: "bucket", search }),
  cells: (b) => [
    b.bucket === mergedName ? "Merged buckets" : b.bucket ? may("doorward:GetBucket") ? link(b.bucket, "buckets", b.bucket) : code(b.bucket)
      : "Denied or non-bucket requests",
    ...(everywhere() ? [may("doorward:GetAccount") ? link(names.get(b.account) || b.account, "accounts", b.account) : b.account] : []),
    ...amounts(b),
  ],
});

// allowed shows what an account may use. The operator chooses one.
async function allowed(name, names) {
  if (!may(everywhere() ? "doorward:GetAccount" : "iam:GetAccountSummary")) return note("You are not allowed to see this.");
  if (everywhere() && !name) return note("Choose an account to see its quotas. ", may("doorward:ListAccounts") && element("a", { href: "#/accounts?show=nearly-full" }, "Accounts near a quota"));
  const account = await v1("GET", name ? ["accounts", name] : ["account"]).catch((error) => (error.code === "NoSuchEntity" && names.has(name) ? undefined : Promise.reject(error)));
  if (!account) return note("The account was deleted.");
  const has = limited(account);
  return has.length ? [
    warnings(account).map((text) => element("p", { class: "warning" }, text)), quotaTable(account, has),
    has.some((quota) => ["storage_bytes", "objects"].includes(quota)) && note("The gateways measure storage use, and log a warning at 80%."),
  ] : note("None.");
}
