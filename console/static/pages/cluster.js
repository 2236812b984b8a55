// The nodes of the store and the gateways and sidecars that follow it.

import { may, v1 } from "../api.js";
import { copied, dialog, risky } from "../form.js";
import { polled } from "../poll.js";
import { table } from "../table.js";
import { badge, button, code, element, facts, many, note, number, renew, section, size, span, title, when } from "../view.js";
import { condition, labelOf, readHealth, silence, stateBadge, withLocalTimes } from "../components/health.js";
import { hasAuthority, joinTokens, removalTest } from "../components/jointokens.js";

export const cluster = () => polled([title("System", may("doorward:SaveSnapshot") && button("Back up", backup)),
  silence, status(), nodes(), may("doorward:ListSidecars") && hosts(), may("doorward:ListJoinTokens") && joinTokens(), certificates(), store()]);

// whole is a text that does not break across lines.
const whole = (text) => element("span", { class: "whole" }, text);

// withAddresses names the nodes in a text by their addresses. Their IDs are in the table of nodes.
const withAddresses = (text, members) =>
  members.reduce((named, { id, address }) => (address ? named?.replace(new RegExp(`\\b${id.slice(0, 8)}[\\w-]*`, "g"), address) : named), text);

// listMembers is for withAddresses. After a failure, the text keeps the IDs.
const listMembers = () => v1("GET", ["cluster"]).then(({ members }) => members, () => []);

// addressed has a node's address and the beginning of its id, which commands accept.
const addressed = (m) => [whole(m.address || m.id), element("p", { class: "note", title: m.id }, m.id.slice(0, 8))];

// showVersion puts the commit of a prerelease below its number.
function showVersion(version = "") {
  const [release, commit] = version.split(/\.\d{14}\.g/);
  return [release, commit && element("p", { class: "note", title: version }, commit.slice(0, 8))];
}

const status = () => section("Status", async () => {
  const [checks, members] = await Promise.all([readHealth(), listMembers()]);
  const named = checks.map((c) => ({ ...c, name: withAddresses(c.name, members), summary: withAddresses(c.summary, members) }));
  return table(["Component", "State", "Details"], named, (c) => [labelOf(c), stateBadge(c.state), describeCheck(c)]);
});

const describeCheck = (check) => (check.code
  ? [condition({ ...check, name: "" }), element("details", {}, element("summary", {}, "Full message"), note(withLocalTimes(check.detail)))]
  : withLocalTimes(check.detail));

const nodes = () => section("Nodes", async (again) => {
  const cluster = await v1("GET", ["cluster"]);
  const change = (id, step) => v1("POST", ["cluster", "members", id, step], { body: {} });
  return [
    element("p", {}, cluster.healthy ? badge("Healthy", "good") : badge("Needs attention", "bad"),
      cluster.members.length === 1 ? " The cluster has one node." : ` The cluster has ${cluster.members.length} nodes and ${many(cluster.voters, "voter")}.`),
    table(["Node", "Role", "Health", "Lag", "Disk", "Version", "Certificate expires", ""], cluster.members, (m) => [
      [addressed(m), m.id === cluster.node && badge("this node")], m.role,
      m.healthy ? badge("Healthy", "good") : [badge("Unhealthy", "bad"), " ", withLocalTimes(withAddresses(m.reason, cluster.members))], whole(number(m.lag)),
      m.free_bytes > 0 && `${m.disk_ms.toFixed(1)} ms, ${size(m.free_bytes)} free`, showVersion(m.version), when(m.certificate_expires),
      may("doorward:ChangeMembers") && cluster.members.length > 1 && element("div", { class: "buttons" },
        m.role === "follower" && m.healthy && button("Promote to voter", async () => { await change(m.id, "promote"); again(); }),
        m.role === "voter" && m.healthy && button("Make leader", async () => { await v1("POST", ["cluster", "transfer"], { body: { to: m.id } }); again(); }),
        risky("Remove", m.address || m.id, "The node is removed from the cluster permanently. To rejoin, it needs an empty data directory.", () => change(m.id, "remove"), again)),
    ]),
  ];
});

function lastContact({ connected, staleness_seconds: seconds }) {
  if (!connected && !seconds) return "Unknown"; // no node that responded has seen it
  return `${seconds < 60 ? seconds.toFixed(1) + " s" : span(Math.round(seconds / 60) * 60)} ago`;
}

const hosts = () => section("Gateways", async () => {
  const { sidecars, silent_nodes } = await v1("GET", ["sidecars"]);
  const missing = silent_nodes && element("p", { class: "problem" }, "These nodes did not respond: " + withAddresses(silent_nodes.join(", "), await listMembers()));
  if (!sidecars.length) return missing || note("No gateway is connected. A gateway authorizes the requests to its S3 server.");
  const isRemoved = await removalTest(sidecars);
  return [missing, table(["Host", "State", "Lag", "Last contact", "Decisions/s", "Version"], sidecars, (s) => [
    [s.name, s.connected && !s.has_gateway && [" ", badge("Sidecar")]],
    s.connected ? badge("Connected", "good") : isRemoved(s) ? badge("Removed") : badge("Disconnected", "bad"), whole(number(s.lag)), whole(lastContact(s)),
    number(s.decisions_per_second), showVersion(s.version),
  ])];
});

const certificates = () => section("Certificates", async () => {
  if (!await hasAuthority()) return undefined;
  const { authorities } = await v1("GET", ["cluster", "authorities"]);
  return table(["Certificate authority", "Purpose", "Expires"], authorities, (a) => [code(a.fingerprint.slice(0, 16)), a.duty, when(a.expires)]);
});

const store = () => section("Store", async () => {
  const [{ cluster_id, account, created, index }, { last_backup }] = await Promise.all([v1("GET", ["status"]), v1("GET", ["cluster"])]);
  return [facts({ "Last backup": when(last_backup) || "Never", Cluster: cluster_id, Account: account, Created: when(created), Index: number(index) }),
    note("Recovery needs the command line. If most nodes are lost, see ", code("doorward cluster takeover --help"),
      ". If all are lost, see ", code("doorward backup restore --help"), ".")];
});

// backup shows the command that makes a backup. Only the command encrypts the file and verifies that it is complete.
const backup = () => dialog({
  title: "Back up the store", verb: "Done", run: () => {}, again: renew,
  text: ["This command saves an encrypted backup and verifies it. To restore it, you need the passphrase and the encryption key.",
    facts({ Command: copied(`doorward backup save doorward-${new Date().toISOString().slice(0, 10)}.age --passphrase-file backup.pass`) })],
});
