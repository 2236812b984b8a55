// Whether the caller may open the page of one thing. Somebody who manages a part of the users sees all in the list, and a click on another
// one is to be no refused call in the audit log.

import { all, list, may, might, v1 } from "./api.js";
import { element, note, problem } from "./view.js";

// things are the permission to look at one of a kind, and that to list them, by which a name leads to its ARN.
const things = { users: ["iam:GetUser", "iam:ListUsers"], groups: ["iam:GetGroup", "iam:ListGroups"], roles: ["iam:GetRole", "iam:ListRoles"], policies: ["iam:GetPolicy"] };

// closed reports whether the store is sure to refuse. What turns on a condition, such as on a tag of the thing, is tried.
async function closed(kind, name) {
  const [action, listing] = things[kind];
  if (!might(action)) return true;
  const resource = listing ? may(listing) && (await all(list([kind], kind, { search: name }), 100)).find((one) => one.name === name)?.arn : name;
  if (!resource) return false;
  const { effect, explicit, layers } = await v1("POST", ["caller", "explain"], { body: { action, resource } });
  return effect === "DENY" && !explicit && !layers.some(({ near = [] }) => near.some((miss) => miss.element === "Condition"));
}

// opened is the page of one thing, or one that says that the caller may not see it. Pages of users and groups have
// parts for those who may look at none.
export function opened(kind, page, name, ...rest) {
  const [action] = things[kind], make = () => page(name, ...rest);
  if (may(action) || !might(action) && ["users", "groups"].includes(kind) || kind === "policies" && name === "new") return make();
  const place = element("p", { class: "note", "aria-busy": "true" }, "Loading…");
  const instead = () => [element("h1", {}, name.split("/").pop()), note("You are not allowed to see this.")];
  closed(kind, name).then((is) => place.isConnected && place.replaceWith(...[is ? instead() : make()].flat(Infinity).filter(Boolean)), (error) => place.replaceWith(problem(error)));
  return place;
}
