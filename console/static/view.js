// What pages are made of. All text goes in as text, never as HTML.

import { many, number } from "./amounts.js";
import { face, icon } from "./icons.js";
import { encode } from "./sign.js";

export * from "./amounts.js";

// printable escapes the characters that override the direction of text. In a name, they would reverse the text after it
// or disguise a file extension.
export const printable = (text) => text.replace(/[\u202a-\u202e\u2066-\u2069]/g, (c) => "\\u" + c.charCodeAt(0).toString(16));

// element makes an element with attributes, listeners (onclick: …) and what it holds.
export function element(tag, attributes = {}, ...held) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") made.addEventListener(name.slice(2), value);
    else if (value || value === 0 || value === "") made.setAttribute(name, value === true ? "" : value);
  }
  const isVerbatim = tag === "textarea" || tag === "pre"; // documents, which are edited or copied
  made.append(...held.flat(Infinity).filter((part) => part || part === 0).map((part) => (typeof part === "string" && !isVerbatim ? printable(part) : part)));
  return made;
}

// button does something, and says why if it cannot. It is busy until that is over, and does nothing twice.
export const button = (text, act, kind, symbol) => {
  const onclick = async () => {
    if (made.hasAttribute("aria-busy")) return;
    made.setAttribute("aria-busy", "true");
    try {
      await act();
    } catch (error) {
      tell(error.message);
    }
    made.removeAttribute("aria-busy");
  };
  const made = element("button", { type: "button", class: kind, onclick }, symbol && icon(symbol), text);
  return made;
};

const address = (path) => "#/" + path.map(encodeURIComponent).join("/");
export const link = (text, ...path) => element("a", { href: address(path) }, text);
export const go = (...path) => { location.hash = address(path); };

// keep has the address say what the page shows, for whoever reloads it or comes back.
export const keep = (...path) => history.replaceState(history.state, "", address(path));

// filters are the parameters that the address has after the page, as in #/keys?search=anna. keepFilters changes some of them.
export const filters = () => new URLSearchParams(location.hash.split("?")[1]);
export function keepFilters(changed) {
  const query = encode({ ...Object.fromEntries(filters()), ...changed });
  history.replaceState(history.state, "", location.hash.split("?")[0] + (query && "?" + query));
}

// refresh shows the page again, for another account. Dialogs are closed.
export const refresh = () => dispatchEvent(new Event("hashchange"));

export const code = (text) => element("code", {}, text);
export const note = (...text) => element("p", { class: "note" }, ...text);
export const badge = (text, mood = "") => element("span", { class: "badge " + mood }, text);
export const state = (status) => badge(status === "Inactive" ? "Disabled" : status, status === "Active" ? "good" : "bad");

// when is an instant for people, in their own time zone. The time style "medium" has seconds.
export const when = (iso, timeStyle = "short") => iso &&
  element("time", { datetime: iso, title: iso }, new Date(iso).toLocaleString(undefined, { dateStyle: "medium", timeStyle }));

// since says how long ago an instant was, as people say it.
export function since(iso) {
  const minutes = Math.max(0, Math.round((Date.now() - Date.parse(iso)) / 60000));
  const text = minutes < 1 ? "just now" : minutes < 60 ? `${minutes} min ago` : minutes < 1440 ? `${Math.round(minutes / 60)} h ago` : minutes < 20160 ? `${many(Math.round(minutes / 1440), "day")} ago` : new Date(iso).toLocaleDateString(undefined, { dateStyle: "medium" });
  return element("time", { datetime: iso, title: new Date(iso).toLocaleString() }, text);
}

// ago says how long ago the day was on which something was last used. The store counts days in UTC, so the date may be another one here.
export function ago(iso) {
  if (!iso) return iso;
  const days = Math.max(0, Math.floor(Date.now() / 864e5) - Math.floor(Date.parse(iso) / 864e5));
  return element("time", { datetime: iso, title: iso.slice(0, 10) + " (UTC)" }, ["Today", "Yesterday"][days] || `${number(days)} days ago`);
}

// lastUse is when an access key was last used, as far as the store knows: S3 servers report it after a moment.
export const lastUse = (iso) => ago(iso) || "Not recorded";

// soon runs the last of calls that follow one another quickly, as those of somebody who types.
export function soon(run) {
  let timer;
  return () => {
    clearTimeout(timer);
    timer = setTimeout(run, 200);
  };
}

// menu is a button with what is done more rarely.
export const menu = (name, ...held) => {
  const made = element("details", { class: "menu" }, element("summary", { "aria-label": name, title: name }, icon("more")), element("div", {}, held));
  // It closes before anything is done, so that the keyboard comes back to where it was from a dialog.
  made.lastChild.addEventListener("click", () => { made.open = false; made.firstChild.focus(); }, true);
  const outside = ({ target }) => { if (!made.contains(target)) made.open = false; };
  made.addEventListener("toggle", () => (made.open ? document.addEventListener("click", outside) : document.removeEventListener("click", outside)));
  made.addEventListener("toggle", () => {
    const { style } = made.lastChild;
    style.translate = "";
    style.translate = `${Math.max(0, 8 - made.lastChild.getBoundingClientRect().left)}px`; // it opens to the left of its button
  });
  made.addEventListener("keydown", (event) => { if (event.key === "Escape" && made.open) { made.open = false; made.firstChild.focus(); } });
  return made;
};

