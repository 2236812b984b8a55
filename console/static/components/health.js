// The checks of GET /v1/health, as Home and System show them.

import { v1 } from "../api.js";
import { copied } from "../form.js";
import { badge, element, when } from "../view.js";

/**
 * @typedef {object} Check
 * @property {string} component
 * @property {string} [label]
 * @property {string} [name]
 * @property {string} [title]
 * @property {string} [summary]
 * @property {string} [remedy]
 * @property {string} [command]
 * @property {{gateway: string, used_bytes?: number, free_bytes?: number}} [disk]
 */

/**
 * labelOf names the subject of a check.
 * @param {Check} check
 */
export function labelOf({ component, label = component, name }) {
  return label[0].toUpperCase() + label.slice(1) + (name ? " " + name : "");
}

/** @type {Record<string, [text: string, mood: string]>} */
const states = {
  ok: ["OK", "good"],
  unknown: ["Unknown", ""],
  warning: ["Warning", "warn"],
  outage: ["Outage", "bad"],
};

/**
 * stateBadge shows the state of a check.
 * @param {string} state
 */
export const stateBadge = (state) => badge(...(states[state] || states.unknown));

const instant = /(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z| UTC))/;

/**
 * withLocalTimes shows the times in a text of the store in the user's time zone.
 * @param {string} text
 */
export const withLocalTimes = (text) => text.split(instant)
  .map((part, i) => (i % 2 ? when(part.replace(" UTC", "Z").replace(" ", "T")) : part));

/**
 * condition shows a health condition as a title, what has happened, the remedy, and a command to copy.
 * @param {Check} check
 */
export const condition = ({ title, name, summary = "", remedy, command }) => element("div", { class: "condition" },
  element("p", {}, element("strong", {}, title), name && [" ", element("span", { class: "note" }, name)]),
  element("p", {}, withLocalTimes(summary), " ", remedy),
  command && element("p", { class: "command" }, copied(command)));

// indicator shows the state of the service beside the menu.
export const indicator = element("a", { href: "#/cluster", id: "health" });

/** @type {Record<string, [text: string, mood: string]>} */
const summaries = {
  ok: ["The service is healthy", ""],
  warning: ["The service has warnings", "warn"],
  outage: ["The service has an outage", "bad"],
};

// silence has a text while the node that serves the console does not respond. The other nodes may be healthy.
export const silence = element("p", { class: "problem", role: "alert" });

const maxSilence = 10000; // milliseconds: two polls

/** @param {string} state of the service, or "silent" */
function indicate(state) {
  const failure = `The ${state === "silent" ? "node at " + location.host : "cluster"} is not responding`;
  const [text, mood] = summaries[state] || [failure, "bad"];
  const advice = state === "silent" ? `${failure}, so this page is outdated. Open the console on another node.` : "";
  if (silence.textContent !== advice) silence.textContent = advice; // a screen reader announces each change
  indicator.replaceChildren(element("span", { class: "dot " + mood }), text);
}

// readHealth returns the checks, and updates the indicator, so that it never contradicts the page.
export async function readHealth() {
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    indicate("silent");
  }, maxSilence);
  try {
    let health = await v1("GET", ["health"]);
    if (isLate) { // a node that has just resumed has not heard from the leader yet
      await new Promise((resolve) => setTimeout(resolve, 2000));
      health = await v1("GET", ["health"]);
    }
    indicate(health.state);
    return health.checks;
  } catch (error) {
    indicate(error.code === "Unreachable" ? "silent" : "");
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
