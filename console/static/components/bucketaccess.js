// What somebody may open, by bucket, and where that comes from.

import { may, might, v1 } from "../api.js";
import { face } from "../icons.js";
import { hasAccess, marks, origin, takeAway, ways } from "../reach.js";
import { table } from "../table.js";
import { button, element, empty, link, named, note, section } from "../view.js";
import { give } from "./give.js";

const noun = { user: "User", group: "Group", role: "Role" };
const pageSize = 100;

/**
 * buckets are those of a user, a group or a role, or without a kind those of the caller.
 * @param {string} title
 * @param {string} [kind]
 * @param {string} [name]
 */
export const buckets = (title, kind, name) => section(title, async (again) => {
  const path = kind ? [kind + "s", name, "buckets"] : ["caller", "buckets"];
  /** @type {string | undefined} */
  let Marker;
  let hasAll = false;
  // read returns the next buckets to which there is some access, and the exceptions from access to all buckets.
  const read = async () => {
    const found = [];
    do {
      const page = await v1("GET", path, { parameters: { MaxItems: pageSize, Marker } });
      const accessible = page.buckets.filter(({ access }) => hasAccess(access));
      hasAll ||= accessible.some(({ bucket }) => bucket === "*");
      found.push(...(hasAll ? page.buckets : accessible));
      Marker = page.marker;
    } while (Marker && !found.length);
    return found;
  };
  const [shown, { status }] = await Promise.all([
    read(),
    kind === "user" && might("iam:GetUser") ? v1("GET", ["users", name]) : { status: "" },
  ]);
  if (status === "Inactive") return note("No access while the user is disabled.");
  const gives = kind && might(`iam:Put${noun[kind]}Policy`);
  const takes = kind && might(`iam:Delete${noun[kind]}Policy`);
  if (!shown.length) {
    return kind
      ? empty(
        "bucket",
        "No access yet",
        kind === "group" ? "This group grants no bucket access." : `${name} cannot access any bucket.`,
        gives && button("Grant access", () => give({ kind, name }, again), "main", "plus"),
      )
      : note("No access yet. An administrator can grant access.");
  }
  const called = (bucket) => (bucket === "*" ? (shown.length > 1 ? "All other buckets" : "All buckets") : bucket);
  const rows = table(
    ["Bucket", ...Object.values(ways), ...(kind ? ["Source", " "] : [])],
    shown,
    ({ bucket, access, sources = [] }) => {
      const every = /[*?]/.test(bucket);
      const explains = kind && kind !== "group" && may("iam:SimulatePrincipalPolicy") && { [kind]: name };
      return [
        named(
          face("", "bucket"),
          every ? element("strong", {}, called(bucket)) : link(bucket, "buckets", bucket, ...(kind ? ["access"] : [])),
        ),
        ...marks(access, every ? "any-bucket" : bucket, explains, sources),
        ...(kind ? [origin(sources),
          !every && takes && sources.some((s) => s.grant || s.has === "group")
            && button("Revoke", () => takeAway(kind, name, bucket, sources, again))] : []),
      ];
    },
  );
  const more = element("div", {}, button("Show more", async () => {
    for (const record of await read()) rows.add(record);
    if (!Marker) more.remove();
  }));
  return [rows, Marker && more];
});