// empty stands where nothing is yet: what would be here, and how to begin.
export const empty = (kind, heading, text, ...tools) => element("div", { class: "empty" }, face("", kind), element("h3", {}, heading), element("p", {}, text), element("div", { class: "buttons" }, tools));

// named is somebody or something with its symbol, its name and a few words.
export const named = (symbol, name, ...words) => element("div", { class: "of" }, symbol, element("span", {}, name, words.flat().filter(Boolean).length > 0 && element("div", { class: "note" }, words)));

// head begins the page of one thing, with a way back to the list.
export const head = (list, symbol, name, words, ...tools) => [list && element("a", { class: "up", href: "#/" + list[0] }, icon("back"), list[1]),
  element("div", { class: "title" }, element("div", { class: "head" }, symbol, element("div", {}, element("h1", {}, name), element("div", { class: "note" }, words))), element("div", { class: "buttons" }, tools))];

// tell says how something went, to eyes and screen readers, and may offer to undo it.
export function tell(text, undo) {
  const status = document.getElementById("status");
  status.replaceChildren(text && element("p", {}, element("span", {}, text), undo && button("Undo", undo)));
  clearTimeout(tell.timer);
  tell.timer = setTimeout(() => status.replaceChildren(), (undo ? 20000 : 4000) + 70 * text.length);
}

// problem shows a refusal in the place of what was asked for.
export const problem = (error) => (error.code === "AccessDenied"
  ? element("details", { class: "denied" }, element("summary", {}, "You are not allowed to see this."), error.message)
  : element("p", { class: error.status === 501 ? "warning" : "problem" }, error.message));

// title heads a page, with what can be done there.
export const title = (text, ...tools) => element("div", { class: "title" }, element("h1", {}, text), element("div", { class: "buttons" }, tools));

// facts lists what is known of one thing; what is empty is left out.
export const facts = (known) => element("dl", {}, Object.entries(known).filter(([, value]) => value || value === 0)
  .map(([name, value]) => element("div", {}, element("dt", {}, name), element("dd", {}, value))));

// renew loads all sections of the page again, after a change: several of them may tell of it.
export const renew = () => document.querySelectorAll("main > section, main > .pair > section, main > details > section").forEach((one) => one.again?.());

// placeOf identifies a control across updates, by its text and the first cell of its row.
const placeOf = (control) => `${control.closest("tr")?.cells[0].textContent} ${control.textContent}`;

// section is a part of a page that loads by itself, so that what the caller may not see hides nothing else. Its
// content gets a function to call after a change, and one that loads it alone. A section without content goes away.
// A read that fails replaces the content with its error, so load must not turn an error into an empty list.
export function section(heading, load, ...tools) {
  const body = element("div", {}, note("Loading…"));
  let turn = 0;
  const again = async (isQuiet) => {
    const mine = ++turn;
    if (isQuiet !== true) body.setAttribute("aria-busy", "true");
    const parts = await load(renew, again).catch(problem);
    if (mine !== turn) return; // a later load knows more
    const content = element("div", {}, parts);
    if (isQuiet === true && !body.hasAttribute("aria-busy") && content.textContent === body.textContent) return; // focus and selection stay
    const held = body.contains(document.activeElement) && placeOf(document.activeElement); // what has the focus is about to go
    if (!parts) made.remove();
    body.replaceChildren(...content.childNodes);
    body.removeAttribute("aria-busy");
    const successor = held && isQuiet === true && [...body.querySelectorAll("button, a, summary")].find((control) => placeOf(control) === held);
    if (held) (successor || made).focus({ preventScroll: isQuiet === true });
  };
  const head = typeof heading === "string" ? element("h2", {}, heading) : heading;
  const made = element("section", { tabindex: -1 }, element("header", {}, head, element("div", { class: "buttons" }, tools.map((tool) => tool(renew)))), body);
  made.again = again;
  again();
  return made;
}

// tabs are the parts of a page about one thing, each with an address of its own. Parts are functions by their names.
export function tabs(path, parts, current) {
  const names = Object.keys(parts), slug = (name) => name.toLowerCase().replaceAll(" ", "-");
  const open = names.find((name) => slug(name) === current) || names[0];
  return [tabBar(names.map((name) => element("a", { href: address([...path, slug(name)]), "aria-current": name === open && "page" }, name))), parts[open]()];
}

// tabBar is one line of links. On narrow screens it scrolls sideways, and starts with the current link in view.
export function tabBar(links) {
  const bar = element("nav", { class: "tabs", "aria-label": "Tabs" }, links);
  new ResizeObserver(() => {
    const current = bar.querySelector("[aria-current]");
    if (current) bar.scrollLeft = current.offsetLeft - (bar.clientWidth - current.offsetWidth) / 2;
  }).observe(bar);
  return bar;
}
