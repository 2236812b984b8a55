package api

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/audit"
)

// TestTheLogIsSearchedFromItsEnd pages back through each search, and compares with a look at every record.
func TestTheLogIsSearchedFromItsEnd(t *testing.T) {
	t.Parallel()
	w, dir := audited(t)
	mia := w.tenant("mia", allow("*", "*"))
	bob := w.user("bob", allow("iam:GetUser", "*"))
	for n := range 12 {
		name := fmt.Sprint("user", n)
		w.must(w.root, "CreateUser", "UserName", name)
		w.must(bob, "GetUser", "UserName", name)
		w.call(bob, "DeleteUser", "UserName", name)
		w.must(mia, "CreateUser", "UserName", name)
	}
	all := w.recorded(dir)
	for query, want := range map[string]func(*audit.Record) bool{
		"show=changes": func(r *audit.Record) bool { return r.Index > 0 },
		"show=refused": func(r *audit.Record) bool { return r.Outcome != "ok" },
		"caller=bob":   func(r *audit.Record) bool { return strings.HasSuffix(string(r.Caller), ":user/bob") },
		"user=bob&show=refused": func(r *audit.Record) bool {
			return strings.HasSuffix(string(r.Caller), ":user/bob") && r.Outcome != "ok"
		},
		"user=user3":   func(r *audit.Record) bool { return r.Parameters["UserName"] == "user3" },
		"search=USER1": func(r *audit.Record) bool { return strings.HasPrefix(r.Parameters["UserName"], "user1") },
		"search=getuser&caller=root": func(r *audit.Record) bool { // who calls it is not the root user, who only allows it
			return strings.HasSuffix(string(r.Caller), ":root") && strings.Contains(r.Parameters["PolicyDocument"], "GetUser")
		},
	} {
		var found, wanted []uint64
		for n := range all {
			if want(&all[n]) {
				wanted = append(wanted, all[n].Sequence)
			}
		}
		for before, pages := uint64(len(all)+1), 0; before > 0; pages++ {
			if pages > len(all) {
				t.Fatalf("%s: the search has no end", query)
			}
			part := w.searched(fmt.Sprintf("%s&limit=5&before=%d", query, before))
			found, before = append(part.sequences(t), found...), part.Next
		}
		if !slices.Equal(found, wanted) {
			t.Errorf("%s: found %v, want %v", query, found, wanted)
		}
		on := w.searched(query + "&limit=1000&after=0")
		if got := on.sequences(t); len(got) < len(wanted) || !slices.Equal(got[:len(wanted)], wanted) || on.Next < uint64(len(all)) {
			t.Errorf("%s: found %v from the beginning on, up to %d, want %v", query, got, on.Next, wanted)
		}
	}
	reads := map[string]int{}
	for _, r := range w.recorded(dir) {
		if r.Action == "GET /v1/audit" {
			reads[r.Parameters["show"]+r.Parameters["caller"]+r.Parameters["user"]+r.Parameters["search"]]++
		}
	}
	for query, times := range reads {
		if times > 2 { // back from the end, and from the beginning on
			t.Errorf("the search %q is in %d records", query, times)
		}
	}
	if len(reads) != 7 {
		t.Errorf("recorded searches: %v", reads)
	}
	w.want(w.json(w.root, "GET", "/v1/audit?after=1&before=3", ""), 400, "InvalidInput")
	w.want(w.json(w.root, "GET", "/v1/audit?show=secrets", ""), 400, "ValidationError")
	w.want(w.json(bob, "GET", "/v1/audit?search=bob", ""), 403, "AccessDenied")
}

// foundRecords is an answer of GET /v1/audit.
type foundRecords struct {
	Entries []audit.Entry
	Next    uint64
}

func (f *foundRecords) sequences(t *testing.T) (all []uint64) {
	t.Helper()
	for _, e := range f.Entries {
		var r audit.Record
		if err := json.Unmarshal(e.Record, &r); err != nil {
			t.Fatal(err)
		}
		all = append(all, r.Sequence)
	}
	return all
}

func (w *world) searched(query string) (found foundRecords) {
	w.t.Helper()
	if _, err := url.ParseQuery(query); err != nil {
		w.t.Fatal(err)
	}
	text, err := json.Marshal(w.mustJSON(w.root, "GET", "/v1/audit?"+query, ""))
	if err == nil {
		err = json.Unmarshal(text, &found)
	}
	if err != nil {
		w.t.Fatal(err)
	}
	return found
}
