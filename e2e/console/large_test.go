package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestALargeStoreIsSearched finds what is behind the first page of long lists, in the lists and in dialogs, without reading them.
func TestALargeStoreIsSearched(t *testing.T) {
	tier.Long(t, tier.Console)
	const users = 2500
	s := start(t)
	list := "name,groups\n"
	for i := range users {
		list += fmt.Sprintf("user-%04d,team-%02d\n", i, i%90)
	}
	s.doorward(t, "import", "csv", s.file(t, list), "--yes")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("2,500 users have no policy yet")
	b.visit("#/users")
	b.see("user-0000")
	b.run(`performance.clearResourceTimings(); await fill("Search by name", "ER-249")`)
	b.see("user-2499")
	if asked := b.run(`return performance.getEntriesByType("resource").filter(({ name }) => name.includes("/v1/users")).length`); asked != 1.0 {
		t.Errorf("a search takes %v requests", asked)
	}

	// A reload, and the way back from a user, lead to the same part of the list.
	b.reload()
	b.press("user-2499")
	b.see("user-2499 cannot access any bucket.")
	b.run(`history.back(); await see("user-2498")`)
	if shown := b.run(`await quiet(); return document.querySelectorAll("tbody tr").length`); shown != 10.0 {
		t.Errorf("back in the list, %v users are shown", shown)
	}
	b.fill("Search by name", "<b>er")
	b.see("No matches.")
	b.fill("Search by name", "user-24")
	if lines := strings.Count(b.exported(), "\r\n"); lines != 101 {
		t.Errorf("right after a search for 100 users, the file has %d lines", lines)
	}
	b.fill("Search by name", "")
	b.see("user-0000")

	// All are selected and exported, though few are shown.
	b.check("Select all")
	b.see("2,500 selected")
	if shown := b.run(`return document.querySelectorAll("tbody tr").length`); shown != 50.0 {
		t.Errorf("%v rows are shown", shown)
	}
	if lines := strings.Count(b.exported(), "\r\n"); lines != users+1 {
		t.Errorf("the file has %d lines", lines)
	}

	// The search for everything shows a few of each kind, and leads to the others.
	b.run(`await visit("#/")`)
	b.key("/", 191, "")
	b.run(`await patiently("search", () => document.activeElement.id === "everything")`)
	b.ask("Input.insertText", map[string]any{"text": "user-24"})
	b.press("More users")
	b.see("user-2408")

	// What is chosen in a dialog stays chosen while more is searched for.
	b.run(`await visit("#/users")`)
	b.press("user-0000")
	b.press("Add to groups")
	b.press("Add")
	b.see("Groups: choose at least one.")
	b.check("team-07")
	b.fill("Search groups", "M-8")
	b.check("team-88")
	b.press("Add")
	b.see("Added.")
	s.has(t, `"team-07"`, "user", "show", "user-0000")
	s.has(t, `"team-88"`, "user", "show", "user-0000")
}

// TestTwoListsOfAPageAreSearched each by its own text, which the address keeps.
func TestTwoListsOfAPageAreSearched(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "user", "create", "alice", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	alice := s
	alice.AccessKeyID, alice.SecretAccessKey = "alice", password
	for _, name := range []string{"nightly-backup", "monitoring", "pipeline"} {
		alice.doorward(t, "service-account", "create", "--description", name)
		alice.doorward(t, "sts", "assume-role", "--session-name", "for-"+name)
	}
	b := open(t, s.Endpoint)
	b.signIn("alice", password)
	b.see("Needs attention")
	b.visit("#/account")
	b.press("Open with your secret key")
	b.fill("Secret key", password)
	b.press("Open")
	b.see("monitoring")
	b.fill("Search service accounts", "BACK")
	b.fill("Search sessions", "PIPE")
	shown := func(want string) {
		t.Helper()
		if got := b.run(`await quiet(); return [...document.querySelectorAll("td:nth-child(2)")].map((cell) => cell.innerText).filter((text) => /backup|monitoring|pipeline/.test(text)).join(" ")`); got != want {
			t.Errorf("the lists show %v, want %s", got, want)
		}
	}
	b.run(`await patiently("what was searched for", () => !document.body.innerText.includes("for-monitoring"))`)
	shown("nightly-backup unrestricted for-pipeline")
	b.reload()
	b.press("Open with your secret key")
	b.fill("Secret key", password)
	b.press("Open")
	b.see("nightly-backup")
	shown("nightly-backup unrestricted for-pipeline")

	b.run(`await visit("#/users/alice/sessions?session=monitor")`)
	shown("for-monitoring")
	b.run(`await visit("#/users/alice/keys")`)
	b.see("Search service accounts")
	b.fill("Search service accounts", "nothing")
	b.see("No matches.")
}

// intercept has the page wait for the later pages of a list until release, and fail on them after release(true).
func (b *browser) intercept(path string) {
	b.Helper()
	b.run(`const real = window.real ||= fetch, wait = new Promise((go) => { window.release = go; });
		window.held = 0;
		window.fetch = async (path, request) => {
			if (path.startsWith(%s + "?") && path.includes("Marker=") && ++window.held && await wait) throw new Error("no answer");
			return real(path, request);
		}`, path)
}

// TestTheSearchReadsLongListsToTheirEnd looks for a user behind the 10,000 records that one call reads.
func TestTheSearchReadsLongListsToTheirEnd(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	var list strings.Builder
	list.WriteString("name\n")
	for i := range 10_010 {
		fmt.Fprintf(&list, "user-%05d\n", i)
	}
	s.doorward(t, "import", "csv", s.file(t, list.String()), "--yes")
	s.doorward(t, strings.Fields("bucket assign photos-1 photos-2 photos-3 photos-4 photos-5 photos-6 photos-7 photos-8 photos-9 000000000000")...)
	b := open(t, s.Endpoint+"/console/#/groups")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("No groups yet")
	b.key("/", 191, "")
	search := func(text string) string {
		t.Helper()
		b.fill("Search everything", text)
		return b.run(`await patiently("end of the search", () => !top().innerText.includes("Searching…")); return top().innerText`).(string)
	}
	for text, want := range map[string]string{"R-10009": "user-10009", "0000": "More users", "photos": "More buckets", "nobody": "No results."} {
		if shown := search(text); !strings.Contains(shown, want) {
			t.Fatalf("the search for %s shows %q", text, shown)
		}
	}

	b.intercept("/v1/users")
	b.run(`window.release(true)`)
	if shown := search("user-10009"); !strings.Contains(shown, "The search is incomplete.") || strings.Contains(shown, "No results.") {
		t.Errorf("a search that fails midway shows %q", shown)
	}
}
