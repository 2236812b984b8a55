// Confirmation of a change that revokes permissions, with a replay of that change.

import { dialog } from "../form.js";
import { button } from "../view.js";
import { replayOf } from "./replay.js";

/**
 * Returns a button that asks for confirmation and reports which recent requests the change would deny.
 * @param {import("./replay.js").Change} change
 * @param {string} verb
 * @param {string} what
 * @param {string} text
 * @param {() => any} run
 * @param {(result: any) => any} again
 * @param {string} [typed] a text that the user must type to confirm
 */
export const revoking = (change, verb, what, text, run, again, typed) => button(verb, () => dialog({
  title: `${verb} ${what}?`, text: [text, replayOf([change])], verb, danger: true, run, again, typed, done: "Done.",
}), "danger");
