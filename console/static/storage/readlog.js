// The setting that makes gateways log the reads of a bucket.

import { mayCall, v1 } from "../api.js";
import { dialog } from "../form.js";
import { badge, button, element, many, section, when } from "../view.js";

/**
 * Describes how long the log retains events.
 * @param {number | undefined} days undefined if no gateway sets it
 */
function describeRetention(days) {
  if (days === 0) return "The log retains events without a limit.";
  const time = days ? many(days, "day") : "at least 30 days";
  return `The log retains events for ${time}; the operator can raise access_log.keep_days.`;
}

/**
 * @param {string} bucket
 * @param {boolean} enabled
 */
async function setReadLogging(bucket, enabled) {
  const answer = await v1("PUT", ["buckets", bucket, "read-logging"], { body: { enabled } });
  if (enabled) answer.told = `${describeRetention(answer.keep_days)} ${answer.told}`.trim();
  return answer;
}

/**
 * The section that turns the logging of reads on and off.
 * @param {string} bucket
 */
export function readLogSetting(bucket) {
  return section("Read logging", async (/** @type {() => void} */ again) => {
    const { logs_reads_since: since } = await v1("GET", ["buckets", bucket]).catch((error) => {
      if (error.code !== "NoSuchEntity") throw error;
      return {};
    });
    const next = since ? "off" : "on";
    const change = () => dialog({
      title: `Turn ${next} read logging for ${bucket}?`,
      text: since
        ? "The access log will no longer show who reads this bucket. Logged reads stay until they expire."
        : "The access log will show who downloads and lists files. A million reads use about 100 MB.",
      verb: `Turn ${next}`,
      again,
      done: `Read logging is ${next}.`,
      run: () => setReadLogging(bucket, !since),
    });
    const canChange = await mayCall("doorward:SetReadLogging", `arn:aws:s3:::${bucket}`);
    return [
      since
        ? element("p", {}, badge("On", "good"), " Downloads and listings are logged since ", when(since, "medium"), ".")
        : element("p", {}, badge("Off", ""), " Reads are logged only if the settings of a gateway list this bucket."),
      canChange && element("div", { class: "buttons" }, button(`Turn ${next} read logging`, change)),
    ];
  });
}
