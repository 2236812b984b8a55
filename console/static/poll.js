// Repeats reads of state that changes without the user's action.

import { element, when } from "./view.js";

/**
 * Calls read at an interval while a part is on the page and the tab is visible.
 * @param {HTMLElement} part
 * @param {number} seconds
 * @param {() => Promise<unknown>} read
 */
export function poll(part, seconds, read) {
  setTimeout(async () => {
    if (!part.isConnected) return;
    if (!document.hidden) await read().catch(() => {}); // the reader shows its failure
    poll(part, seconds, read);
  }, 1000 * seconds);
}

/**
 * Reloads a section every five seconds, and shows the time of the last reading.
 * @param {HTMLElement & {again: (isQuiet?: boolean) => Promise<void>}} section
 */
export function polled(section) {
  const time = element("span", { class: "note" });
  const stamp = () => time.replaceChildren("As of ", when(new Date().toISOString(), "medium"));
  section.querySelector("header > .buttons")?.prepend(time);
  stamp();
  poll(section, 5, () => section.again(true).then(stamp));
  return section;
}
