// Adds up rows of usage. Days and months are those of UTC.

const counts = ["requests", "successes", "received_bytes", "sent_bytes"];
const none = () => Object.fromEntries(counts.map((name) => [name, 0]));
const add = (sum, row) => counts.forEach((name) => { sum[name] += row[name]; });

// months are the last ones that the store keeps, as in "2026-12", the newest first.
export const months = (now) => Array.from({ length: 14 }, (_, i) => new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - i)).toISOString().slice(0, 7));

// days are all of a month, as in "2026-12-31".
export function days(month) {
  const [year, number] = month.split("-");
  return Array.from({ length: new Date(Date.UTC(year, number, 0)).getUTCDate() }, (_, i) => `${month}-${String(i + 1).padStart(2, "0")}`);
}

// byDay has the sums of each day of a month, also of those without any usage.
export function byDay(month, rows) {
  const sums = new Map(days(month).map((day) => [day, none()]));
  for (const row of rows) add(sums.get(row.time.slice(0, 10)), row);
  return [...sums].map(([day, sum]) => ({ day, ...sum }));
}

// byPrincipal has the sums of each principal, with the most bytes first.
export function byPrincipal(rows) {
  const sums = new Map();
  for (const { principal = "", ...row } of rows) {
    if (!sums.has(principal)) sums.set(principal, { principal, ...none() });
    add(sums.get(principal), row);
  }
  const bytes = (sum) => sum.received_bytes + sum.sent_bytes;
  return [...sums.values()].sort((a, b) => bytes(b) - bytes(a) || b.requests - a.requests);
}

// lines are the rows as doorward usage --output csv has them.
export const titles = ["TIME", "ACCOUNT", "BUCKET", "PRINCIPAL", "KIND", "REQUESTS", "SUCCESSES", "RECEIVED BYTES", "SENT BYTES", "STORED BYTES", "BYTE-DAYS"];
export const lines = (rows) => rows.map((row) => [row.time, row.account, row.bucket || "", row.principal || "", row.kind, ...counts.map((name) => row[name]), row.stored_bytes ?? "", row.byte_days ?? ""]);

/**
 * Returns the warning about periods of which usage may be missing, or "" if there are none.
 * @param {{from: string, to: string}[]} periods
 */
export const describeGaps = (periods) => (periods.length === 0 ? ""
  : `Usage may be incomplete ${periods.map(({ from, to }) => `from ${from} to ${to}`).join(", ")}.`);

/** The name that replaces the principal, the kind or the bucket of a merged row. */
export const mergedName = "(merged)";

const mergedDetails = [
  ["principals", "Some users were merged. The sums of buckets are complete."],
  ["hours", "Some users, kinds of request and hours were merged. The daily sums of buckets are complete."],
  ["buckets", "Some buckets were merged, so the sum of a bucket may be too low. The daily sums of accounts are complete."],
];

/**
 * Returns the warning about accounts whose rows were merged, or "" if there are none.
 * @param {{account: string, detail: string}[]} merged
 * @param {Map<string, string>} [names] the names of accounts, by their IDs
 */
export const describeMerged = (merged, names) => mergedDetails.flatMap(([detail, text]) => {
  const accounts = merged.filter((one) => one.detail === detail).map(({ account }) => names?.get(account) || account);
  const more = accounts.length > 5 ? ` and ${accounts.length - 5} more` : "";
  return accounts.length > 0 ? [`Too many usage rows for ${accounts.slice(0, 5).join(", ")}${more}. ${text}`] : [];
}).join(" ");
