// The approvers of access requests for a bucket.

import { may, v1 } from "../api.js";
import { dialog } from "../form.js";
import { table } from "../table.js";
import { button, listed, note, section } from "../view.js";
import { findFolder } from "./pickers.js";

/**
 * approvers are who may agree to requests for a bucket, beside administrators.
 * @param {string} bucket
 */
export function approvers(bucket) {
  const change = may("doorward:SetApprovers");
  const names = (a) => [
    ...a.users || [],
    ...(a.groups || []).map((name) => `the group ${name}`),
    ...(a.roles || []).map((name) => `the role ${name}`),
  ];
  const edit = (a, again) => dialog({
    title: `Approvers for ${bucket}`,
    verb: "Save",
    again,
    text: "Approvers need no other permission, and can grant only the requested access. "
      + "Administrators can always approve.",
    fields: [
      {
        name: "prefix", label: "Folder", placeholder: "The whole bucket", value: a.prefix || "",
        find: findFolder(() => bucket),
      },
      ...["users", "groups", "roles"].map((kind) => ({
        name: kind,
        label: kind[0].toUpperCase() + kind.slice(1),
        value: (a[kind] || []).join(", "),
        hint: kind === "users" ? "Comma-separated names. Without approvers, only administrators approve." : undefined,
      })),
    ],
    run: ({ prefix, ...lists }) => v1("PUT", ["approvers"], {
      body: {
        bucket,
        prefix,
        ...Object.fromEntries(
          Object.entries(lists).map(([kind, text]) => [
            kind,
            text.split(",").map((name) => name.trim()).filter(Boolean),
          ]),
        ),
      },
    }),
  });
  return may("doorward:GetApprovers") && section("Approvers", async (again) => {
    const { approvers: named } = await v1("GET", ["approvers"], { parameters: { bucket } });
    return named.length
      ? table(["Folder", "Approvers", ""], named, (a) => [
        a.prefix || "The whole bucket",
        listed(names(a), 10),
        change && button("Edit", () => edit(a, again), "plain"),
      ])
      : note("Only administrators can approve access requests.");
  }, ...(change ? [(again) => button("Add approvers", () => edit({}, again), "plain", "plus")] : []));
}
