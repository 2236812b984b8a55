// Numbers as people say them.

export const number = (n) => Number(n).toLocaleString();

// many is a number with its noun, as in "1 user" or "2,000 users".
export const many = (n, noun) => `${number(n)} ${n === 1 ? noun : noun.replace(/([^aeiou])y$/, "$1ie") + "s"}`;

// size is a number of bytes.
export function size(bytes) {
  const rounded = Number(Math.max(bytes, 1).toPrecision(3)); // first, because 999,700 bytes are 1.00 MB
  const power = Math.floor(Math.log10(rounded) / 3);
  return power ? `${(rounded / 1000 ** power).toPrecision(3)} ${["", "kB", "MB", "GB", "TB", "PB", "EB"][power]}` : many(bytes, "byte");
}

// span is a number of seconds, as in "7 days" or "1 hour 30 minutes".
export function span(seconds) {
  const units = { day: 86400, hour: 3600, minute: 60, second: 1 };
  return Object.entries(units).map(([noun, length]) => {
    const n = Math.floor(seconds / length);
    seconds %= length;
    return n > 0 && many(n, noun);
  }).filter(Boolean).join(" ");
}

// listed is some texts in a sentence, as in "a, b and c", with at most as many as are said.
export const listed = (texts, most = Infinity) => {
  const shown = texts.length > most ? [...texts.slice(0, most), `${number(texts.length - most)} more`] : texts;
  return shown.length > 1 ? `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}` : shown.join("");
};

// shortDate is a day such as "Dec 27", with the year unless that is the current one.
export function shortDate(time, timeZone) {
  const yearOf = (at) => new Date(at).toLocaleDateString("en", { timeZone, year: "numeric" });
  const year = yearOf(time) === yearOf(Date.now()) ? undefined : "numeric";
  return new Date(time).toLocaleDateString(undefined, { timeZone, year, month: "short", day: "numeric" });
}
