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
 * Reloads every section of a page every five seconds. The first section shows the time of its last reading.
 * @param {any[]} parts
 */
export function polled(parts) {
  const sections = parts.filter((part) => part?.again), time = element("span", { class: "note" });
  const stamp = () => time.replaceChildren("As of ", when(new Date().toISOString(), "medium"));
  sections[0].querySelector("header > .buttons").prepend(time);
  stamp();
  poll(sections[0], 5, () => sections[0].again(true).then(stamp));
  for (const section of sections.slice(1)) poll(section, 5, () => section.again(true));
  return parts;
}
