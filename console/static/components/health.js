// Labels for the checks of GET /v1/health, shared by Home and System.

import { badge } from "../view.js";

/**
 * labelOf names the subject of a check.
 * @param {string} component
 * @param {string} [name]
 */
export const labelOf = (component, name) => component[0].toUpperCase() + component.slice(1) + (name ? " " + name : "");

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
