// Who has access to a bucket, a folder or a file, and where from.

import { all, list, may, might, v1 } from "../api.js";
import { face } from "../icons.js";
import { pick } from "../pick.js";
import { marks, origin, reaches, takeAway, ways } from "../reach.js";
import { disablePublicAccess } from "../storage/publicaccess.js";
import { csv, save, table } from "../table.js";
import {
  button, code, element, empty, keep, link, listed, many, named, note, number, problem, section,
} from "../view.js";
import { give } from "./give.js";
import { findFolder } from "./pickers.js";

const order = ["everyone", "link", "other account", "group", "user", "service account", "role", "root"];
const pages = { user: "users", group: "groups", role: "roles" };
const most = 1000; // principals that are read, or drawn, at once

/**
 * keyOf is the folder or file that a link leads to, within its bucket.
 * @param {{resource?: string}} record
 */
const keyOf = ({ resource = "" }) => resource.slice("s3://".length).replace(/^[^/]+\/?/, "");

/**
 * membersOf are the names of the users who have access through a group, by the group's name.
 * @param {Record<string, any>[]} principals
 */
function membersOf(principals) {
  const groups = new Map();
  for (const { name, sources = [] } of principals.filter(({ kind }) => kind === "user")) {
    for (const { what } of sources.filter(({ has }) => has === "group")) {
      (groups.get(what) || groups.set(what, []).get(what)).push(name);
    }
  }
  return groups;
}

/**
 * some is a table of records that says so if it shows only the first ones: a page of many thousand rows is slow.
 * @param {string[]} titles
 * @param {object[]} records
 * @param {Function} row
 */
function some(titles, records, row) {
  const rows = table(titles, [], row);
  const count = element("p", { class: "warning" });
  const next = element("div", {}, button("Show more", () => grow()));
  let shown = 0;
  const grow = () => {
    for (const record of records.slice(shown, shown += most)) rows.add(record);
    count.textContent = `${number(shown)} of ${number(records.length)} are shown. The export contains all rows.`;
    if (shown >= records.length) count.remove(), next.remove();
  };
  const made = element("div", { class: "stack" }, count, rows, next);
  grow();
  return made;
}

/**
 * holders are all who have access to a bucket, or to a folder in it that somebody chooses. Who has no more than
 * everybody is left out.
 * @param {string} bucket
 * @param {string} [folder]
 * @param {Function} [address]
 */
