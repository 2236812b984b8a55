package console

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// isChange declares a function of that name in a script. It reports whether the arguments of fetch are those of a change.
const isChange = `const isChange = (path, { method = "GET", body } = {}) =>
	(path === "/" ? !/(^|&)Action=(Get|List|Assume)/.test(body) : method !== "GET" && !/(explain|check|preview|replay)$/.test(path));`

// startAt closes all dialogs, opens a page afresh, and runs a script there.
func (b *browser) startAt(page, script string) {
	b.Helper()
	b.run(`document.querySelectorAll("dialog").forEach((box) => box.close());
		await patiently("end of the dialogs", () => !document.querySelector("dialog"));
		history.replaceState(null, "", "#/" + %s);
		dispatchEvent(new Event("hashchange"));
		await quiet();`+script, page)
}

// dropResponse lets the nth change from now on reach the store, and drops its response. With isCut, all requests then fail until
// reconnect.
func (b *browser) dropResponse(n int, isCut bool) {
	b.Helper()
	b.run(isChange+`const real = window.real ||= fetch, isCut = %s;
		let left = %s;
		window.fetch = async (path, request) => {
			if (isCut && left <= 0) throw new TypeError("Failed to fetch");
			const response = await real(path, request);
			if (isChange(path, request) && --left === 0) throw new TypeError("Failed to fetch");
			return response;
		}`, isCut, n)
}

func (b *browser) reconnect() { b.Helper(); b.run(`window.fetch = window.real`) }

// TestALostResponseIsRecovered drops the response to each change of a form: once alone, and once with the network until the next attempt.
func TestALostResponseIsRecovered(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "policy", "create", "inbox", "--document", s.file(t, inbox))
	for _, name := range []string{"dave", "erin"} {
		s.doorward(t, "user", "create", name)
	}
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	const both = `await check("readonly"); await check("readwrite")`
	falseClaims := regexp.MustCompile("Nothing was|Another user|already exists|Not done")

	// NAME is different in each round. A user and a group with the name old-NAME exist.
	round := 0
	for _, c := range []struct {
		name, page, prepare, verb string
		changes                   int
		done                      string
		command, want             string
	}{
		{"attach policies", "users/old-NAME", `await press("Policy details"); await press("Attach policies");` + both, "Attach", 2,
			"Attached.", "user show old-NAME", "(?s)readonly.*readwrite"},
		{"add members", "groups/old-NAME", `await press("Add members"); await check("dave"); await check("erin")`, "Add", 2,
			"Added.", "group show old-NAME", "(?s)dave.*erin"},
		{"create a group", "groups", `await press("Create a group"); await fill("Name", "NAME");` + both, "Create", 3,
			"The group is created.", "group show NAME", "(?s)readonly.*readwrite"},
		{"create a role", "roles", `await press("Create a role"); await fill("Name", "NAME");` + both, "Create", 3,
			"The role is created.", "role show NAME", "readonly"},
		{"add a user", "users", `await press("Add a user"); await fill("Name", "NAME"); await fill("Bucket", "photos")`, "Add", 1,
			"shown only once", "user show NAME", "photos"},
		{"create an account", "accounts", `await press("Create an account"); await fill("Name", "NAME")`, "Create", 1,
			"The secret key was lost", "account show NAME", "NAME"},
		{"save a policy", policyPage[2:] + "inbox/edit", `await fill("Policy", (await field("Policy")).value.replace(/:::\w+/, ":::NAME"))`, "Save", 1,
			"Default version", "policy show inbox", "NAME"},
		{"save a setting", "settings", `await fill("Minimum session duration", "ROUND")`, "Save", 1,
			"Saved.", "settings show --output json", `"min_session": ROUND\b`},
	} {
		for n := 1; n <= c.changes; n++ {
			for _, isCut := range []bool{false, true} {
				round++
				name := fmt.Sprint("name", round)
				expand := strings.NewReplacer("NAME", name, "ROUND", fmt.Sprint(round)).Replace
				b.part(fmt.Sprintf("%s, change %d, cut %t", c.name, n, isCut), func(t *testing.T) {
					if kind, isOld := strings.CutSuffix(c.page, "s/old-NAME"); isOld {
						s.doorward(t, kind, "create", "old-"+name)
					}
					b.startAt(expand(c.page), expand(c.prepare))
					if c.page == "settings" {
						b.fill("Unit", "1")
					}
					b.dropResponse(n, isCut)
					b.press(c.verb)
					if isCut {
						b.see("The change may have been saved.")
						if claim := falseClaims.FindString(b.run(`return top().innerText`).(string)); claim != "" {
							t.Errorf("the form claims %q", claim)
						}
						b.reconnect()
						b.press(c.verb)
					}
					b.see(c.done)
					if out := s.doorward(t, strings.Fields(expand(c.command))...); !regexp.MustCompile(expand(c.want)).MatchString(out) {
						t.Errorf("the store has %s", out)
					}
				})
			}
		}
	}

	b.part("another form does not blame another user", func(*testing.T) {
		b.startAt("users/dave", `await press("Set POSIX IDs"); await fill("POSIX user ID", "7"); await fill("POSIX group ID", "7")`)
		b.dropResponse(1, false)
		b.press("Save")
		b.see("The change may have been saved.")
		b.press("Save")
		b.see("This has changed since you opened it.")
		b.see("Your earlier attempt may have been saved.")
	})
	b.part("a setting that has changed meanwhile", func(t *testing.T) {
		b.startAt("settings", `await field("Maximum groups per user")`)
		s.doorward(t, "settings", "set", "groups_per_user=30")
		const save = `click((await field("Maximum groups per user")).form.querySelector("button"))`
		b.run(save)
		b.see("Maximum groups per user was changed to 30 after you opened this page.")
		s.has(t, `"groups_per_user": 30`, "settings", "show")
		b.run(save)
		b.see("Saved.")
		s.has(t, `"groups_per_user": 10`, "settings", "show")
	})
}

