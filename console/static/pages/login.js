// The page that `doorward login` opens: a new sign-in, then a confirmation. It neither uses nor replaces the session of
// the console, so an open tab cannot approve a login.

import { learn, now, requestSession, signIn, v1, ways } from "../api.js";
import { encrypt, post, readHandoff } from "../components/handoff.js";
import { given } from "../form.js";
import { redeem, takeResponse } from "../oidc.js";
import { credentials } from "../sign.js";
import { button, code, element, facts, note, when } from "../view.js";
import { chooseRole, insecure, signInMethods } from "../welcome.js";

/** @typedef {import("../components/handoff.js").Handoff} Handoff */
/** @typedef {(heading: string, ...content: any[]) => void} Show */

const workingDay = 12 * 3600; // seconds

export const isLoginAddress = () => /^#\/login(\?|$)/.test(location.hash);

export function login() {
  const card = element("div", { class: "welcome login", tabindex: -1 });
  /** @type {Show} */
  const show = (heading, ...content) => {
    const logo = element("img", { src: "icon.svg", alt: "", width: 48, height: 48 });
    card.replaceChildren(logo, element("h1", {}, heading), ...content.flat(Infinity).filter(Boolean));
    (card.querySelector("[autofocus]") || card).focus({ preventScroll: true });
  };
  if (globalThis.crypto?.subtle) start(show).catch((error) => show("Log in to the command line", describeProblem(error.message)));
  else show("Log in to the command line", insecure());
  return card;
}

/** @param {string} text */
const describeProblem = (text) => element("p", { class: "problem", role: "alert" }, text);

/**
 * start continues with the response of an identity provider, if there is one, or else offers the sign-in methods.
 * @param {Show} show
 */
async function start(show) {
  const response = takeResponse("login"), handoff = await readHandoff(location.hash);
  await learn();
  /** @type {(proof: string, parameters: object, about?: object, by?: any) => Promise<void>} */
  const issue = async (proof, parameters, _about, by) => {
    const own = { "": { RoleSessionName: "login" }, LDAPIdentity: { ConfigName: ways.account } }[proof];
    const session = await requestSession(proof, { ...parameters, ...own, DurationSeconds: workingDay, FitDuration: true }, by);
    await showConfirmation(show, handoff, session);
  };
  let problem = "";
  try {
    const parameters = response && await redeem(response, chooseRole);
    if (parameters) return await issue("WebIdentity", parameters);
  } catch (error) {
    problem = /** @type {Error} */ (error).message;
  }
  /** @type {(id: string, secret: string, way: string) => Promise<void>} */
  const submit = (id, secret, way) => signIn(id, secret, way, issue);
  show("Log in to the command line",
    note("Sign in to give ", code("doorward login"), " a session. You confirm it on the next page."),
    ways.account && note("Account ", element("bdi", {}, ways.account)), describeProblem(problem), signInMethods(submit, "login"));
}

/**
 * showConfirmation shows what the session is, and passes it on or revokes it.
 * @param {Show} show
 * @param {Handoff} handoff
 * @param {{AccessKeyId: string, SecretAccessKey: string, SessionToken: string, Expiration: string}} session
 */
async function showConfirmation(show, handoff, { AccessKeyId, SecretAccessKey, SessionToken, Expiration }) {
  const by = await credentials(AccessKeyId, SecretAccessKey, SessionToken);
  const caller = await v1("GET", ["caller"], { by });
  const name = caller.arn.split(/[:/]/).pop(), role = /:assumed-role\/([^/]+)/.exec(caller.arn)?.[1];
  const isShortened = Date.parse(Expiration) - now().getTime() < (workingDay - 60) * 1000;
  const warning = !handoff.port && element("p", { class: "warning" },
    `You finish this login by pasting text into your terminal. Anyone who has that text can act as ${name}, `
    + "with all your permissions. Paste it only into a terminal in which you ran doorward login yourself.");

  const approve = async () => {
    const session = await encrypt(handoff, {
      access_key_id: AccessKeyId, secret_access_key: SecretAccessKey, session_token: SessionToken, expires: Expiration,
    });
    if (!handoff.port) return show("Paste this text into your terminal", warning, given("Text for the terminal", session));
    show("Returning to the command", note("If the next page does not load, the command has stopped or runs on another machine. Run ", code("doorward login --paste"), "."));
    post(handoff, { session });
  };
  const cancel = async () => {
    await v1("DELETE", ["caller", "session"], { by }).catch(() => {}); // only this page has the secret
    show("Login canceled", note("The command received no session. You can close this tab."));
    if (handoff.port) post(handoff, { canceled: "true" });
  };
  show("Approve this login?",
    element("p", {}, "Approve only if you ran ", code("doorward login"), " yourself, and your terminal shows this code:"),
    element("p", { class: "login-code" }, handoff.code),
    facts({
      Account: caller.account_name ? `${caller.account_name} (${caller.account})` : caller.account,
      User: name, Role: role || "None: your own permissions", Expires: when(Expiration),
    }),
    isShortened && note("The session is shorter than 12 hours because of a maximum session duration or a permission that expires."),
    warning, element("div", { class: "buttons" }, button("Approve", approve, "main"), button("Cancel", cancel)));
}
