// The field for policy documents. It numbers the lines, completes actions and condition keys, and tells while somebody
// types what the store will say.

import { escapePolicy, might, v1 } from "./api.js";
import { replayReport } from "./components/replay.js";
import { colored } from "./syntax.js";
import { fetchRead } from "./timeout.js";
import { code, element, note, number } from "./view.js";

// asSent returns a document as the store gets it. A bucket policy can contain any character, and its limit counts bytes.
export const asSent = (kind, document) => (kind === "bucket" ? document : escapePolicy(document));

// editor makes a text area. Kind is that of the document; "identity" is what users, groups and roles have. What it
// replaces is compared with it, and templates are documents to begin with, by their names. replay returns the changes
// that saving a document makes; the editor then reports which recent requests that would deny.
export function editor(kind, text, { replaces, templates, replay, ...attributes }) {
  const lines = element("pre", { class: "lines", "aria-hidden": "true" });
  const colors = element("pre", { class: "colors", "aria-hidden": "true" }); // lies over the text area, whose own text is transparent
  const area = element("textarea", { rows: 16, ...attributes, wrap: "off", class: "code" }, text);
  const remarks = element("div", { class: "remarks", "aria-live": "polite" });
  const verdicts = element("div", { class: "remarks replay", "aria-live": "polite" });
  const review = async (document) => {
    const said = await check(kind, asSent(kind, document), asSent(kind, replaces));
    if (document !== area.value) return;
    remarks.replaceChildren(...said);
    if (!replay || document === text && replaces || remarks.querySelector(".problem")) return;
    const report = await replayReport(...[replay(asSent(kind, document))].flat());
    if (document === area.value) verdicts.replaceChildren(...report);
  };
  const changed = () => {
    verdicts.replaceChildren(); // they were about another document
    lines.textContent = area.value.split("\n").map((_, i) => i + 1).join("\n");
    colors.replaceChildren(...colored(area.value));
    clearTimeout(changed.timer);
    changed.timer = setTimeout(() => review(area.value), 400);
  };
  area.addEventListener("input", changed);
  area.addEventListener("scroll", () => { lines.scrollTop = colors.scrollTop = area.scrollTop; colors.scrollLeft = area.scrollLeft; });
  changed();
  return [templates && choice(templates, area),
    element("div", { class: "editor" }, colors, lines, area, completion(area), remarks), replay && verdicts];
}

// choice replaces the text by a template. A text that is no template becomes a further option, so that it is not lost.
function choice(templates, area) {
  const own = element("option", {}, "Your own text");
  const onchange = () => {
    if (!made.value) return;
    const text = made.value;
    if (!Object.values(templates).includes(area.value)) made.append(Object.assign(own, { value: area.value }));
    area.focus();
    area.select();
    document.execCommand("insertText", false, text); // unlike an assignment, this can be undone with Ctrl+Z
    made.focus();
  };
  const made = element("select", { "aria-label": "Template", onchange }, element("option", { value: "" }, "Choose a template…"),
    Object.entries(templates).map(([name, text]) => element("option", { value: text }, name)));
  return made;
}

// checkNames finds invalid JSON and misspelled S3 actions, for a caller who is not allowed to use the store's check.
async function checkNames(document) {
  let statements;
  try {
    statements = [JSON.parse(document).Statement].flat();
  } catch {
    return [element("p", { class: "problem" }, "The policy is not valid JSON.")];
  }
  const names = (await known()).map((word) => word.toLowerCase());
  const isUnknown = (action) => /^s3:\w+$/i.test(action) && names.length > 0 && !names.includes(String(action).toLowerCase());
  return statements.flatMap((one) => one?.Action ?? one?.NotAction ?? []).filter(isUnknown)
    .map((action) => element("p", { class: "warning" }, `${action} is not a known action.`));
}