func TestARepeatedCreationGivesNoPolicyToANamesake(t *testing.T) {
	s := start(t)
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.startAt("groups", `await press("Create a group"); await fill("Name", "team"); await check("readwrite")`)
	b.dropResponse(2, false)
	b.press("Create")
	b.see("team was deleted again.")
	s.doorward(t, "group", "create", "team")
	b.press("Create")
	b.see("already exists")
	if out := s.doorward(t, "group", "show", "team"); strings.Contains(out, "readwrite") {
		t.Errorf("the store has %s", out)
	}
}

func TestNoKeyWithAnUnseenSecretStaysActive(t *testing.T) {
	s := start(t)
	s.doorward(t, "settings", "set", "manage_service_accounts=true")
	s.doorward(t, "user", "create", "app")
	old := s.as(t, s.doorward(t, "access-key", "create", "app", "--output", "json"))
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	named := func() string {
		b.see("The secret key was lost")
		b.see("was created on")
		return b.run(`return [...top().querySelectorAll("code")].map((id) => id.innerText).join()`).(string)
	}

	b.part("a rotation", func(t *testing.T) {
		b.startAt("users/app/keys", `await press("Rotate")`)
		b.dropResponse(1, false)
		b.press("Create a new key")
		unseen := named()
		b.press("Disable and rotate again")
		b.see("Delete the access key " + unseen)
		b.press("Delete and rotate")
		b.revealed(s).doorward(t, "whoami")
		b.press("I have saved it")
		old.doorward(t, "whoami")
		if keys := s.doorward(t, "access-key", "list", "app"); strings.Contains(keys, unseen) {
			t.Errorf("%s remains: %s", unseen, keys)
		}
	})
	b.part("a service account, while the network is down", func(t *testing.T) {
		b.startAt("users/app/keys", `await press("Create a service account")`)
		b.dropResponse(1, true)
		b.press("Create")
		b.see("A new key may exist, whose secret no one has seen.")
		b.reconnect()
		b.press("Create")
		unseen := named()
		b.press("Disable the key")
		b.see(unseen + " was created, and is now disabled.")
		if keys := s.doorward(t, "service-account", "list", "--user", "app", "--output", "json"); !strings.Contains(keys, unseen) || strings.Contains(keys, `"Active"`) {
			t.Errorf("the service accounts are %s", keys)
		}
	})
}
