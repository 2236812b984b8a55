package console

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// readLog opens an address, and returns the wording of each entry of its log.
func (b *browser) readLog(address string) (entries []string) {
	b.Helper()
	found := b.run(`await visit("#/nowhere"); await visit(%s);
		for (let more; (more = [...document.querySelectorAll(".log button")].find((one) => one.innerText === "Show more"));) {
			await press("Show more");
			await quiet();
		}
		return [...document.querySelectorAll(".log summary")].map((summary) => summary.firstChild.data)`, address)
	for _, entry := range found.([]any) {
		entries = append(entries, entry.(string))
	}
	return entries
}

// wantLog checks that a log has each wanted entry once, and no entry that contains an unwanted text.
func (b *browser) wantLog(address string, wanted []string, unwanted ...string) {
	b.Helper()
	entries := b.readLog(address)
	for _, want := range wanted {
		if first := slices.Index(entries, want); first < 0 || slices.Contains(entries[first+1:], want) {
			b.Errorf("%s does not have %q once: %q", address, want, entries)
		}
	}
	for _, text := range unwanted {
		if strings.Contains(strings.Join(entries, "\n"), text) {
			b.Errorf("%s has %q: %q", address, text, entries)
		}
	}
}

func (s store) asUser(name string) store {
	s.AccessKeyID, s.SecretAccessKey = name, password
	return s
}

func TestAChangeHasOneWordingEverywhere(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "user", "create", "nora", "--secret-key-file", s.file(t, password), "--policy", "administrator", "--policy", "readwrite")
	nora := s.asUser("nora")
	nora.object(t, "PUT", "photos", "", "")
	wordings := []string{"created bucket photos"}
	for _, row := range [][2]string{
		{"group create staff", "created group staff"},
		{"user create ida", "created user ida"},
		{"group add staff ida", "added user ida to group staff"},
		{"user attach ida readonly", "attached policy readonly to user ida"},
		{"user grant ida --bucket photos --prefix 2026 --access write", "allowed ida to upload to photos/2026/"},
		{"user disable ida", "disabled user ida"},
		{"settings set keys_per_user=3", "changed the setting “Maximum access keys per user”"},
		{"account create physics", "created account physics"},
		{"account update physics --storage 2TB", "set the storage quota of account physics to 2.00 TB"},
		{"user update ida --posix-uid 1001 --posix-gid 100", "changed the POSIX IDs of user ida"},
	} {
		nora.doorward(t, strings.Fields(row[0])...)
		wordings = append(wordings, row[1])
	}
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	for _, onHome := range wordings[len(wordings)-6:] {
		b.see("nora " + onHome)
	}
	b.photographAll("home")
	for _, address := range []string{"#/changes", "#/changes?show=all", "#/changes?search=nora", "#/users/nora/changes?show=by"} {
		b.wantLog(address, wordings)
	}
	b.wantLog("#/buckets/photos/changes", wordings[:1], "ida")
	b.wantLog("#/groups/staff/changes", []string{"created group staff", "added user ida to group staff"}, "photos")
	b.wantLog("#/users/ida/changes", wordings[2:7], "physics")

	// A call that is older than the history is worded by its parameters alone.
	b.run(`const send = window.fetch;
		window.fetch = (url, ...rest) => (url.startsWith("/v1/history") ? Response.json({ changes: [] }) : send(url, ...rest))`)
	b.wantLog("#/changes", wordings)
}

