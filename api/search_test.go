package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// TestSearchFindsWhatListsShow searches with each permission alone: the answer has that list's records and no others,
// not even as empty lists, which would say that nothing has such a name.
func TestSearchFindsWhatListsShow(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	makeTargets(w)
	w.json(w.root, "PUT", "/v1/buckets/target-photos", `{"account":"000000000000"}`)
	w.must(w.root, "CreateAccessKey", "UserName", "target")
	names := []string{"users", "groups", "roles", "policies", "buckets", "accounts", "access_keys"}
	for n, in := range searchedLists {
		name := names[n]
		caller := holders[0].make(w, fmt.Sprint("searcher-", n), allow(in.permission, "*"))
		found := map[string]json.RawMessage{}
		a := w.json(caller, "GET", "/v1/search?search=target", "")
		if err := json.Unmarshal([]byte(a.body), &found); err != nil || a.status != 200 {
			t.Fatalf("%s: %d %s", in.permission, a.status, a.body)
		}
		if keys := slices.Sorted(maps.Keys(found)); !slices.Equal(keys, slices.Sorted(slices.Values([]string{"index", name}))) {
			t.Errorf("%s finds %q", in.permission, keys)
		}
		list := w.json(caller, "GET", "/v1/"+strings.ReplaceAll(name, "_", "-")+"?search=target&MaxItems=8", "")
		if !strings.Contains(list.body, string(found[name])) {
			t.Errorf("%s finds %s, the list has %s", in.permission, found[name], list.body)
		}
		if name != "accounts" && !strings.Contains(string(found[name]), "target") {
			t.Errorf("%s finds only %s", in.permission, found[name])
		}
	}
	if a := w.json(w.root, "GET", "/v1/search", ""); a.status != 400 || !strings.Contains(a.message, "search") {
		t.Errorf("without a text: %d %s", a.status, a.body)
	}
}

// TestASearchSaysWhereItStopped: a call reads a bounded part of each list. Its marker continues in the list itself, and
// goes only to callers who may read that list.
func TestASearchSaysWhereItStopped(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.members("staff", mostRead+5)
	w.repeat(mostRead+5, func(i int) iam.Command {
		return iam.PutBucket{Bucket: iam.Bucket{Name: fmt.Sprint("bucket-u", i), Account: account}}
	})
	for _, tt := range []struct {
		name   string
		caller credentials
		lists  []string
	}{
		{"the root user gets the markers of both long lists", w.root, []string{"buckets", "users"}},
		{"a permission for one list gives that list's marker", w.user("lister", allow("iam:ListUsers", "*")), []string{"users"}},
		{"a caller without permissions gets none", w.user("nobody"), nil},
		{"another account gets none", w.tenant("mia", allow("*", "*")), nil},
	} {
		a := w.json(tt.caller, "GET", "/v1/search?search=u9999", "")
		var found struct{ Markers map[string]string }
		if err := json.Unmarshal([]byte(a.body), &found); err != nil || a.status != 200 || strings.Contains(a.body, "u9999") {
			t.Fatalf("%s: %d %s", tt.name, a.status, a.body)
		}
		if lists := slices.Sorted(maps.Keys(found.Markers)); !slices.Equal(lists, tt.lists) {
			t.Errorf("%s: there are markers for %q", tt.name, lists)
		}
		for list, marker := range found.Markers {
			path := "/v1/" + list + "?search=u9999"
			if own := markerOf(w.json(tt.caller, "GET", path, "")); marker != own {
				t.Errorf("%s: the marker of %s is %q, the list has %q", tt.name, list, marker, own)
			}
			if rest := w.json(tt.caller, "GET", path+"&Marker="+marker, ""); !strings.Contains(rest.body, `u9999"`) {
				t.Errorf("%s: after the marker of %s: %s", tt.name, list, rest.body)
			}
		}
	}
}

// TestEachListOfASearchHasItsMarker asks for one record where each list has two.
func TestEachListOfASearchHasItsMarker(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, name := range []string{"twin-a", "twin-b"} {
		w.user(name)
		w.roleFor(name, arnOf+name, "")
		w.must(w.root, "CreateGroup", "GroupName", name)
		w.must(w.root, "CreatePolicy", "PolicyName", name, "PolicyDocument", allow("s3:*", "*"))
		w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: name, Account: account}})
		w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"`+name+`"}`)
	}
	markers, _ := w.mustJSON(w.root, "GET", "/v1/search?search=twin&MaxItems=1", "")["markers"].(map[string]any)
	if len(markers) != len(searchedLists) {
		t.Errorf("the markers are %v", markers)
	}
	for name, marker := range markers {
		rest := w.mustJSON(w.root, "GET", fmt.Sprintf("/v1/%s?search=twin&Marker=%s", strings.ReplaceAll(name, "_", "-"), marker), "")
		if records := rest[name].([]any); len(records) != 1 {
			t.Errorf("after the marker of %s: %v", name, records)
		}
	}
}
