// Previews of images and text. HTML is shown as text and SVG as an image, so that no script in a file runs.

import { address, s3 } from "../s3.js";
import { element, note, size } from "../view.js";
import { baseName } from "./paths.js";

export const imageNames = /\.(png|jpe?g|gif|webp|avif|bmp|svg)$/i;
const imageTypes = /^image\/(png|jpeg|gif|webp|avif|bmp|svg\+xml)/;
const textNames = /\.(txt|md|csv|log|json|ya?ml|toml|xml|html?|js|css|py|go|sh|conf|ini|sql)$/i;
const textTypes = /^text\/|[/+](json|xml|yaml|toml|javascript|csv|x-sh)/;
const maxTextBytes = 2 ** 16, maxImageBytes = 50e6;

/** @param {number} byte */
const isControl = (byte) => byte < 9 || byte > 13 && byte < 26;

/**
 * Returns the text of some bytes, or undefined if they are not UTF-8.
 * @param {ArrayBuffer} bytes
 * @param {boolean} isCut the bytes can end inside a character
 */
function decodeUTF8(bytes, isCut) {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: isCut });
  } catch {
    return undefined;
  }
}

/**
 * @param {string} bucket
 * @param {string} key
 * @param {string} type the media type
 * @param {number} length in bytes
 */
export async function preview(bucket, key, type, length) {
  if (!length) return note("The file is empty.");
  if ((imageTypes.test(type) || imageNames.test(key)) && length < maxImageBytes) {
    const image = element("img", { class: "preview", src: await address(bucket, key), alt: baseName(key) });
    image.addEventListener("error", () => image.replaceWith(note("The browser cannot display this image.")));
    return image;
  }
  if (!textTypes.test(type) && !textNames.test(key)) return note(`No preview for ${type || "this type"}.`);
  const { bytes } = await s3("GET", bucket, key, { headers: { range: `bytes=0-${maxTextBytes - 1}` } });
  const unicode = decodeUTF8(bytes, length > maxTextBytes), text = unicode ?? new TextDecoder("latin1").decode(bytes);
  if (new Uint8Array(bytes).some(unicode ? (byte) => byte === 0 : isControl)) {
    return note("No preview: the file is not text.");
  }
  return [
    element("pre", { tabindex: 0, "aria-label": "Preview" }, text),
    unicode === undefined && note("The file is not UTF-8. It is shown as Latin-1."),
    length > maxTextBytes && note(`The first ${size(maxTextBytes)} of ${size(length)}.`),
  ];
}
