// The approvers of access requests for a bucket.

import { may, v1 } from "../api.js";
import { dialog } from "../form.js";
import { asFolder, strong } from "../sentence.js";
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
  const read = async () => (await v1("GET", ["approvers"], { parameters: { bucket } })).approvers;
  // Without an entry to edit, the names are added to those of the folder.
  const edit = async (entry, again) => {
    const existing = entry ? [] : await read();
    const request = ({ prefix: typed, ...lists }) => {
      const prefix = asFolder(typed), kept = existing.find((a) => (a.prefix || "") === prefix) || {};
      const merged = Object.entries(lists).map(([kind, text]) =>
        [kind, [...new Set([...kept[kind] || [], ...text.split(",").map((name) => name.trim()).filter(Boolean)])]]);
      return { bucket, prefix, ...Object.fromEntries(merged) };
    };
    return dialog({
      title: `Approvers for ${bucket}`,
      verb: "Save",
      again,
      text: "Approvers need no other permission, and can grant only the requested access.",
      fields: [
        {
          name: "prefix", label: "Folder", placeholder: "The whole bucket", value: entry?.prefix,
          ...entry ? { readonly: true } : { find: findFolder(() => bucket) },
        },
        ...["users", "groups", "roles"].map((kind) => ({
          name: kind,
          label: kind[0].toUpperCase() + kind.slice(1),
          value: (entry?.[kind] || []).join(", "),
          hint: kind === "users" ? "Comma-separated names." : undefined,
        })),
      ],
      request,
      sentence: (a) => [
        "Access requests for ", strong(a.prefix ? `${bucket}/${a.prefix}` : bucket),
        ` will be approved by ${listed([...names(a), "administrators"])}.`,
      ],
      run: (body) => v1("PUT", ["approvers"], { body }),
    });
  };
  return may("doorward:GetApprovers") && section("Approvers", async (again) => {
    const named = await read();
    return named.length
      ? table(["Folder", "Approvers", ""], named, (a) => [
        a.prefix || "The whole bucket",
        listed(names(a), 10),
        change && button("Edit", () => edit(a, again), "plain"),
      ])
      : note("Only administrators can approve access requests.");
  }, ...(change ? [(again) => button("Add approvers", () => edit(undefined, again), "plain", "plus")] : []));
}
