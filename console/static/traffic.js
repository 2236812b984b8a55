// What requests did in the last day, by the hour.

import { may, now, v1, who } from "./api.js";
import { day } from "./chart.js";
import { describeGaps, describeMerged, mergedName } from "./sums.js";
import { element, empty, section } from "./view.js";
import { withLocalTimes } from "./components/health.js";

const hours = 24, hour = 3600000;

// traffic shows the requests of the caller's account, or those to one bucket, and what was refused of them as the page Refused lists it.
export const traffic = (bucket) => section("Requests in the last 24 hours", async () => {
  const last = Math.floor(now() / hour), date = (ms) => new Date(ms).toISOString().slice(0, 10), account = who.operator && !who.session.account ? who.account : undefined;
  const [{ usage, incomplete = [], merged = [] }, { by_hour: refused = {} }] = await Promise.all([
    v1("GET", ["usage"], { parameters: { from: date((last - hours + 1) * hour), to: date(last * hour), per: "hour", by: "account", account, bucket } }), may("doorward:ListRefusedRequests") ? v1("GET", ["refused-requests"], { parameters: { limit: 1, bucket } }) : {},
  ]);
  const sums = Array.from({ length: hours }, (_, i) => ({ time: (last - hours + 1 + i) * hour, all: 0, refused: 0 }));
  const at = (time) => sums[Date.parse(time) / hour - last + hours - 1];
  for (const row of usage) if (at(row.time) && row.kind !== mergedName) at(row.time).all += row.requests - (row.refused || 0);
  for (const [time, n] of Object.entries(refused)) if (at(time)) at(time).refused = n, at(time).all += n;
  const gaps = incomplete.filter(({ to }) => Date.parse(to) > sums[0].time);
  const withoutHours = merged.filter(({ detail }) => detail !== "principals");
  const warning = [describeGaps(gaps), withoutHours.length > 0 && `${describeMerged(withoutHours)} The chart omits requests without an hour.`].filter(Boolean).join(" ");
  return [
    warning !== "" && element("p", { class: "warning" }, withLocalTimes(warning)),
    sums.some((one) => one.all) ? day(sums, "#/refused" + (bucket ? `?search=${encodeURIComponent(bucket)}` : ""))
      : empty("app", "No requests yet", "Traffic appears here after the first S3 request."),
  ];
});
