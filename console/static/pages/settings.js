// The settings that all nodes and sidecars share.

import { may, v1 } from "../api.js";
import { dialog, form, times, wrong } from "../form.js";
import { settingLabels } from "../settinglabels.js";
import { facts, number, section, span, tell, title } from "../view.js";
import { sendOnce } from "../components/outcome.js";
import { serviceControl } from "../components/servicecontrol.js";

const seconds = (n) => (n ? span(n) : "Never"), count = number;

// known are the settings that have a field, by what they are about: their meaning and, for numbers, how people say them.
const known = {
  Sessions: {
    min_session: ["Requests for a shorter session are rejected.", seconds],
    max_session: ["Temporary credentials expire after this time at the latest.", seconds],
    self_assume: ["Users can create sessions with their own permissions. The console needs this to stay signed in after a reload."],
    unknown_role_is_self: ["MinIO clients send a placeholder role; the session gets the caller's own permissions."],
  },
  "Access keys": {
    key_max_age: ["Keys expire at this age, except the root user's keys. Older keys stop working as soon as you save. Leave empty for no limit.", seconds],
    keys_per_user: ["Counts generated keys only, not the secret key that belongs to the user name.", count],
    service_accounts: ["A service account is an access key for one application.", count],
    max_sign_in_age: ["Service accounts of SSO users expire this long after the user's last sign-in. A user who was removed at the identity provider can use them until then.", seconds],
    manage_service_accounts: ["If set to No, administrators can view other users' service accounts, but only the owner can change them."],
  },
  "Policies and groups": {
    policy_size: ["In characters, not counting white space.", count],
    attached_policies: ["Counts attached managed policies.", count],
    groups_per_user: ["A user inherits the policies of each group.", count],
  },
  "Cluster outage": {
    max_staleness: ["S3 servers authorize requests from their cache for this long, so revoked keys may still work. After that, they deny requests until the cluster is reachable.", seconds],
  },
};

const answers = [["true", "Yes"], ["false", "No"]];
const said = (value, say) => (say ? say(value) : value ? "Yes" : "No");

// field is a setting with its meaning. Times are typed in days, hours or minutes.
function field(name, value, [meaning, say]) {
  const label = settingLabels[name];
  if (!say) return { name, label, hint: meaning, options: answers, chosen: String(value) };
  return { name, label, hint: meaning, ...(say === seconds ? { units: times } : { type: "number", min: 1, max: 1e6 }), required: name !== "key_max_age", value };
}

const withLabels = (text) => text.replace(/\b[a-z]+(_[a-z]+)+\b/g, (name) => settingLabels[name]?.toLowerCase() || name);

// atField rewords the store's error about the range of a setting, with its label and unit.
function atField(error) {
  const [, name, least, most] = /^The setting (\w+) is \d+; it must be between (\d+) and (\d+)/.exec(error.message) || [];
  const [, say] = Object.assign({}, ...Object.values(known))[name] || [];
  throw say ? wrong(name, `${settingLabels[name]} must be between ${say(Number(least) || 1)} and ${say(Number(most))}.`) : error;
}

// save changes settings. If that would stop access keys, it asks first.
async function save(body, seen) {
  const most = 2 ** 32 - 1; // the store cannot read a larger number, and rejects this one with the setting's range
  for (const [name, value] of Object.entries(body)) if (value > most) body[name] = most;
  const send = (options) => v1("PATCH", ["settings"], { body, ...options }).catch(atField);
  const { told } = body.key_max_age ? await send({ parameters: { dry_run: true } }) : {};
  const isConfirmed = !told || await dialog({
    title: `Expire keys after ${span(body.key_max_age)}?`, text: withLabels(told.replace("Warning: ", "")), verb: "Expire the keys", danger: true, run: () => {},
  });
  if (!isConfirmed) throw new Error("Nothing was saved.");
  const isSaved = async () => {
    const now = await v1("GET", ["settings"]);
    return Object.keys(body).every((name) => now[name] === body[name]) && now;
  };
  return sendOnce(["settings", seen, body], () => send({ seen }), isSaved);
}

const group = (about, settings) => section(about, async (_, again) => {
  const current = await v1("GET", ["settings"]), names = Object.keys(settings).filter((name) => name in current);
  if (!may("doorward:UpdateSettings")) return facts(Object.fromEntries(names.map((name) => [settingLabels[name], said(current[name], settings[name][1])])));
  return form({
    fields: names.map((name) => field(name, current[name], settings[name])), verb: "Save",
    run: async (given) => {
      const now = await v1("GET", ["settings"]), valueOf = (name) => (settings[name][1] ? Number(given[name] || 0) : given[name] === "true");
      const changed = names.filter((name) => valueOf(name) !== now[name]), outdated = changed.find((name) => now[name] !== current[name]);
      if (outdated) {
        current[outdated] = now[outdated];
        throw wrong(outdated, `${settingLabels[outdated]} was changed to ${said(now[outdated], settings[outdated][1])} after you opened this page. To replace that, save again.`);
      }
      const saved = changed.length > 0 && await save(Object.fromEntries(changed.map((name) => [name, valueOf(name)])), now.etag);
      tell(["Saved. It applies to all nodes and gateways.", saved.told && withLabels(saved.told)].filter(Boolean).join(" "));
      again();
    },
  });
});

export const settings = () => [title("System"), Object.entries(known).map(([about, settings]) => group(about, settings)),
  serviceControl("all principals in the cluster", async () => {
    const { guard_rails: levels, etag } = await v1("GET", ["settings"]);
    return { levels: levels || [], etag };
  }, may("doorward:UpdateSettings") && ((levels, seen) => v1("PATCH", ["settings"], { seen, body: { guard_rails: levels } })))];
