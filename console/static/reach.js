// Who may do what with a bucket, where that comes from, and how it is taken away.

import { all, list, may, might, query, v1 } from "./api.js";
import { inSteps } from "./components/allornone.js";
import { tellWhy } from "./components/explanation.js";
import { replayOf } from "./components/replay.js";
import { dialog } from "./form.js";
import { icon } from "./icons.js";
import { button, element, link, listed, tell, when } from "./view.js";
import { describeMarker } from "./words.js";

// ways are what can be done with a bucket, by the word of the store.
export const ways = { read: "Read", write: "Upload", delete: "Delete", administer: "Manage" };
const doing = { list: "list files", read: "read", write: "upload", delete: "delete", administer: "manage" };
const actions = { read: "s3:GetObject", write: "s3:PutObject", delete: "s3:DeleteObject", administer: "s3:PutBucketPolicy" };
const filePermissions = "the file permissions allow it"; // a condition of the store

export const reaches = (access, way) => !!access[way] && access[way].reach !== "no";
export const hasAccess = (access) => Object.keys(doing).some((way) => reaches(access, way));

// names lists some ways. Reading implies listing.
const names = (some) => listed(Object.keys(doing).filter((way) => some.includes(way) && !(way === "list" && some.includes("read"))).map((way) => doing[way]));

// said are the ways as a text, such as "read and upload".
export const said = (access) => names(Object.keys(doing).filter((way) => reaches(access, way))) || "nothing";

// marks are a cell for each way in a bucket, a folder or a file. Each tells why, if whose is somebody that the store can explain.
export const marks = (access, place, whose, sources = []) => Object.keys(ways).map((way) => {
  if (way === "read" && !reaches(access, way) && reaches(access, "list")) return listOnly();
  const { reach = "no", conditions = [], partial } = access[way] || {}, kind = reach === "all" ? "" : reach === "no" ? "no" : "part";
  const conditional = conditions.join() === "aws:CurrentTime" ? "temporary" : "conditional";
  const limit = { part: "partial", conditional: partial ? `partial, ${conditional}` : conditional }[reach];
  const files = conditions.includes(filePermissions) ? ", if " + filePermissions : "";
  const text = ways[way] + (limit ? ` (${limit}${files})` : "");
  const word = limit && element("small", { "aria-hidden": "true" }, limit); // for wide screens, which hide the text
  if (kind === "no" || !whose) return element("span", { class: "can " + kind, title: kind === "no" ? "Cannot " + doing[way] : text }, icon(kind === "no" ? "part" : "check"), element("span", {}, kind === "no" ? "No" : text), word);
  const made = button("", () => explain(way, access[way], within(way, place, sources), whose), "can " + kind);
  made.title = text + ". Why?";
  made.append(icon("check"), element("span", {}, text), word || "");
  return made;
});

const listOnly = () => element("span", { class: "can part", title: "Can list file names, but not download" },
  icon("check"), element("span", {}, "List only"), element("small", { "aria-hidden": "true" }, "list only"));

// within is the bucket, or a file in a place to which some of the sources give access.
function within(way, place, sources) {
  const [bucket] = place.split("/"), [given = ""] = sources.find(({ access = [] }) => access.includes(way))?.places || [];
  const [path] = [place, `${bucket}/${given}`].sort((a, b) => b.length - a.length);
  return way === "administer" ? bucket : path.replace(/\/$/, "/any-file");
}

// explain asks about something that is within reach.
const explain = async (way, { example, action }, place, whose) => {
  const [name] = Object.values(whose);
  return tellWhy(`Why ${name} can ${doing[way]}`, name, await v1("POST", ["explain"], { body: { ...whose, action: action || actions[way], resource: example || place } }));
};

const until = (source) => source.expires && [", until ", when(source.expires)];

// groupAlike returns the grants among sources, grouped by their places and expiration.
function groupAlike(sources) {
  const alike = new Map();
  for (const source of sources.filter(({ grant }) => grant)) {
    const key = JSON.stringify([source.places, source.folder_markers, source.expires]);
    alike.set(key, [...(alike.get(key) || []), source]);
  }
  return [...alike.values()];
}

const listPlaces = ({ places, folder_markers: markers = [] }) => listed(places.map((place) => (markers.includes(place) ? describeMarker(place) : place)), 3);

function describeAlike(some, namesAccess) {
  const where = some[0].places ? `only ${listPlaces(some[0])}` : "granted directly";
  const whole = namesAccess ? `${names(some.flatMap(({ access }) => access))}: ${where}` : where;
  return [whole[0].toUpperCase() + whole.slice(1), until(some[0])];
}

// origin says in a line what gives somebody access.
export function origin(sources = []) {
  const given = groupAlike(sources).map((some, _, alike) => describeAlike(some, alike.length > 1));
  const rest = sources.filter(({ grant }) => !grant).map((source) => [{
    policy: () => ["Policy ", link(source.what, "policies", source.arn)], "inline policy": () => `Policy ${source.what}`, group: () => ["Group ", link(source.what, "groups", source.what)],
    role: () => ["Role ", link(source.what, "roles", source.what)], user: () => ["Permissions of ", link(source.what, "users", source.what)], "bucket policy": () => "Bucket policy",
  }[source.has](), until(source)]);
  return [...given, ...rest].flatMap((part, i) => (i ? ["; ", part] : [part]));
}

