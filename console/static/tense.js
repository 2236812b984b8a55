// The logs word what was done in the past tense. A call that failed did nothing, so it needs the infinitive.

const regularVerbs = "add allow approve assign assume attach call cancel change check complete confirm create delete "
  + "detach disable download enable end erase finish generate import lift list prepare preview promote quarantine "
  + "re-encrypt recover rejoin relink remove rename replace request resolve restore restrict revoke save share sign "
  + "simulate start suspend switch test upload";

/** @type {Record<string, string>} */
const infinitives = {
  ...Object.fromEntries(regularVerbs.split(" ").map((verb) => [verb.replace(/e?$/, "ed"), verb])),
  copied: "copy", denied: "deny", froze: "freeze", omitted: "omit", queried: "query", read: "read", sent: "send",
  set: "set", transferred: "transfer", turned: "turn", undid: "undo", unfroze: "unfreeze", withdrew: "withdraw",
};

/**
 * Turns "created user anna" into "create user anna".
 * @param {string} text
 */
export const toInfinitive = (text) => text.replace(/^\S+/, (verb) => infinitives[verb] || verb);
