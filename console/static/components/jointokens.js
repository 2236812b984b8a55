// The hosts that have joined with a token, the unused tokens, and the steps that add a member.

import { may, v1, who } from "../api.js";
import { copied, dialog, risky } from "../form.js";
import { shellWord } from "../programs.js";
import { table } from "../table.js";
import { button, facts, note, renew, section, when } from "../view.js";

/** @typedef {{id: string, kind: string, name?: string, state: string, expires: string, used?: string}} Token */
/** @typedef {{token?: string, connected: boolean, has_gateway?: boolean}} Host */

/** @returns {Promise<Host[]>} */
const listHosts = async () => (may("doorward:ListSidecars") ? (await v1("GET", ["sidecars"])).sidecars : []);

/** @param {Host[]} hosts */
const hasOnlyGateways = (hosts) =>
  hosts.some((h) => h.has_gateway) && !hosts.some((h) => h.connected && !h.has_gateway);

/**
 * Gateways and sidecars use the same kind of token, so only their reports tell them apart.
 * @param {Token} token
 * @param {Host[]} hosts
 */
function describeKind(token, hosts) {
  if (token.kind === "node") return "Node";
  const host = hosts.find((h) => h.token === token.id && h.connected);
  if (host) return host.has_gateway ? "Gateway" : "Sidecar";
  return hasOnlyGateways(hosts) ? "Gateway" : "Gateway or sidecar";
}

/** @param {Token} token */
const describeState = ({ state, used, expires }) => ({
  used: ["Member since ", when(used)],
  waiting: ["Unused token, expires ", when(expires)],
  expired: "Expired token",
  removed: "Removed",
})[state] || state;

/**
 * Returns a predicate for the hosts that were removed. Nodes still list them for a while after their last contact.
 * @param {Host[]} hosts
 * @returns {Promise<(host: Host) => boolean>}
 */
export async function removalTest(hosts) {
  if (!may("doorward:ListJoinTokens") || hosts.every((host) => host.connected || !host.token)) return () => false;
  const { tokens } = await v1("GET", ["cluster", "tokens"]);
  return (host) => !!host.token && !tokens.some(({ id, state }) => id === host.token && state === "used");
}

/** @param {Token} token */
function offerRemoval({ id, name, used }) {
  // The store rejects the deletion of an unused token if a host has joined since the row was shown.
  const remove = () => v1("DELETE", ["cluster", "tokens", id], { parameters: used ? {} : { unused: true } });
  const what = `the join token ${name ? "for " + name : id}`;
  if (!used) return risky("Delete", what, "No host can join with it any more.", remove, renew);
  const effect = "This host will stop serving S3 requests when its cached identities expire, "
    + "by default after 15 minutes. Until then, it receives no revocations. To return, it needs a new join token.";
  return risky("Remove", name, effect, remove, renew);
}

// Hosts join by a token only if the cluster issues their certificates, which it does not in dev mode.
export const hasAuthority = async () => !!(await v1("GET", ["cluster"])).authority;

export const joinTokens = () => section("Join tokens", async () => {
  if (!await hasAuthority()) return undefined;
  const [{ tokens }, hosts] = await Promise.all([v1("GET", ["cluster", "tokens"]), listHosts()]);
  const shown = tokens.filter(({ kind, used }) => kind !== "node" || !used); // nodes have their own table
  if (!shown.length) return note("No join tokens. A join token admits a new node or gateway.");
  return table(["Name", "Kind", "State", ""], shown, (token) => [
    token.name || ["Any", note(token.id)], describeKind(token, hosts), describeState(token),
    may("doorward:DeleteJoinToken") && offerRemoval(token),
  ]);
}, () => may("doorward:CreateJoinToken") && button("Add a node or gateway", addMember));

/**
 * Returns the instructions for a new host, the content of its token file, and its command.
 * @param {{kind: string, token: string, nodes: string}} created
 */
function listSteps({ kind, token, nodes }) {
  if (kind === "sidecar") {
    const steps = `On the new host, save it as /etc/doorward/join.env, and set nodes to [${nodes}] in sidecar.yaml.`;
    return [`${steps} Run the command as root.`, "DOORWARD_JOIN_TOKEN=" + token,
      "systemctl enable --now doorward-sidecar"];
  }
  const files = "On the new host, install the package. Save the token as join.token, "
    + "and the host's certificate and key as host.crt and host.key.";
  const run = "Run the command as root. If the host does not trust your certificate authority, add --ca-bundle ca.crt.";
  const setup = `doorward setup --join ${shellWord(nodes)} --token-file join.token `
    + "--tls-certificate host.crt --tls-key host.key";
  if (kind === "gateway") return [`${files} ${run} The command prompts for the storage.`, token, setup];
  return [`${files} Copy the store's encryption key to encryption.key. ${run}`, token,
    `${setup} --encryption-key-file encryption.key${who.s3_url ? " --s3-url " + shellWord(who.s3_url) : ""}`];
}

async function addMember() {
  const kinds = [
    ["gateway", "Gateway, in front of an S3 server"],
    !hasOnlyGateways(await listHosts()) && ["sidecar", "Sidecar, beside an S3 server"],
    ["node", "Store node"],
  ];
  const created = await dialog({
    title: "Add a node or gateway", verb: "Create a join token",
    text: "The token admits one member, and expires after one hour.",
    fields: [
      { name: "kind", label: "Kind", options: kinds.filter(Boolean) },
      { name: "name", label: "Name", hint: "Optional. The new member is listed under this name." },
    ],
    run: async ({ kind, name }) => {
      const { members } = await v1("GET", ["cluster"]); // first, because the token is returned only once
      const body = { kind: kind === "node" ? kind : "sidecar", name };
      const { token } = await v1("POST", ["cluster", "tokens"], { body });
      return { kind, token, nodes: members.map((m) => m.address).join(",") };
    },
  });
  if (!created) return;
  const [instructions, file, command] = listSteps(created);
  await dialog({
    title: "Join token", must: true, verb: "I have saved it", run: () => {}, again: renew,
    text: [`The token is shown only once. ${instructions}`, facts({ Token: copied(file), Command: copied(command) })],
  });
}