const through = (sources) => listed([...new Set(sources.map(({ has, what, grant, ...source }) => (grant && `the grant for ${source.places ? listPlaces(source) : "the whole bucket"}` || { group: `the group ${what}`, role: `the role ${what}`, "bucket policy": "the bucket policy" }[has] || `the policy ${what}`)))]);

// now asks what somebody may do with a bucket at this moment.
const now = async (kind, name, bucket) =>
  (await all(list(["access"], "principals", { resource: `s3://${bucket}`, search: name }), 1000)).find((p) => p.kind === kind && p.name === name);

const noun = { user: "User", group: "Group", role: "Role" };

// takeAway ends what somebody was given for a bucket. What comes from elsewhere is named before, can end with it where that is a group, and is named
// again afterwards as the store sees it then.
export function takeAway(kind, name, bucket, sources, again) {
  const rest = sources.filter(({ grant }) => !grant), groups = might("iam:RemoveUserFromGroup") ? rest.filter(({ has }) => has === "group") : [];
  const alike = groupAlike(sources), own = (PolicyName) => ({ [noun[kind] + "Name"]: name, PolicyName });
  const request = ({ grants: chosen = Object.keys(alike), groups: out = [] }) => {
    const grants = chosen.flatMap((i) => alike[i]);
    return { grants, out, kept: sources.filter((source) => !grants.includes(source) && !(source.has === "group" && out.includes(source.what))) };
  };
  const sentence = ({ grants, out, kept }) => {
    if (!grants.length && !out.length) return "Choose what to revoke.";
    if (!kept.length) return `${name} loses access to the bucket immediately. This also applies to the service accounts and links of ${name}.`;
    const stays = names(kept.flatMap(({ access = [] }) => access));
    return `${name} can still ${stays} through ${through(kept)}.`;
  };
  const changes = (box) => {
    const checked = (field) => (box.querySelector(`[name=${field}]`) ? [...box.querySelectorAll(`[name=${field}]:checked`)].map(({ value }) => value) : undefined);
    const { grants, out } = request({ grants: checked("grants"), groups: checked("groups") });
    return [
      ...grants.map(({ what }) => ({ action: `Delete${noun[kind]}Policy`, parameters: own(what) })),
      ...out.map((GroupName) => ({ action: "RemoveUserFromGroup", parameters: { GroupName, UserName: name } })),
    ];
  };
  const membership = ({ what }) => [what, `Remove ${name} from the group ${what}, which revokes all permissions of that group`, !alike.length && groups.length === 1];
  return dialog({
    title: `Revoke access to ${bucket} from ${name}?`, danger: true, verb: "Revoke", again, request, sentence,
    text: [rest.some(({ has }) => has === "policy") && element("p", {}, "To change or detach a policy, open the page ", link("of " + name, kind + "s", name), ", then Policy details."),
      replayOf(changes)].filter(Boolean),
    fields: [
      alike.length > 1 && { name: "grants", label: "Grants", boxes: alike.map((some, i) => [String(i), element("span", {}, describeAlike(some, true)), true]) },
      groups.length > 0 && { name: "groups", label: "Group memberships", boxes: groups.map(membership) },
    ].filter(Boolean),
    run: async ({ grants, out, kept }) => {
      if (!grants.length && !out.length) throw new Error("Nothing is selected.");
      const texts = await Promise.all(grants.filter(() => might(`iam:Get${noun[kind]}Policy`)).map(async ({ what }) => [what, decodeURIComponent((await query(`Get${noun[kind]}Policy`, own(what))).PolicyDocument)]));
      // Deleting a grant also deletes an approved access request for the same access.
      const revokeOne = ({ what }) => [`revoke ${what}`, () => query(`Delete${noun[kind]}Policy`, own(what)).catch((error) => error.code === "NoSuchEntity" || Promise.reject(error))];
      const revokeAll = ["revoke the grants", () => v1("DELETE", ["grants"], { parameters: { [kind]: name, bucket } })];
      await inSteps([
        ...(!grants.length || kept.some(({ grant }) => grant) ? grants.map(revokeOne) : [revokeAll]),
        ...out.map((GroupName) => [`remove ${name} from ${GroupName}`, () => query("RemoveUserFromGroup", { GroupName, UserName: name })]),
      ]);
      const has = may("iam:SimulatePrincipalPolicy") && await now(kind, name, bucket), still = has && said(has.access);
      return { texts, out, told: !has ? `${name} can no longer access ${bucket}.` : still === "nothing" ? `${name} can no longer read or change anything in ${bucket}.` : `${name} can still ${still}, through ${through(has.sources || [])}.` };
    },
    undo: async ({ texts, out }) => {
      await inSteps([
        ...texts.map(([one, text]) => [`restore ${one}`, () => query(`Put${noun[kind]}Policy`, { ...own(one), PolicyDocument: text })]),
        ...out.map((GroupName) => [`add ${name} to ${GroupName}`, () => query("AddUserToGroup", { GroupName, UserName: name, Expires: groups.find(({ what }) => what === GroupName).expires })]),
      ]);
      tell("Access is restored.");
      again();
    },
  });
}
