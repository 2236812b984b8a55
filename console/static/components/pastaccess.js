// The principals that had access to a bucket, a folder or a file in a past period.

import { may, v1 } from "../api.js";
import { marks, reaches, ways } from "../reach.js";
import { csvOf, save, table } from "../table.js";
import { button, element, note, number } from "../view.js";

/**
 * @typedef {{policy: string, index: number}} Statement
 * @typedef {{reach: string, conditions?: string[], allowed_by?: Statement, denied_by?: Statement}} Reach
 * @typedef {object} Row
 * @property {string} kind
 * @property {string} [name]
 * @property {string} [user]
 * @property {string} [through]
 * @property {string[]} [trusted]
 * @property {string} from
 * @property {string} to
 * @property {Record<string, Reach>} [access]
 */

const mostShown = 500; // rows; the export has all
const titles = ["Principal", "From (UTC)", "To (UTC)", ...Object.values(ways), "Source"];
const kinds = ["read", "write", "delete", "list", "administer"];

/** Reports whether the caller can list past access. */
export const maySeePast = () => may("doorward:ReadAccountAudit");

/**
 * Returns the fields for one end of a period: a day, and optionally a time of that day.
 * @param {string} label
 * @param {string} end
 * @param {() => void} onchange
 */
function endFields(label, end, onchange) {
  const day = element("input", { type: "date", "aria-label": `${end} day (UTC)`, max: "9999-12-31", onchange });
  const name = `Time of the ${end.toLowerCase()} day (UTC)`;
  const time = element("input", { type: "time", "aria-label": name, step: "1" });
  time.addEventListener("change", () => day.value && onchange());
  const read = () => day.value && time.value ? `${day.value}T${time.value.padEnd(8, ":00")}Z` : day.value;
  const fields = [element("label", { class: "note" }, label, day), element("label", { class: "note" }, "at ", time)];
  return { fields, read };
}

/**
 * Returns the fields for a period, which is not set until it has a first day.
 * @param {() => void} onchange
 */
export function periodFields(onchange) {
  const since = endFields("From ", "First", onchange), until = endFields("to ", "Last", onchange);
  const fields = element("span", { class: "buttons" }, since.fields, until.fields);
  const read = () => since.read() ? { since: since.read(), ...(until.read() && { until: until.read() }) } : undefined;
  return { fields, read };
}

/** @param {string} time */
const inUTC = (time) => element("time", { datetime: time, title: time }, time.slice(0, 19).replace("T", " "));

/** @param {Statement} statement */
const nameStatement = ({ policy, index }) => `${policy.split("/").pop()} ${index + 1}`;

/** @param {Row} row */
function describe({ kind, user, through, trusted, access = {} }) {
  if (kind === "unknown") return "The history cannot show this access.";
  if (through) return through === "all users" ? "As all users" : `As group ${through}`;
  const all = Object.values(access);
  const allows = all.flatMap(({ allowed_by: by }) => by ? [nameStatement(by)] : []);
  const denies = all.flatMap(({ denied_by: by }) => by ? [`${nameStatement(by)} denies`] : []);
  return [...new Set([...allows, ...denies]), user && `of user ${user}`, trusted && `trusts ${trusted.join("; ")}`]
    .filter(Boolean).join(", ");
}

/**
 * @param {Row} row
 * @param {string} kind
 */
function exportReach({ kind: principal, through, access = {} }, kind) {
  if (principal === "unknown") return "unknown";
  if (through) return `as ${through}`;
  if (!reaches(access, kind)) return "no";
  const { reach, conditions, allowed_by: by } = access[kind];
  return reach + (conditions ? ` if ${conditions.join(", ")}` : "") + (by ? `: ${nameStatement(by)}` : "");
}

/**
 * Returns the content of a section with the access in a period.
 * @param {string} place a bucket, with a folder or a file
 * @param {{since: string, until?: string}} period
 */
export async function pastAccess(place, period) {
  /** @type {{principals: Row[], notes: string[]}} */
  const { principals, notes } = await v1("GET", ["past-access"], {
    parameters: { resource: `s3://${place}`, ...period },
  });
  const cells = (/** @type {Row} */ row) => [
    [element("strong", {}, row.name || row.kind), row.name && element("div", { class: "note" }, row.kind)],
    inUTC(row.from), inUTC(row.to),
    ...(row.access ? marks(row.access, place) : Object.keys(ways).map(() => row.through ? "As source" : "Unknown")),
    describe(row),
  ];
  const download = () => {
    const lines = principals.map((row) =>
      [row.kind, row.name || "", row.from, row.to, ...kinds.map((kind) => exportReach(row, kind)), describe(row)]);
    const columns = ["kind", "name", "from", "to", ...kinds, "details"].map((title) => title.toUpperCase());
    const noted = notes.map((text) => ["note", ...columns.slice(2).map(() => ""), text]);
    save(`access-${place.split("/")[0]}-${period.since.slice(0, 10)}.csv`, csvOf(columns, [...lines, ...noted]));
  };
  return [
    principals.length > mostShown && element("p", { class: "warning" },
      `Only ${number(mostShown)} of ${number(principals.length)} rows are shown. The export contains all rows.`),
    element("div", { class: "past" }, table(titles, principals.slice(0, mostShown), cells)),
    notes.map((text) => note(text)),
    element("div", { class: "buttons" }, button("Export", download)),
  ];
}
