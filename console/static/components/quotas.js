// What an account may have and use at most, and how much of it is in use.

import { sizes } from "../form.js";
import { table } from "../table.js";
import { badge, listed, many, note, number, size, when } from "../view.js";

// quotas are those that the console sets.
export const quotas = {
  users: "Users",
  total_keys: "Access keys",
  keys_per_user: "Access keys per user",
  total_service_accounts: "Service accounts",
  service_accounts: "Service accounts per user",
  policy_size: "Policy size",
  sessions_per_second: "Sessions per second",
};

// uses are about the S3 servers.
export const uses = {
  storage_bytes: "Storage", buckets: "Buckets", objects: "Files", requests_per_second: "Requests per second",
  upload_bytes_per_second: "Upload per second", download_bytes_per_second: "Download per second",
};

const labels = { ...quotas, ...uses };
// what the store limits where an account has no quota
const bySettings = ["keys_per_user", "service_accounts", "policy_size"];
const measured = ["objects", "storage_bytes"]; // by the S3 servers, now and then

/**
 * @param {string} quota
 * @param {number} n
 */
const said = (quota, n) => (quota.includes("bytes") ? size(n) : number(n));

/** @param {Record<string, any>} account */
export const mostOf = (account) => ({ ...account.quotas, ...account.limits });

/**
 * quotaField asks for one, in the unit that people say it in.
 * @param {string} quota
 * @param {Record<string, number>} most
 */
export const quotaField = (quota, most) => ({
  name: quota,
  label: labels[quota],
  value: most[quota] || "",
  ...(/bytes/.test(quota) ? { units: sizes } : { type: "number", min: 1 }),
});

/**
 * Returns the values of quota fields as numbers. An empty field is 0, which the store reads as no limit.
 * @param {Record<string, string>} values
 * @param {string[]} names
 */
export const limitsIn = (values, names) => Object.fromEntries(names.map((quota) => {
  if (values[quota] && !(Number(values[quota]) > 0)) throw new Error(`${labels[quota]} must be greater than 0.`);
  return [quota, Number(values[quota] || 0)];
}));

/**
 * Says which limits a request sets, and that there are no others.
 * @param {Record<string, number>} most
 */
export function describeLimits(most) {
  const set = Object.keys(most).filter((quota) => most[quota] > 0);
  const texts = set.map((quota) => `${labels[quota].toLowerCase()} to ${said(quota, most[quota])}`);
  const defaults = bySettings.some((quota) => most[quota] === 0) ? ", except the cluster's settings" : "";
  if (!set.length) return `There will be no limit${defaults}.`;
  return `This limits ${listed(texts)}. There will be no other limit${defaults}.`;
}

/**
 * limited are the names of the quotas and limits that an account has.
 * @param {Record<string, any>} account
 */
export const limited = (account) => Object.keys(labels).filter((quota) => mostOf(account)[quota]);

/**
 * quotaTable has what an account may have at most, and how much of it is in use.
 * @param {Record<string, any>} account
 * @param {string[]} names
 */
export function quotaTable(account, names) {
  const most = mostOf(account), now = account.in_use || {}, full = nearlyFull(account);
  return table(["Quota", "Used", "Limit"], names, (quota) => [
    [
      labels[quota],
      measured.includes(quota) && quota in now && note(
        "Measured ",
        when(now.measured),
        now.unmeasured > 0 && `; not yet measured: ${many(now.unmeasured, "new bucket")}`,
        ".",
      ),
    ],
    quota in now && [
      said(quota, now[quota]),
      full.includes(quota) && [" ", now[quota] >= most[quota] ? badge("full", "bad") : badge("nearly full", "warn")],
    ],
    most[quota] ? said(quota, most[quota]) : bySettings.includes(quota) ? "Cluster default" : "Unlimited",
  ]);
}

/**
 * nearlyFull are the names of the quotas of which an account uses 80 % or more.
 * @param {Record<string, any>} account
 */
const nearlyFull = (account) =>
  limited(account).filter((quota) => account.in_use?.[quota] >= 0.8 * mostOf(account)[quota]);

/**
 * warnings say which quotas are nearly used up.
 * @param {Record<string, any>} account
 */
export const warnings = (account) => nearlyFull(account).map((quota) =>
  `${labels[quota]}: ${said(quota, account.in_use[quota])} of ${said(quota, mostOf(account)[quota])} used.`);
