// The accounts of the store: tenants with identities and buckets of their own. Only the operator sees them.

import { enter, list, may, v1, who } from "../api.js";
import { meter } from "../chart.js";
import { finder } from "../finder.js";
import { asSeen, dialog, reveal, sizes, toggle, wrong } from "../form.js";
import { face } from "../icons.js";
import { button, code, element, facts, go, head, link, many, menu, named, refresh, section, since, size, state, title } from "../view.js";
import { confirmDeletion } from "../components/deletion.js";
import { aboutTheLog, isLogAccount } from "../components/logbucket.js";
import { sendOnce } from "../components/outcome.js";
import { describeLimits, limited, limitsIn, mostOf, quotaField, quotas, quotaTable, uses } from "../components/quotas.js";
import { replaceRootKey } from "../components/quarantine.js";
import { serviceControl } from "../components/servicecontrol.js";

const path = (id) => ["accounts", id];

const firstName = "First account";

// nameOf adds the ID to a tenant that is named like the first account.
const nameOf = ({ id, name }) => (name?.toLowerCase() === firstName.toLowerCase() ? `${name} (tenant ${id})` : name || firstName);

export const accounts = () => [
  title("Accounts", may("doorward:CreateAccount") && button("Create an account", create, "main", "plus")),
  finder({
    titles: ["Account", "Storage", "Resources", "Created"], headers: ["Account", "Storage", "Has", "Created"], records: (asked) => list(["accounts"], "accounts", asked), stored: true, name: (a) => a.name || a.id, file: "accounts",
    cells: (a) => [named(face("", "tenant"), link(nameOf(a), "accounts", a.id), a.status !== "Active" && state(a.status)), ...use(a), since(a.created)], empty: "None.",
    kinds: { all: ["All"], "nearly-full": ["Near a quota"], "pending-provider": ["Provider awaits approval"] },
  }),
];

// use is how much of its storage an account uses, and what it has.
function use(a) {
  const now = a.in_use, most = mostOf(a).storage_bytes, bytes = now.storage_bytes;
  return [element("span", { class: "bare" }, bytes >= 0 ? [size(bytes), most && [" of ", size(most), meter(bytes, most, `${size(bytes)} of ${size(most)}`)]] : most ? `Quota: ${size(most)}` : "Not measured yet"),
    `${many(now.buckets, "bucket")}, ${many(now.users, "user")}`];
}

async function create() {
  const made = await dialog({
    title: "Create an account", verb: "Create", text: "An account (tenant) has its own users and buckets, and is isolated from other accounts. You receive its first access key to pass on to its administrator.",
    fields: [{ name: "name", label: "Name", required: true, placeholder: "physics" }, { name: "storage", label: "Storage quota", units: sizes, hint: "Leave empty for no limit." }, { name: "email", label: "Email address", type: "email", hint: "Optional." }],
    request: ({ name, email, storage }) => ({ name, ...(email && { email }), ...(storage && { limits: { storage_bytes: Number(storage) } }) }),
    sentence: ({ limits = {} }) => describeLimits(limits),
    run: (body) => sendOnce(["account", body], () => v1("POST", ["accounts"], { body }), async (isNew) => {
      const found = await v1("GET", path(body.name));
      return isNew(found.created) && found;
    }),
  });
  if (!made) return;
  await (made.secret_access_key ? reveal(`The root user of ${made.name}`, made) : reportLostKey(made));
  go("accounts", made.id);
}

async function reportLostKey({ id, name, created }) {
  const mayReplace = may("doorward:ReplaceAccountRootKey");
  const answer = await dialog({
    title: "The secret key was lost", verb: mayReplace ? "Replace the root key" : "Close", run: () => {},
    text: `The account ${name} was created on ${new Date(created).toLocaleString()}, but the response with the key of its root user did not arrive.`,
  });
  if (answer && mayReplace) await replaceRootKey(id, () => {});
}

export const tenant = (id) => [identity(id), isLogAccount(id) && aboutTheLog("This account owns the bucket of"), serviceControl("all principals in the account", async () => {
  const { first, service_control_policies: policies, etag } = await v1("GET", path(id));
  return !first && { levels: [policies], etag };
},
  may("doorward:UpdateAccount") && (([policies = []], seen) => v1("PATCH", path(id), { seen, body: { service_control_policies: policies } })), true)];

const identity = (id) => {
  const name = element("span", {}, id), about = element("span"), tools = element("span", { class: "buttons" });
  const page = section("Usage and quotas", async (again) => show(id, again, (account, ...held) => {
    name.textContent = nameOf(account);
    about.replaceChildren("Account ID ", code(account.id), ...[account.email && ` · ${account.email}`, account.status !== "Active" && state(account.status)].filter(Boolean));
    tools.replaceChildren(...held.flat().filter(Boolean));
  }));
  return [head(["accounts", "Accounts"], face("", "tenant"), name, about, tools), page];
};

const often = ["storage_bytes", "buckets", "users"];

