// Does something to many records of a list at once.

import { ownAccessWarning } from "./components/ownaccess.js";
import { replayOf } from "./components/replay.js";
import { dialog } from "./form.js";
import { button, element, listed, number, tell } from "./view.js";

const fewest = 10; // records that nobody changes for good without typing how many they are
const mostNames = 20; // in a list of a result

// selection has a box for each record that is shown, and does actions to those that are chosen, shown or not. An action is not
// offered for records that it spares alone; beside others, it says the reason and leaves them out. Before one that is final, save
// puts the records into a file. An action with open has its own dialog; one with single needs exactly one record; describe returns its text.
// Records for which last is true are changed after all others, because they may take the caller's permissions away.
export function selection(name, actions, everything, again, save) {
  const picked = new Set(), boxes = new Map(), bar = element("div", { class: "selection", hidden: true }); // until something is chosen
  const count = element("span", { role: "status" }), verbs = element("span", { class: "buttons", hidden: true });
  const start = async (action, records) => (action.open ? action.open(records)
    : many({ ...action, text: action.text ?? await action.describe?.(records) }, records, name, again, save));
  const buttons = actions.map((action) => [action, button(action.verb, () => start(action, [...picked]), action.danger && "danger")]);
  const show = () => {
    count.textContent = picked.size ? `${number(picked.size)} selected` : "";
    verbs.hidden = bar.hidden = !picked.size;
    buttons.forEach(([{ spares, single }, made]) => { made.hidden = !!spares && [...picked].every(spares) || !!single && picked.size > 1; });
  };
  const pick = (record, on) => (on ? picked.add(record) : picked.delete(record));
  const all = async (on) => {
    (await everything()).forEach((record) => pick(record, on));
    boxes.forEach((box, record) => { box.checked = picked.has(record); });
    show();
  };
  verbs.append(...buttons.map(([, made]) => made));
  bar.append(count, verbs);
  return {
    bar,
    // all is a box above the others, for everything that was searched for.
    all: () => element("input", { type: "checkbox", "aria-label": "Select all", onchange: ({ target }) => all(target.checked).catch((error) => tell(error.message)) }),
    clear: () => { picked.clear(); boxes.clear(); bar.hidden = true; show(); },
    box: (record) => {
      const box = element("input", { type: "checkbox", "aria-label": "Select " + name(record), checked: picked.has(record), onchange: () => { pick(record, box.checked); show(); } });
      boxes.set(record, box);
      return box;
    },
  };
}

// many asks once and then does an action to each record, a few at a time, until the dialog is closed. An action of many steps asks between
// them whether to go on. A failure names what was done and what was not, and a repeat with the same values does only the rest.
const many = ({ verb, text, fields, danger, final, run, spares = () => false, last = () => false, reason, change, typed }, selected, name, again, save) => {
  const records = selected.filter((record) => !spares(record)), spared = selected.filter(spares), total = number(records.length);
  const doneWith = new Map(); // the form's values, by record
  return dialog({
    title: `${verb}: ${total} selected`, fields, verb, danger, again, done: "Done.", typed: typed || final && records.length >= fewest && total,
    text: [some(records.map(name)), text, spared.length > 0 && `${number(spared.length)} more skipped, because ${reason}: ${some(spared.map(name))}.`,
      change ? replayOf(records.map(change)) : records.some(last) && ownAccessWarning(),
      final && save && element("div", { class: "buttons" }, button("Export the selection first", () => save(records)))].filter(Boolean),
    run: async (given, progress) => {
      const failed = new Map(), values = JSON.stringify({ ...given, typed: undefined });
      const finished = new Set(records.filter((record) => doneWith.get(record) === values));
      const going = () => progress(`${number(finished.size)} of ${total}`);
      const work = async (waiting) => {
        while (waiting.length && going()) {
          const record = waiting.shift();
          await run(record, given, going).then(() => finished.add(record), (error) => failed.set(record, error));
        }
      };
      const rest = records.filter((record) => !finished.has(record));
      for (const waiting of [rest.filter((record) => !last(record)), rest.filter(last)]) await Promise.all(Array.from({ length: 6 }, () => work(waiting)));
      if (finished.size === records.length) return;
      finished.forEach((record) => doneWith.set(record, values));
      again();
      if (!going()) tell(`Stopped: ${number(finished.size)} of ${total} are done.`);
      const reasons = [...failed].slice(0, 3).map(([record, error]) => `${name(record)}: ${error.message}`);
      const outcome = (label, part) => part.length > 0 && `${label}: ${listed(part.map(name), mostNames)}.`;
      throw new Error([`${number(failed.size)} of ${total} failed.`, ...reasons, outcome("Also failed", [...failed.keys()].slice(3)), outcome("Done", [...finished])].filter(Boolean).join(" "));
    },
  });
};

const some = (names) => names.slice(0, 3).join(", ") + (names.length > 3 ? ", …" : "");
