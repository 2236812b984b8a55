// Tables, on the page and in files.

import { element } from "./view.js";

// table has a column for each of titles; cells gives the cells of a record.
export function table(titles, records, cells) {
  const row = (record) => element("tr", { role: "row" },
    cells(record).map((cell, i) => element("td", { role: "cell", "data-title": titles[i] }, cell)));
  const head = element("tr", { role: "row" }, titles.map((title) => element("th", { role: "columnheader", scope: "col" }, title)));
  const body = element("tbody", { role: "rowgroup" }, records.map(row));
  const made = element("table", { role: "table" }, element("thead", { role: "rowgroup" }, head), body);
  made.add = (record, first) => body[first ? "prepend" : "append"](row(record));
  return made;
}

// csv is a table as text, without its buttons.
export function csv(titles, rows) {
  const lines = [...rows.tBodies[0].rows].map((row) => [...row.cells].map((cell) => said(cell).replace(/\s+/g, " ").trim()));
  return csvOf(titles.filter(Boolean), lines.map((line) => line.filter((_, i) => titles[i])));
}

// csvOf is a file with lines of cells. It begins with a byte-order mark, without which Excel takes UTF-8 for another
// encoding. A cell that spreadsheets would take for a formula begins with an apostrophe.
export function csvOf(titles, lines) {
  const quote = (cell) => '"' + String(cell).replace(/^[=+\-@\t\r]/, "'$&").replaceAll('"', '""') + '"';
  return "\ufeff" + [titles, ...lines].map((line) => line.map(quote).join(",") + "\r\n").join("");
}

// said is what a part of the page says in a line, where its layout separates one thing from the next. Symbols say nothing, and of buttons only
// the marks that are some, too.
function said(part) {
  if (part.data || part.dateTime) return part.data || part.dateTime;
  if (part.dataset?.csv === "omit") return "";
  if (part.ariaHidden === "true" || part.localName === "button" && !part.classList.contains("can")) return "";
  const parts = [...part.childNodes].map(said).filter(Boolean), apart = part.querySelector?.(":scope > .note") ? ", " : { ul: ", ", dl: ", ", div: ": " }[part.localName] || "";
  return parts.join(apart) + (part.localName === "summary" ? " " : "");
}

// save gives the browser a file.
export function save(name, content) {
  const url = URL.createObjectURL(new Blob([content]));
  element("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}