async function show(id, again, heading) {
  const account = await v1("GET", path(id)), { name, quotas: limits = {}, in_use: now = {} } = account, most = mostOf(account).storage_bytes, owned = account.has.find(({ kind }) => kind === "bucket")?.names || [];
  const isInView = !who.session.account || who.account === account.id; // other pages show the account that the operator has switched to
  const change = (body, seen) => v1("PATCH", path(id), { body, seen });
  const set = () => dialog({
    title: `Quotas of ${name}`, text: "Leave a field empty for no limit.", verb: "Save", again, done: "Saved. It applies now.",
    fields: [...Object.keys(uses), ...Object.keys(quotas)].map((quota) => ({ ...quotaField(quota, { ...limits, ...account.limits }), under: !often.includes(quota) && "More limits" })),
    request: (given) => ({ quotas: limitsIn(given, Object.keys(quotas)), limits: limitsIn(given, Object.keys(uses)) }),
    sentence: (body) => describeLimits({ ...body.limits, ...body.quotas }),
    run: async (body) => change(body, await asSeen([limits, account.limits], () => v1("GET", path(id)), (one) => [one.quotas, one.limits])),
  });
  const range = account.posix_range;
  const setRange = () => dialog({
    title: `POSIX IDs of ${name}`, verb: "Save", again, done: "Saved. It applies now.",
    text: "Limits the POSIX IDs that the account's administrators, LDAP directory or identity provider can assign. "
      + "Leave both fields empty to allow any ID, including 0.",
    fields: [{ name: "uids", label: "User IDs", placeholder: "10000-19999", value: range?.uids }, { name: "gids", label: "Group IDs", placeholder: "The same as the user IDs", value: range?.gids }],
    run: async ({ uids, gids }) => change({ posix_range: uids || gids ? { uids, gids } : null }, await asSeen(range, () => v1("GET", path(id)), (one) => one.posix_range)),
  });
  heading(account, !account.first && may("doorward:EnterAccount") && button("Switch to this account", async () => { await enter(id); go(""); refresh(); }), menu("More", isInView && may("doorward:ListUsage") && button("Usage", () => go("usage", "now", id)),
    !account.first && may("doorward:UpdateAccount") && button("Limit POSIX IDs", setRange),
    !account.first && may("doorward:ReplaceAccountRootKey") && button("Replace the root key", () => replaceRootKey(id, again)),
    !account.first && may("doorward:UpdateAccount") && toggle(name, account.status, (status) => change({ status }), again),
    !account.first && may("doorward:DeleteAccount") && button("Delete", () => remove(id), "danger")));
  const review = async () => {
    await enter(id);
    go("providers");
    refresh();
  };
  return [
    account.pending_providers && element("p", { class: "warning" },
      `Identity providers that await your approval: ${account.pending_providers.join(", ")}. `,
      may("doorward:EnterAccount") && button("Review in this account", review)),
    now.storage_bytes >= 0 && [element("div", { class: "sum" }, element("strong", {}, size(now.storage_bytes)), most ? `of ${size(most)} used, ` : "used, ", many(now.objects || 0, "file"), " in ", many(now.buckets || 0, "bucket"), now.measured && [". Measured ", since(now.measured), "."]), most && meter(now.storage_bytes, most, `${size(now.storage_bytes)} of ${size(most)}`)],
    quotaTable(account, [...new Set([...often, ...limited(account)])].filter((quota) => quota !== "storage_bytes" || !(now.storage_bytes >= 0))),
    owned.length > 0 && !account.first && facts({ Buckets: owned.map((name, i) => [i > 0 && ", ", isInView ? link(name, "buckets", name, isLogAccount(id) ? "log" : "policy") : name]) }),
    range && facts({ "POSIX user IDs": range.uids, "POSIX group IDs": range.gids }),
    element("div", { class: "buttons" }, !account.first && may("doorward:UpdateAccount") && button("Edit quotas", set)),
  ];
}

const listed = ({ kind, count, names }) => `${many(count, kind)} (${names.slice(0, 5).join(", ")}${count > 5 ? ", …" : ""})`;

const bucketFields = [
  { name: "take", boxes: [["yes", "Transfer the buckets to my account"]] },
  {
    name: "rules", label: "Rules of the buckets", options: [["", "Ask if there are any"], ["delete_rules", "Delete the rules"], ["keep_rules", "Keep the rules"]],
    hint: "Lifecycle rules, replication, logging and notifications that you keep also apply to your own files.",
  },
];

// atRules moves the store's rejection of buckets with rules to the field, without its advice for the command line.
function atRules(error) {
  const [rules, advice] = error.message.split(" Add --delete-rules ");
  throw advice ? wrong("rules", `${rules} Choose whether to delete or keep them.`) : error;
}

// remove needs a separate confirmation for the transfer of buckets.
const remove = (id) => confirmDeletion(() => v1("GET", path(id)).then(({ name, has }) => ({ name, has })), ({ name, has }) => {
  const hasBuckets = has.some(({ kind }) => kind === "bucket"), hasIdentities = has.some(({ kind }) => kind !== "bucket");
  return {
    title: `Delete ${name}?`, text: contents(has), verb: "Delete", typed: has.length > 0 && name, fields: hasBuckets ? bucketFields : [],
    run: ({ take, rules }) => {
      if (hasBuckets && !take.length) throw wrong("take", "Confirm the transfer, or first delete or reassign the buckets.");
      const parameters = { ...(hasIdentities && { cascade: true }), ...(hasBuckets && { take_buckets: true }), ...(rules && { [rules]: true }) };
      return v1("DELETE", path(id), { parameters }).catch(atRules);
    },
    again: () => go("accounts"),
  };
});

// contents says what goes with an account, and that its buckets stay.
function contents(has) {
  const gone = has.filter(({ kind }) => kind !== "bucket"), buckets = has.find(({ kind }) => kind === "bucket");
  return [
    gone.length ? `Sign-in to the account stops working, and its identities are deleted: ${gone.map(listed).join("; ")}. You can undo this under Logs, Changes.` : "Sign-in to the account stops working. You can undo this under Logs, Changes.",
    buckets && `No object is deleted. To delete the account, you must transfer ${listed(buckets)} to your own account. Bucket policies are removed.`,
    buckets && "Each user of your account with a policy for all buckets, such as readonly, can then read these files.",
  ].filter(Boolean);
}