func TestEachCallerSeesItsOwnPartOfTheLogs(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "activity", "enable")
	s.object(t, "PUT", "data", "", "")
	physics := s.tenant(t, "physics")
	physics.doorward(t, "user", "create", "ada", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	physics.doorward(t, "group", "create", "lab")
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "settings", "set", "keys_per_user=3")
	s.doorward(t, "user", "create", "inspector", "--secret-key-file", s.file(t, password), "--policy", "auditor")
	s.doorward(t, "user", "create", "plain", "--secret-key-file", s.file(t, password), "--policy", "self-service")
	for _, permission := range []string{"ReadAudit", "ReadAccountAudit", "SearchAccessLog"} {
		s.addUser(t, permission, `{"Effect":"Allow","Action":"doorward:`+permission+`","Resource":"*"}`)
	}
	program := s.as(t, s.asUser("plain").doorward(t, "service-account", "create", "-o", "json"))
	s.asUser("plain").doorward(t, "service-account", "delete", program.AccessKeyID)
	if out, err := s.asUser("plain").try("group", "create", "intruders"); err == nil {
		t.Fatal(out)
	}
	s.doorward(t, "group", "show", "staff")
	waitForLog(t, s, s)

	const own, tenants, setting = "created group staff", "created group lab", "changed the setting “Maximum access keys per user”"
	const denied, upload = "tried to create group intruders", "data/ransom.txt"
	ofPlain := fmt.Sprintf("deleted service account %s of user plain", program.AccessKeyID)
	b := open(t, s.Endpoint)
	for _, row := range []struct {
		caller        store
		logs          string
		shown, hidden []string
	}{
		{s, "#/s3-requests #/changes", []string{own, tenants, setting, ofPlain, denied, upload}, nil},
		{s.asUser("inspector"), "#/changes", []string{own, tenants, setting, ofPlain, denied}, []string{upload, "Undo"}},
		{s.asUser("ada"), "#/s3-requests #/changes", []string{tenants}, []string{own, setting, ofPlain, denied, upload}},
		{s.asUser("ReadAudit"), "#/changes", []string{own, tenants, setting, denied}, []string{upload, "Undo"}},
		{s.asUser("ReadAccountAudit"), "#/changes", []string{own, ofPlain, denied}, []string{tenants, upload, "Undo"}},
		{s.asUser("SearchAccessLog"), "#/s3-requests", []string{upload}, []string{own, tenants, setting, ofPlain, denied}},
		{s.asUser("plain"), "", []string{ofPlain}, []string{own, tenants, setting, denied, upload}},
	} {
		b.signIn(row.caller.AccessKeyID, row.caller.SecretAccessKey)
		b.run(`await patiently("menu", () => document.querySelector("#menu nav")); await quiet()`)
		logs := b.run(`await visit("#/changes");
			return ["#/s3-requests", "#/changes"].filter((to) => document.querySelector("nav a[href='" + to + "']")).join(" ")`)
		if logs != row.logs {
			t.Errorf("%s is offered %q, want %q", row.caller.AccessKeyID, logs, row.logs)
		}
		var seen string
		for _, address := range []string{"#/changes", "#/changes?show=refusals", "#/s3-requests"} {
			b.readLog(address)
			seen += b.run(`return [...document.querySelectorAll(".log tbody, .problem, .denied")].map((part) => part.innerText).join()`).(string)
		}
		for _, text := range slices.Concat(row.shown, row.hidden, []string{"not allowed"}) {
			if want := slices.Contains(row.shown, text); strings.Contains(seen, text) != want {
				t.Errorf("%s sees %q: %v, want %v:\n%s", row.caller.AccessKeyID, text, !want, want, seen)
			}
		}
		b.press("Sign out")
	}
	denials := s.doorward(t, "audit", "tail", "--show", "refused", "--lines", "1000", "-o", "json")
	if strings.Count(denials, `"AccessDenied"`) != 1 { // that of the group intruders
		t.Errorf("the logs caused a denial: %s", denials)
	}

	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.part("filters", func(t *testing.T) {
		b.wantLog("#/changes", []string{own}, denied, "listed", "started a session", "signed out")
		b.press(own)
		b.see("CreateGroup")
		b.review("changes")
		b.wantLog("#/changes?show=refusals", []string{denied}, own, "listed")
		b.wantLog("#/changes?show=unchanged&search=staff", []string{"listed group policies of group staff"}, own)
		b.wantLog("#/changes?show=unchanged&search=intruders", nil, denied)
	})
}

func TestChangesInQuickSuccessionAreListedOnceAndInOrder(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	const count = 130
	b.run(`const { query } = await import("/console/api.js");
		for (let i = 0; i < %s; i++) {
			await query("CreateGroup", { GroupName: "crew" + i });
			await query("GetGroup", { GroupName: "crew" + i });
		}`, count)
	var created, all []string
	for i := count - 1; i >= 0; i-- {
		created = append(created, fmt.Sprint("created group crew", i))
		all = append(all, fmt.Sprint("read group crew", i), created[len(created)-1])
	}
	for address, want := range map[string][]string{"#/changes": created, "#/changes?search=crew": created, "#/changes?show=all": all} {
		got := slices.DeleteFunc(b.readLog(address), func(entry string) bool { return !strings.Contains(entry, "crew") })
		if !slices.Equal(got, want) {
			t.Errorf("%s has %d entries, want %d: %q", address, len(got), len(want), got)
		}
	}
}
