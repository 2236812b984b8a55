// Lines with which programs use an access key.

/** @param {string} text */
export const shellWord = (text) => (!text || /^[\w/.+,:@-]+$/.test(text) ? text : "'" + text.replaceAll("'", "'\\''") + "'");

const quotes = { "'": shellWord, '"': JSON.stringify, "": String };

/** A browser does not know the file of a certificate authority. @param {string} text */
const withoutCA = (text) => text.split("\n").filter((line) => !line.includes("{ca")).join("\n");

// fill puts id, secret, endpoint and path into the texts of programs, each quoted as its place says.
export const fill = (programs, values) => programs.filter(({ bucket }) => !bucket || values.path)
  .map((program) => ({ ...program, text: withoutCA(program.text).replace(/\{(\w+)(['"]?)\}/g, (_, name, by) => quotes[by](values[name])) }));
