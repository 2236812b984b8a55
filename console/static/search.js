// Finds pages, identities, policies, buckets, accounts and access keys by their names.

import { v1 } from "./api.js";
import { bucketNames } from "./components/pickers.js";
import { face, icon } from "./icons.js";
import { findPages } from "./topics.js";
import { element, soon } from "./view.js";

// places are the text, page and kind of a record, by the list that it is of.
const places = {
  users: (u) => [u.name, ["users", u.name], u.kind === "application" ? "Application" : "User"],
  groups: (g) => [g.name, ["groups", g.name], "Group"],
  roles: (r) => [r.name, ["roles", r.name], "Role"],
  policies: (p) => [p.policy, ["policies", p.arn], "Policy"],
  buckets: (b) => [b.name, ["buckets", b.name], "Bucket"],
  accounts: (a) => [a.name || a.id, ["accounts", a.id], "Account"],
  access_keys: (k) => [k.access_key_id, k.user ? ["users", k.user, "keys"] : ["keys"], k.kind === "link" ? `Link of ${k.user}` : `Access key of ${k.user || "the root user"}`],
};

const most = 8; // of each list

export function search(pages) {
  const input = element("input", { type: "search", id: "everything", autocomplete: "off", spellcheck: "false", placeholder: "Buckets, users, keys, pages…" });
  const results = element("ul", { class: "found" }), status = element("p", { class: "note", role: "status" });
  const box = element("dialog", { "aria-label": "Search", class: "finding" }, element("label", { for: "everything" }, "Search everything"), input, results, status);

  let turn = 0;
  const looks = { users: "user", groups: "group", roles: "role", buckets: "bucket", accounts: "tenant" };
  const add = (text, path, kind) => results.append(element("li", {}, element("a", { href: "#/" + path.map(encodeURIComponent).join("/") }, looks[path[0]] && path[1] ? face(text, looks[path[0]]) : icon(kind === "Page" ? "next" : "key"), element("span", {}, text), element("span", { class: "note" }, kind))));
  const find = async () => {
    const mine = turn, text = input.value.trim();
    if (!text) return;
    findPages(pages, text).forEach(({ title, name }) => add(title, [name], "Page"));
    const current = () => mine === turn && box.open;
    const own = await bucketNames(text);
    if (!current()) return;
    own.slice(0, most).forEach((name) => add(name, ["buckets", name], "Bucket"));
    const found = await v1("GET", ["search"], { parameters: { search: text, MaxItems: most + 1 } });
    if (!current()) return;
    // show adds records of a list, and reports whether there is room for more.
    const counts = { buckets: own.length };
    const show = (kind, records = []) => {
      counts[kind] ||= 0;
      for (const record of records) if (!(kind === "buckets" && own.includes(record.name)) && ++counts[kind] <= most) add(...places[kind](record));
      if (counts[kind] > most) results.append(element("li", {}, element("a", { href: `#/${kind === "access_keys" ? "keys" : kind}?search=${encodeURIComponent(text)}` }, `More ${kind.replace("_", " ")}`)));
      return counts[kind] <= most;
    };
    // One call reads only a part of a long list. What it found is shown at once, and then each list continues at its marker.
    for (const kind of Object.keys(places).filter((kind) => show(kind, found[kind]))) {
      for (let Marker = found.markers?.[kind]; Marker;) {
        const page = await v1("GET", [kind.replace("_", "-")], { parameters: { search: text, MaxItems: most + 1, Marker } });
        if (!current()) return;
        Marker = show(kind, page[kind]) && page.marker;
      }
    }
    status.textContent = results.children.length ? "" : "No results. To find a file, search on the page of its bucket.";
  };
  const later = soon(() => {
    const mine = turn;
    find().catch((error) => { if (mine === turn) status.textContent = `The search is incomplete. ${error.message}`; });
  });
  // What was found for another text goes at once, so that Enter opens none of it.
  const change = () => {
    turn++;
    results.replaceChildren();
    status.textContent = input.value.trim() && "Searching…";
    later();
  };
  // The arrow keys go through what was found, and Enter goes to the first.
  const move = (event) => {
    const links = [input, ...results.querySelectorAll("a")], at = links.indexOf(document.activeElement);
    const to = { ArrowDown: at + 1, ArrowUp: at - 1, Enter: at || 1 }[event.key];
    if (to === undefined || event.key === "Enter" && at) return;
    event.preventDefault();
    if (event.key === "Enter") links[1]?.click();
    else links[to]?.focus();
  };
  input.addEventListener("input", change);
  box.addEventListener("keydown", move);
  results.addEventListener("click", () => box.close());
  box.addEventListener("close", () => box.remove());
  box.addEventListener("click", ({ target }) => target === box && box.close());
  document.body.append(box);
  box.showModal();
}
