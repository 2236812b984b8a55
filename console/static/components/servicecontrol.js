// Service control policies: what they do not allow is refused to everybody whom they limit, whatever other policies
// say.

import { asSeen, dialog, risky } from "../form.js";
import { table } from "../table.js";
import { policyView } from "../syntax.js";
import { button, element, note, section } from "../view.js";
import { laidOut } from "./permissions.js";

const example = JSON.stringify({
  Version: "2012-10-17",
  Statement: [
    { Effect: "Allow", Action: "*", Resource: "*" },
    { Effect: "Deny", Action: "s3:DeleteBucket", Resource: "*" },
  ],
}, null, 2);

/**
 * @param {string} text
 * @param {string} [replaces]
 */
const document = (text, replaces) => ({
  name: "policyDocument", label: "Policy", kind: "service-control", value: text, replaces, required: true,
});

/**
 * serviceControl shows levels of policies, each of which has to allow a request, and changes them. Load reads the
 * levels, with their etag, and save keeps them; without save nothing can be changed. One level is all that there is, if
 * single. Load returns nothing for whom none can limit.
 * @param {string} whom
 * @param {Function} load
 * @param {any} save false if the caller cannot change them
 * @param {boolean} [single]
 */
export const serviceControl = (whom, load, save, single) => section("Service control policies", async (_, again) => {
  const { levels } = await load() || {};
  if (!levels) return undefined;
  // put saves the levels with a change, unless somebody else has changed them meanwhile.
  const put = async (change) => {
    const seen = await asSeen(levels, load, (now) => now.levels), now = structuredClone(levels);
    change(now);
    return save(now.filter((level) => level.length), seen);
  };
  const all = levels.flatMap((level, at) => level.map((text, n) => ({
    at,
    n,
    text: laidOut(text),
    name: single ? `Policy ${n + 1}` : `Level ${at + 1}, policy ${n + 1}`,
  })));
  const edit = (p) => dialog({
    title: `${p.name}, which limits ${whom}`,
    verb: "Save",
    again,
    done: "Saved. It applies now.",
    fields: [document(p.text, p.text)],
    run: ({ policyDocument }) => put((now) => { now[p.at][p.n] = policyDocument; }),
  });
  const places = [
    ...levels.map((_, at) => [String(at), `Level ${at + 1}: add to its policies`]),
    [String(levels.length), "New level, which must also allow each request"],
  ];
  const create = () => dialog({
    title: "Create a service control policy", verb: "Create", again, done: "Created. It applies now.",
    text: `It limits ${whom}. A request is denied unless a policy${single ? "" : " at each level"} allows it, `
      + "so keep the Allow statement, and add Deny statements.",
    fields: [
      ...(single || !levels.length
        ? []
        : [{ name: "level", label: "Level", options: places, chosen: String(levels.length) }]),
      document(example),
    ],
    run: ({ level = "0", policyDocument }) => put((now) => { (now[level] ||= []).push(policyDocument); }),
  });
  return [
    all.length
      ? table(["Policy", "Document", ""], all, (p) => [
        p.name,
        element("details", {},
          element("summary", {}, "Show"),
          policyView(p.name, p.text)),
        save && [
          button("Edit", () => edit(p)),
          risky(
            "Delete",
            p.name,
            `It no longer limits ${whom}. You can undo this under Logs, Changes.`,
            () => put((now) => now[p.at].splice(p.n, 1)),
            again,
          ),
        ],
      ])
      : note(`None. These policies limit ${whom}, whatever other policies allow. Example: deny bucket deletion.`),
    save && element("div", { class: "buttons" }, button("Create a service control policy", create)),
  ];
});
