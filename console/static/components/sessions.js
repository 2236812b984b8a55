// The temporary credentials of a user or role.

import { list, might, v1, who } from "../api.js";
import { finder } from "../finder.js";
import { risky } from "../form.js";
import { code, element, link, note, section, when } from "../view.js";

/**
 * A session in the role of another account can be revoked only together with the user's other sessions.
 * @param {Record<string, any>} session
 */
const isInAccount = ({ parent }) => parent.split(":")[4] === who.account;

/** @param {Record<string, any>} s */
const roleOf = (s) => note(`Role ${isInAccount(s) ? s.parent.split("/").pop() : s.parent}`);

/** @param {{assumed_by?: string}} session */
function assumerOf({ assumed_by: by = "Not recorded" }) {
  const [, name] = /^arn:aws:iam::\d+:user\/(?:.*\/)?(.+)/.exec(by) || [];
  return name ? link(name, "users", name) : element("bdi", {}, /^\d{12}$/.test(by) ? `Account ${by}` : by);
}

/**
 * sessions are those of whose, such as { user: "alice" }.
 * @param {Record<string, any>} whose
 */
export const sessions = (whose) => section("Sessions", async (again) => {
  const { sessions, marker } = await v1("GET", ["sessions"], { parameters: { ...whose, MaxItems: 1 } });
  if (!sessions.length && !marker) {
    return note("No sessions. A session is a set of temporary credentials, such as a console sign-in.");
  }
  return finder({
    key: "session", label: "Search sessions",
    titles: ["Session", "Name", ...(whose.role ? ["Assumed by"] : []), "Created", "Expires", ""],
    records: (asked) => list(["sessions"], "sessions", { ...whose, ...asked }),
    stored: true,
    name: (s) => s.access_key_id,
    empty: "None.",
    cells: (s) => [
      code(s.access_key_id), [s.name || s.kind, whose.user && s.kind === "role" && roleOf(s)],
      ...(whose.role ? [assumerOf(s)] : []), when(s.issued), when(s.expires),
      might("doorward:RevokeSessions") && isInAccount(s) && risky(
        "Revoke",
        `the session ${s.access_key_id}`,
        "The session stops working immediately.",
        () => v1("DELETE", ["sessions", s.access_key_id]),
        again,
      ),
    ],
  });
},
(again) => might("doorward:RevokeSessions") && risky(
  "Revoke all",
  "sessions",
  "All temporary credentials issued so far stop working immediately. Access keys keep working.",
  () => v1("POST", ["sessions", "revoke"], { body: whose }),
  again,
));
