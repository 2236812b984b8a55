// Sign-in with an identity provider: an authorization code that only this tab can use (RFC 7636, PKCE).

import { Refusal, assume, nobody, v1, who } from "./api.js";

const encode = (bytes) => btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
const random = () => encode(crypto.getRandomValues(new Uint8Array(32)));
const ask = (step, body) => v1("POST", ["sign-in", step], { by: nobody, body });

// home is the address of the console, which providers know.
export const home = location.origin + "/console/";

// leaveFor goes to a provider. What proves that its answer is for this tab stays here.
export async function leaveFor(provider) {
  const attempt = { provider, redirect_uri: home, state: random(), nonce: random(), code_verifier: random() };
  const { state, nonce, code_verifier } = attempt;
  const code_challenge = encode(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(code_verifier)));
  const { location: at } = await ask("start", { provider, redirect_uri: home, state, nonce, code_challenge });
  sessionStorage.setItem("attempt", JSON.stringify({ ...attempt, account: who?.session.account, back: location.search + (/^#\//.test(location.hash) ? location.hash : "") }));
  location.assign(at);
}

// comeBack signs in with the answer of a provider, if the page was opened with one. choose asks which of several roles
// to take.
export async function comeBack(choose) {
  const answer = new URLSearchParams(/^#[^/]/.test(location.hash) ? location.hash.slice(1) : location.search);
  if (!answer.has("state")) return;
  const attempt = JSON.parse(sessionStorage.getItem("attempt"));
  sessionStorage.removeItem("attempt"); // an answer counts once
  history.replaceState(null, "", home + (attempt?.back || ""));
  if (!attempt || answer.get("state") !== attempt.state) {
    throw new Refusal("Foreign", "The identity provider's response does not match a sign-in that was started in this tab. Sign in again.");
  }
  if (answer.has("error")) {
    throw new Refusal("Refused", `The identity provider did not sign you in: ${answer.get("error_description") || answer.get("error")}. Try again, or contact its administrator.`);
  }
  const { provider, redirect_uri, nonce, code_verifier, account } = attempt;
  const { token, name, roles } = await ask("finish", { provider, redirect_uri, nonce, code_verifier, code: answer.get("code") || "" });
  const RoleArn = roles.length === 1 ? roles[0] : await choose(roles);
  if (RoleArn) await assume("WebIdentity", { RoleArn, RoleSessionName: name, WebIdentityToken: token }, { name, way: provider, account });
}
