// What the S3 servers refused last, why, and how to allow it.

import { finder } from "../finder.js";
import { element, empty, many, title, when } from "../view.js";
import { allows, asksWhy, entry, loadAccountNames, newest, often, together } from "../components/denied.js";

const about = element("p", { class: "note" });

// day is how many requests were refused in the last 24 hours. The store leaves the hours out when there were none.
const day = (hours = {}) => Object.values(hours).reduce((sum, n) => sum + n, 0);

const maxRow = 5000; // requests, as many as the store drafts a policy for

async function* records({ search }) {
  await loadAccountNames();
  const read = [];
  let Marker;
  do {
    const { refused, marker, silent_nodes = [], silent_sidecars = [], complete_since: complete, by_hour: hours } = await newest(1000, { search, Marker });
    const missing = [...silent_nodes, ...silent_sidecars];
    about.replaceChildren(element("span", {}, `${many(day(hours), "request")} in the last 24 hours. `), missing.length ? `These hosts did not respond, so requests may be missing: ${missing.join(", ")}.` : complete ? element("span", {}, "Complete since ", when(complete), ".") : "Older requests may be missing.");
    read.push(...refused);
    const endsInRun = marker && together(read.slice(-2)).length === 1; // the next page may continue that row
    if (!endsInRun || read.length >= maxRow) yield* together(read.splice(0));
    Marker = marker;
  } while (Marker);
}

const newer = async (last, { search }) => together((await newest(200, { search })).refused.filter((r) => !last || r.time > last.time)).reverse();

export const refused = () => {
  const found = finder({
    label: "Search", titles: ["Request", "Last attempt", " "], headers: ["Request", "Last", " "], records, newer, file: "refused-requests", stored: true,
    empty: empty("access", "No denied requests", "Denied requests from users and applications appear here, with the reason and an option to allow them."),
    cells: (r) => [entry(r), often(r), element("div", { class: "buttons" }, asksWhy(r, () => found.again(), "plain"), allows(r, () => found.again()))],
  });
  return [title("Access"), about, found];
};
