// What is around every page: the menu, the search, the health of the store, and who is signed in.

import { enter, may, v1, who } from "./api.js";
import { mayLeave } from "./form.js";
import { helpLink } from "./help.js";
import { face, icon } from "./icons.js";
import { poll } from "./poll.js";
import { search } from "./search.js";
import { button, element, keep, refresh, tabBar } from "./view.js";
import { indicator, readHealth } from "./components/health.js";

const side = document.getElementById("side");

// shows reports whether the caller may see a page.
const shows = ({ needs, unless }) => (!needs.length || [needs].flat().some(may)) && !(unless && may(unless));

// frame shows the menu. Sections are its entries, each with the pages behind it; the first that the caller may see opens.
export function frame(sections, current, leave) {
  side.parentElement.hidden = !who;
  if (!who) return side.replaceChildren();
  const shown = sections.map((section) => ({ ...section, pages: section.pages.filter(shows) })).filter(({ pages }) => pages.length);
  const item = ({ title, short, symbol, pages, far }) => element("a", { href: "#/" + pages[0].name, class: far && "far", "aria-current": pages.some(({ name }) => name === current) && "page" },
    icon(symbol), short ? [element("span", { class: "full" }, title), element("span", { class: "short" }, short)] : element("span", {}, far && pages.length === 1 ? pages[0].title : title), pages.some(({ name }) => name === "requests") && asked.menu);
  const rest = element("button", { type: "button", id: "rest", "aria-expanded": "false", "aria-controls": "menu", onclick: () => {
    const open = menu.classList.toggle("open");
    rest.setAttribute("aria-expanded", open);
    rest.replaceChildren(icon(open ? "close" : "more"), open ? "Close" : "More");
  } }, icon("more"), "More");
  const name = who.user || who.arn.split(/[:/]/).pop();
  const me = element("div", { id: "who" }, indicator, helpLink(), element("div", { class: "me" },
    element("a", { href: "#/account", title: who.arn, "aria-current": current === "account" && "page" }, face(name, who.kind === "root" ? "root" : "user"), element("span", {}, name, element("small", {}, "My access"))), button("Sign out", leave, "plain", "leave")));
  const menu = element("div", { id: "menu" }, element("nav", { "aria-label": "Pages" }, shown.filter(({ own }) => !own).map(item), rest), me);
  const find = element("button", { type: "button", id: "find", "aria-keyshortcuts": "/", "aria-label": "Search", onclick: () => search(shown.flatMap(({ pages }) => pages)) }, icon("search"), element("span", {}, "Search"), element("kbd", {}, "/"));
  side.replaceChildren(...[account(), find, menu].filter(Boolean));
  look();
}

// account names the one that somebody works in, if that is not the first one, with the way back for the operator.
function account() {
  if (!who.account_name) return undefined;
  const made = element("div", { class: "account", title: `Account ${who.account}` }, element("span", {}, who.account_name), who.session.account && [element("small", {}, "Acting as operator"), button("Leave", async () => {
    if (!await mayLeave()) return;
    await enter("");
    keep(""); // the page may be about somebody whose name another has here
    refresh();
  })]);
  made.style.setProperty("--hue", who.account % 360);
  return made;
}

// parts are the pages of a section, side by side above each of them.
export function parts(sections, current) {
  const { pages = [] } = sections.find((section) => section.pages.some(({ name }) => name === current)) || {}, mine = pages.filter(shows);
  return mine.length > 1 && tabBar(mine.map(({ name, title }) => element("a", { href: "#/" + name, "aria-current": name === current && "page" }, title, name === "requests" && [" ", asked.tab])));
}

// asked is how many requests for access wait for the caller, on the entry of the menu and on the tab that has them.
const asked = { menu: element("span", { class: "badge warn", hidden: true }), tab: element("span", { class: "badge warn", hidden: true }) };
export function count(pending) {
  for (const badge of Object.values(asked)) {
    badge.hidden = !pending;
    badge.replaceChildren(String(pending), element("span", { class: "unseen" }, pending === 1 ? " access request to review" : " access requests to review"));
  }
}

// look reads the health and the number of access requests, at most every few seconds.
async function look() {
  if (!who) return;
  if (!may("doorward:DescribeCluster")) indicator.replaceChildren();
  if (Date.now() - look.last < 20000 && look.of === who) return;
  look.last = Date.now();
  look.of = who;
  v1("GET", ["access-requests"], { parameters: { show: "pending" } }).then(({ pending }) => count(pending), () => count(0));
  if (!may("doorward:DescribeCluster")) return;
  await readHealth().catch(() => {}); // the indicator shows the failure
}
look.last = 0;
poll(side, 30, () => { look.last = 0; return look(); });

// The search opens from everywhere but fields.
addEventListener("keydown", (event) => {
  if (event.key === "/" && !event.ctrlKey && !event.metaKey && !event.altKey && !event.target.closest("input, textarea, select, dialog")) {
    event.preventDefault();
    document.getElementById("find")?.click();
  }
});