// check asks the store what it would say. Without an answer there is nothing to say.
export async function check(kind, document, replaces) {
  if (!might("iam:SimulateCustomPolicy")) return checkNames(document);
  const { problem, warnings, change, size, max_size } = await v1("POST", ["policies", "check"], { body: { kind, document, replaces } }).catch(() => ({}));
  if (problem) return [element("p", { class: "problem" }, problem)];
  return [
    ...(warnings || []).map(({ text }) => element("p", { class: "warning" }, text)),
    ...(change ? difference(change) : []), max_size ? note(`${number(size)} of ${number(max_size)} ${kind === "bucket" ? "bytes" : "characters"}.`) : "",
  ];
}

const comparisons = { equal: "The permissions are unchanged.", unknown: "The check could not determine whether the policy allows more than before." };

// difference tells what becomes wider or narrower, with an example of each.
const difference = ({ verdict, wider, narrower }) => [
  comparisons[verdict] && note(comparisons[verdict]),
  wider && example("The policy allows more", wider), narrower && example("The policy allows less", narrower),
].filter(Boolean);

const example = (meaning, { action, resource, principal, anonymous, context, old, new: now }) => element("p", { class: "change" }, element("strong", {}, meaning + ": "),
  code(action), " on ", code(resource), anonymous ? " by an anonymous caller" : principal && [" by ", code(principal)], Object.entries(context).map(([key, values]) => [" with ", code(`${key}=${values.join(",")}`)]),
  ` was ${old} and becomes ${now}.`);

const lineHeight = 19.5; // of the text, in pixels, as style.css has it

let words; // the actions and condition keys that there are, once they were needed
const known = () => words ||= fetchRead("words.json").then((answer) => answer.json()).catch(() => {
  words = undefined; // a failure is not cached
  return [];
});

// completion offers what begins as the text before the cursor does. The arrow keys choose, Enter takes, Escape closes.
function completion(area) {
  const list = element("ul", { id: area.id + "words", role: "listbox", "aria-label": "Completions", hidden: true });
  area.setAttribute("aria-controls", list.id);
  area.setAttribute("aria-autocomplete", "list");
  const begun = () => /"([\w:]{2,})$/.exec(area.value.slice(0, area.selectionStart))?.[1] || "";
  const close = () => { list.hidden = true; area.removeAttribute("aria-activedescendant"); };
  const choose = (option) => {
    list.querySelector("[aria-selected]")?.removeAttribute("aria-selected");
    option.setAttribute("aria-selected", "true");
    option.scrollIntoView({ block: "nearest" });
    area.setAttribute("aria-activedescendant", option.id);
  };
  const take = (word) => {
    const at = area.selectionStart, quote = area.value[at] === '"' ? "" : '"';
    area.setRangeText(word + quote, at - begun().length, at, "end");
    if (!quote) area.setSelectionRange(area.selectionEnd + 1, area.selectionEnd + 1);
    close();
    area.dispatchEvent(new Event("input"));
  };
  const offer = async () => {
    const start = begun().toLowerCase();
    const found = start ? (await known()).filter((word) => word.toLowerCase().startsWith(start) && word.length > start.length).slice(0, 50) : [];
    if (!found.length || start !== begun().toLowerCase()) return close();
    list.replaceChildren(...found.map((word, i) => element("li", { id: list.id + i, role: "option", onmousedown: (event) => { event.preventDefault(); take(word); } }, word)));
    const before = area.value.slice(0, area.selectionStart).split("\n");
    list.style.top = `${before.length * lineHeight - area.scrollTop + 8}px`;
    list.style.left = `calc(3.5rem + ${before.at(-1).length - start.length}ch)`;
    list.hidden = false;
    choose(list.firstChild);
  };
  area.addEventListener("input", offer);
  area.addEventListener("blur", close);
  area.addEventListener("keydown", (event) => {
    const chosen = list.querySelector("[aria-selected]");
    const act = !list.hidden && {
      ArrowDown: () => choose(chosen.nextSibling || list.firstChild), ArrowUp: () => choose(chosen.previousSibling || list.lastChild),
      Enter: () => take(chosen.textContent), Escape: close,
    }[event.key];
    if (!act) return;
    event.preventDefault();
    event.stopPropagation();
    act();
  });
  return list;
}
