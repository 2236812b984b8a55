// Passes a session to `doorward login`, encrypted to the command's one-time key. The Go package cmd/doorward/login is
// the other side.

import { base64url } from "../oidc.js";
import { element } from "../view.js";

const prefix = "doorward-login-1.";
const curve = { name: "ECDH", namedCurve: "P-256" };
const utf8 = new TextEncoder();

/**
 * @typedef {object} Handoff
 * @property {CryptoKey} key the command's public key
 * @property {string} state
 * @property {number} port on loopback; 0 if the user pastes the text
 * @property {string} code the key's fingerprint, which the terminal shows too
 */

/**
 * readHandoff reads the command's request from a URL fragment. The fragment cannot name a host.
 * @param {string} fragment
 * @returns {Promise<Handoff>}
 */
export async function readHandoff(fragment) {
  const given = new URLSearchParams(fragment.split("?")[1]);
  const state = given.get("state") || "", port = given.get("port") ?? "0";
  try {
    if (!/^\w{26,64}$/.test(state) || !/^\d{1,5}$/.test(port) || Number(port) > 65535) throw new RangeError();
    const binary = atob((given.get("key") || "").replaceAll("-", "+").replaceAll("_", "/"));
    const point = Uint8Array.from(binary, (c) => c.charCodeAt(0));
    const key = await crypto.subtle.importKey("raw", point, curve, false, []);
    const sum = new DataView(await crypto.subtle.digest("SHA-256", point));
    const code = [0, 2].map((at) => sum.getUint16(at).toString(16).padStart(4, "0")).join("-").toUpperCase();
    return { key, state, port: Number(port), code };
  } catch {
    throw new Error("This address is incomplete. Copy the whole address from your terminal.");
  }
}

/**
 * encrypt returns a text that only the command can decrypt: ECDH, HKDF-SHA256 and AES-256-GCM. Each call has a new key,
 * so the nonce can be zero.
 * @param {Handoff} handoff
 * @param {object} session
 */
export async function encrypt({ key, state }, session) {
  const { subtle } = crypto, own = await subtle.generateKey(curve, false, ["deriveBits"]);
  const shared = await subtle.deriveBits({ name: "ECDH", public: key }, own.privateKey, 256);
  const derived = await subtle.deriveKey(
    { name: "HKDF", hash: "SHA-256", salt: utf8.encode(state), info: utf8.encode(prefix) },
    await subtle.importKey("raw", shared, "HKDF", false, ["deriveKey"]),
    { name: "AES-GCM", length: 256 }, false, ["encrypt"],
  );
  const plain = utf8.encode(JSON.stringify(session));
  const sealed = await subtle.encrypt({ name: "AES-GCM", iv: new Uint8Array(12) }, derived, plain);
  const point = await subtle.exportKey("raw", own.publicKey);
  return prefix + base64url([...new Uint8Array(point), ...new Uint8Array(sealed)]);
}

/**
 * post leaves the page for the command's port. A form keeps the text out of the address bar, from where a user could be
 * asked to copy it without seeing the warning about pasting.
 * @param {Handoff} handoff
 * @param {Record<string, string>} fields
 */
export function post({ port, state }, fields) {
  const inputs = Object.entries({ ...fields, state })
    .map(([name, value]) => element("input", { type: "hidden", name, value }));
  const form = element("form", { method: "post", action: `http://127.0.0.1:${port}/`, hidden: true }, inputs);
  document.body.append(form);
  form.submit();
}
