// The used and free space of each built-in S3 server.

import { meter } from "../chart.js";
import { element, note, section, size } from "../view.js";

/** @typedef {import("./health.js").Check} Check */

/**
 * @param {number} bytes
 * @param {string} label
 */
const figure = (bytes, label) => element("div", {}, element("strong", {}, size(bytes)), element("span", {}, label));

/** @param {Check} check */
function describeDisk({ disk }) {
  const { used_bytes: used, free_bytes: free, gateway } = disk || {};
  const server = `Built-in S3 server at gateway ${gateway}`;
  if (used === undefined || free === undefined) return note(`${server}: the disk space is unknown.`);
  return [
    element("div", { class: "keys" }, figure(used, "used"), figure(free, "free")),
    meter(used, used + free, `${size(used)} of ${size(used + free)} used`, false),
    note(`${server}. Other files on its disk count too.`),
  ];
}

/**
 * diskSpace is absent without a built-in server.
 * @param {Promise<Check[]>} health the page reports its failure
 */
export const diskSpace = (health) => section("Disk space", async () => {
  const checks = await health.catch(() => []);
  const disks = checks.filter(({ disk }) => disk);
  return disks.length ? disks.map(describeDisk) : undefined;
});