export function holders(bucket, folder = "", address = undefined) {
  let at = folder, turn = 0;
  const file = at && !at.endsWith("/"), where = pick({
    "aria-label": "Folder", placeholder: "The whole bucket", value: at, find: findFolder(() => bucket),
    onchange: ({ target }) => { at = target.value.trim(); if (address) keep(...address(at)); made.again(); },
  });
  // shown is what was found. Unless that is complete, it has no totals and cannot be exported.
  const shown = (found, complete, again) => {
    const open = found.find((p) => p.kind === "everyone")?.access || {};
    const linked = found.filter(({ kind }) => kind === "link");
    const more = ({ kind, access }) =>
      kind === "everyone" || Object.keys(ways).some((way) => reaches(access, way) && !reaches(open, way));
    const people = found.filter((p) => more(p) && (p.kind !== "link" || p === linked[0]))
      .sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind));
    const member = ({ kind, sources = [] }) =>
      kind === "user" && sources.some(({ has }) => has === "group")
        && sources.every(({ has }) => ["group", "bucket policy"].includes(has));
    const members = people.filter(member);
    const main = people.filter((p) => !member(p));
    const rows = element("div");
    const groups = membersOf(found);
    const titles = ["Principal", ...Object.values(ways), "Source", " "];
    const headers = ["Who", ...Object.values(ways), "From", " "]; // of the CSV file, which scripts may read
    const row = (p) => {
      const { kind, name, access, sources = [] } = p, whole = bucket + (at ? "/" + at : "");
      const cells = (who, from, whose, tool) => [who, ...marks(access, whole, whose, sources), from, tool || ""];
      if (kind === "everyone") {
        return cells(
          named(face("", "world"), element("strong", {}, "Anyone"), "without signing in"),
          "Bucket policy",
          undefined,
          might("iam:PutUserPolicy") && !at && button("Disable", () => disablePublicAccess(bucket, again)),
        );
      }
      if (kind === "root") {
        return cells(named(face("", "root"), element("strong", {}, "Root user"), "full access"), "");
      }
      if (kind === "other account") {
        return cells(
          named(face("", "tenant"), element("strong", {}, name), "another account"),
          "Bucket policy",
        );
      }
      if (kind === "link") {
        return cells(
          named(face("", "link"), element("strong", {}, "Anyone with a link"), [
            "To ",
            linked.slice(0, 3).flatMap((one, i) => [
              i > 0 && ", ",
              link(keyOf(one) || "the whole bucket", "buckets", bucket, "files", keyOf(one)),
              ` by ${one.user}`,
            ]),
            linked.length > 3 && ` and ${linked.length - 3} more`,
          ]),
          link(many(linked.length, "link"), "buckets", bucket, "links"),
        );
      }
      if (kind === "service account") {
        return cells(
          named(face("", "app"), code(name), ["Service account of ", link(p.user, "users", p.user, "keys")]),
          origin(sources),
        );
      }
      const inside = kind === "group" && (groups.get(name) || []);
      const about = inside
        && (complete ? listed(inside, 4) : inside.length > 0 && [...inside.slice(0, 4), "…"].join(", "));
      return cells(
        named(
          face(name, p.application ? "app" : kind),
          link(name, pages[kind], name),
          inside ? about || "Group" : p.application ? "Application" : kind === "role" && "Role",
        ),
        origin(sources),
        kind === "group" ? undefined : { [kind]: name },
        !at && might("iam:DeleteUserPolicy") && sources.some((s) => s.grant || s.has === "group")
          && button("Revoke", () => takeAway(kind, name, bucket, sources, again)),
      );
    };
    const draw = (every) => rows.replaceChildren(some(titles, every ? [...main, ...members] : main, row));
    if (!complete) return [table(titles, main.slice(0, most), row)];
    draw(false);
    const lone = people.every(({ kind }) => kind === "root");
    return [
      lone
        ? empty(
          "people",
          "No access granted yet",
          "Grant a user, group or application permission to read, upload or delete files.",
          might("iam:PutUserPolicy")
            && button("Grant access", () => give({ bucket, folder: file ? "" : at }, again), "main", "plus"),
        )
        : rows,
      members.length > 0 && element("label", { class: "choice note" },
        element("input", { type: "checkbox", onchange: ({ target }) => draw(target.checked) }),
        `Also show ${many(members.length, "user")} with access only through a `
          + "group"),
      Object.keys(open).length > 0 && note("Users who have only the public permissions are not listed."),
      !lone && element("div", { class: "buttons" },
        button("Export", () => save(`access-${bucket}.csv`, csv(headers, table(titles, people, row))))),
    ];
  };
  // The store lists every member of a group, by name, so anybody can be on the last page. A long list is shown in part
  // until all is read.
  const made = section("Principals with access", async (again) => {
    const mine = ++turn, asked = { resource: `s3://${bucket}${at ? "/" + at : ""}`, MaxItems: most }, found = [];
    let Marker;
    const read = async () => {
      const page = await v1("GET", ["access"], { parameters: { ...asked, Marker } });
      found.push(...page.principals);
      Marker = page.marker;
    };
    do await read(); while (Marker && found.length < most);
    if (!Marker) return shown(found, true, again);

    // which stand behind all users
    const groups = await all(list(["access"], "principals", { ...asked, kind: "group" }), most);
    const progress = element("span");
    const warning = element("p", { class: "warning" },
      "The list is incomplete: other principals may also have access. ",
      progress);
    const body = element("div", { "aria-busy": "true" },
      shown([...found.filter(({ kind }) => kind !== "group"), ...groups], false, again));
    const whole = element("div", { class: "stack" }, warning, body);
    const finish = async () => {
      while (Marker) {
        if (mine !== turn || !made.isConnected) return;
        progress.textContent = `Loading, ${number(found.length)} found so far…`;
        await read();
      }
      if (whole.contains(document.activeElement)) made.focus();
      whole.replaceChildren(...shown(found, true, again).filter(Boolean));
    };
    finish().catch((error) => {
      progress.replaceWith("Reload the page, or use the command doorward access.");
      warning.after(problem(error));
      body.removeAttribute("aria-busy");
    });
    return whole;
  }, () => where);
  return made;
}

/** maySee reports whether the caller may ask who has access. */
export const maySee = () => may("iam:SimulatePrincipalPolicy");
