// Confirms a deletion with the contents that it deletes at that moment.

import { dialog } from "../form.js";
import { element } from "../view.js";

/**
 * Reads a state when the dialog opens and again before it sends, and asks again if the state differs.
 * @param {() => Promise<any>} read
 * @param {(state: any) => any} describe returns the options of the dialog
 * @param {boolean} [isRepeated]
 * @returns {Promise<any>}
 */
export async function confirmDeletion(read, describe, isRepeated) {
  const seen = await read(), { text, run, again, ...options } = describe(seen);
  const warning = isRepeated && element("p", { class: "warning" }, "The contents have changed. Check them again.");
  const answer = await dialog({
    ...options, danger: true, text: [warning, text].flat().filter(Boolean),
    run: async (values) => {
      if (JSON.stringify(await read()) !== JSON.stringify(seen)) return { isStale: true };
      const result = await run(values);
      return { ...result, told: `Done. ${result.told}`.trim() };
    },
    again: (result) => result.isStale || again(result),
  });
  return answer?.isStale ? confirmDeletion(read, describe, true) : answer;
}
