package console

import (
	"net/http"
	"testing"
	"time"
)

// findIgnored changes each control of the open dialog in turn and submits the form, without sending a change. It returns the controls
// that lead neither to another request nor to an error.
const findIgnored = `
const real = fetch, form = top().querySelector("form"), submit = form.querySelector(":scope > .buttons > button");
let sent;
window.fetch = (path, request) => {
	if (!isChange(path, request)) return real(path, request);
	sent = path + " " + request.body;
	const text = path === "/" ? "<E><Code>Held</Code></E>" : '{"error":{"code":"Held"}}';
	return Promise.resolve(new Response(text, { status: 409 }));
};
const send = async () => {
	sent = undefined;
	form.requestSubmit();
	await patiently("error", () => !submit.disabled && form.querySelector("[role=alert]").textContent);
	return sent;
};
const texts = { bucket: "other", expires: "2999-01-31", uid: "1001", gid: "1001", secretKey: "Another-horse-2", policyDocument: "{}" };
const announce = (control) => control.dispatchEvent(new Event("input", { bubbles: true }));
form.querySelectorAll("details").forEach((part) => { part.open = true; });
await patiently("choices", loaded);
const original = await send(), ignored = [];
if (!original) throw new Error("the form sends nothing: " + form.innerText);
const isTried = (one) => one.name && !one.closest("[hidden], .choices > :not(:first-child)") && !(one.type === "radio" && one.checked);
for (const control of [...form.elements].filter(isTried)) {
	const { value, checked, type, name } = control, chosen = form.querySelector("[type=radio][name=" + name + "]:checked");
	if (type === "radio" || type === "checkbox") control.checked = !checked;
	else control.value = texts[name] || "other";
	announce(control);
	if (await send() === original) ignored.push(named(control));
	Object.assign(control, { value, checked });
	if (chosen) chosen.checked = true;
	announce(control);
}
window.fetch = real;
return ignored.join(", ");`

// TestNoControlOfAGrantIsIgnored covers the forms that grant access with one request.
func TestNoControlOfAGrantIsIgnored(t *testing.T) {
	s := start(t)
	s.doorward(t, "user", "create", "erin", "--secret-key-file", s.file(t, password), "--policy", "readwrite")
	s.doorward(t, "settings", "set", "manage_service_accounts=true")
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "group", "create", "temps")
	for _, name := range []string{"ivan", "dave"} {
		s.doorward(t, "user", "create", name)
	}
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")

	for _, c := range []struct{ name, page, prepare string }{
		{"a service account for all buckets", "users/erin/keys", `await press("Create a service account")`},
		{"a service account for one bucket", "users/erin/keys", `await press("Create a service account"); await fill("Bucket", "photos")`},
		{"a service account with a policy", "users/erin/keys", `await press("Create a service account"); await check("Custom")`},
		{"a user without a bucket", "users", `await press("Add a user"); await fill("Name", "new")`},
		{"an application with a bucket", "applications", `await press("Add an application"); await fill("Name", "new"); await fill("Bucket", "photos")`},
		{"a grant", "users/erin", `await press("Grant access"); await fill("Bucket", "photos")`},
		{"an access key", "users/erin/keys", `await press("Create an access key")`},
		{"policies", "users/ivan", `await press("Policy details"); await press("Attach policies"); await check("writeonly")`},
		{"groups", "users/ivan", `await press("Add to groups"); await check("temps")`},
		{"members", "groups/staff", `await press("Add members"); await check("ivan")`},
	} {
		b.part(c.name, func(t *testing.T) {
			b.startAt(c.page, c.prepare)
			if ignored := b.run(isChange + findIgnored); ignored != "" {
				t.Errorf("these controls are ignored: %s", ignored)
			}
		})
	}

	b.part("a service account without a bucket has the permissions of its tile", func(t *testing.T) {
		b.startAt("users/erin/keys", `await press("Create a service account"); await press("Create")`)
		reader := b.revealed(s)
		b.press("I have saved it")
		b.press("Create a service account")
		b.check("Everything that the user can do")
		b.press("Create")
		b.see("This key has all permissions of its user.")
		unrestricted := b.revealed(s)
		b.press("I have saved it")
		b.see("unrestricted")
		s.answers(t, http.StatusOK, unrestricted, "DELETE", "/photos/a")
		s.answers(t, http.StatusOK, reader, "GET", "/photos/a")
		s.answers(t, http.StatusOK, reader, "GET", "/papers?list-type=2")
		s.answers(t, http.StatusForbidden, reader, "DELETE", "/photos/a")
	})
	b.part("the expiration of one member reaches no other", func(t *testing.T) {
		s.doorward(t, "group", "add", "staff", "erin")
		s.doorward(t, "group", "add", "staff", "ivan", "--expires", "2999-01-31T12:00:00Z")
		b.startAt("groups/staff", `await press("Add members"); for (const name of ["dave", "erin", "ivan"]) await check(name)`)
		b.see("Already added, with no expiration.")
		b.press("Add")
		b.see("Added.")
		members := b.call(`query("GetGroup", { GroupName: "staff" }).then(({ Users }) => Users.map((u) => u.UserName + " " + (u.Expires || "never")).join(", "))`)
		if members != "dave never, erin never, ivan 2999-01-31T12:00:00Z" {
			t.Errorf("the members are %s", members)
		}
	})
	b.part("a date in the past stops no key", func(t *testing.T) {
		past := time.Now().AddDate(0, 0, -2).Format(time.DateOnly)
		b.startAt("users/erin/keys", `await press("Set expiration")`)
		b.fill("Expires", past)
		b.press("Save")
		b.see("Expires is in the past.")
		b.startAt("users/erin/keys", `await press("Rotate"); await press("Keep the old key for a grace period"); await check("Until…")`)
		b.fill("Last day of the old key", past)
		b.press("Create a new key")
		b.see("Last day of the old key is in the past.")
		s.asUser("erin").doorward(t, "whoami")
	})
}
