package api

import (
	"encoding/json"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/subprocess"
	"github.com/doorward/doorward/internal/tier"
)

// TestAPageCostsWhatItShows reads short pages at the beginning and at the end of long lists. The memory
// that they take depends on neither their place nor how much there is.
func TestAPageCostsWhatItShows(t *testing.T) {
	tier.CI(t)
	if subprocess.Delegate(t) {
		return
	}
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	const many, most = 10_000, 150_000 // entries, and bytes for a page
	w.members("staff", many)
	user := iam.Ref{Account: account, Kind: iam.KindUser, Name: "u0"}
	w.repeat(many, func(i int) iam.Command {
		return iam.CreateSession{Session: iam.Session{
			Key: iam.AccessKeyID(fmt.Sprintf("ASIA%05d", i)), Secret: iam.Sealed("s"), Kind: iam.SessionSelf, Parent: user, ParentID: "AIDA00000000000000000", Issued: 1, Expires: iam.At(w.time) + 1e9,
		}}
	})
	w.repeat(many, func(i int) iam.Command {
		owner := iam.Ref{Account: account, Kind: iam.KindUser, Name: fmt.Sprint("u", i)}
		return iam.CreateAccessKey{Key: iam.AccessKey{ID: iam.AccessKeyID(fmt.Sprintf("AKIA%016d", i)), Owner: owner, Secret: iam.Sealed("s"), Status: iam.Active, Created: 1}}
	})
	for name, page := range map[string]func(items int, marker string) answer{
		"members of a group":  w.query("GetGroup", "GroupName", "staff"),
		"users":               w.query("ListUsers"),
		"holders of a policy": w.query("ListEntitiesForPolicy", "PolicyArn", string(readonly)),
		"policies":            w.query("ListPolicies"),
		"sessions":            w.listed("/v1/sessions?"),
		"sessions of a user":  w.listed("/v1/sessions?user=u0&"),
		"access keys":         w.listed("/v1/access-keys?"),
		"users in full":       w.listed("/v1/users?"),
		"policies in full":    w.listed("/v1/policies?"),
	} {
		t.Run(name, func(t *testing.T) {
			last, shown := "", 0
			for marker := "-"; marker != ""; shown++ {
				got := page(1000, last)
				if got.status != 200 {
					t.Fatalf("page %d: %d %s", shown, got.status, got.body)
				}
				if marker = markerOf(got); marker != "" {
					last = marker
				}
			}
			if !strings.HasPrefix(name, "policies") && shown != (many+999)/1000 && shown != many/1000+1 {
				t.Errorf("got %d pages", shown)
			}
			for _, marker := range []string{"", last} {
				if bytes := allocated(most, func() { page(5, marker) }); bytes > most {
					t.Errorf("a page behind %q takes %d bytes", marker, bytes)
				}
			}
		})
	}
}

// TestEachAccountListsItsOwn has two accounts with equal names page through what belongs to them, two at a time.
func TestEachAccountListsItsOwn(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	operator, other := w.root, w.tenant("ann", allow("*", "*"))
	for _, name := range []string{"ann", "Zoe", "mia", "bob"} {
		user := w.user(name, allow("*", "*"))
		w.mustJSON(user, "POST", "/v1/service-accounts", `{}`)
		w.must(user, "AssumeRole", "RoleSessionName", "work")
	}
	w.mustJSON(other, "POST", "/v1/service-accounts", `{}`)
	w.must(other, "AssumeRole", "RoleSessionName", "work")
	for _, list := range []struct {
		path, name string
		want       map[credentials]int // the root user and the keys of service accounts count too
	}{
		{"access-keys?", "access_keys", map[credentials]int{operator: 1 + 2*4, other: 1 + 2}},
		{"sessions?", "sessions", map[credentials]int{operator: 4, other: 1}},
		{"service-accounts?all=true&", "service_accounts", map[credentials]int{operator: 4, other: 1}},
		{"access?resource=photos&", "principals", map[credentials]int{operator: 1 + 2*4, other: 2}},
	} {
		for who, want := range list.want {
			seen, listed := map[string]bool{}, 0
			for marker, more := "", true; more; {
				page := w.mustJSON(who, "GET", "/v1/"+list.path+"MaxItems=2"+marker, "")
				for _, x := range page[list.name].([]any) {
					seen[fmt.Sprint(x)] = true
					listed++
				}
				marker, more = page["marker"].(string)
				marker = "&Marker=" + marker
			}
			if listed != want || len(seen) != want {
				t.Errorf("%s lists %d records of which %d differ; the account has %d", list.path, listed, len(seen), want)
			}
		}
	}
	w.want(w.json(operator, "GET", "/v1/access-keys?Marker=QUtJQQ", ""), 400, "ValidationError")
}

// allocated is the fewest bytes that a call was seen to take. The whole process is counted, in which other work may
// go on for a while, so the call is repeated until it has taken no more than enough.
func allocated(enough uint64, do func()) uint64 {
	least := uint64(math.MaxUint64)
	for try := 0; try < 2000 && least > enough; try++ {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		do()
		runtime.ReadMemStats(&after)
		least = min(least, after.TotalAlloc-before.TotalAlloc)
	}
	return least
}

func (w *world) query(name string, pairs ...string) func(items int, marker string) answer {
	return func(items int, marker string) answer {
		all := append(slices.Clone(pairs), "MaxItems", fmt.Sprint(items))
		if marker != "" {
			all = append(all, "Marker", marker)
		}
		return w.call(w.root, name, all...)
	}
}

func (w *world) listed(path string) func(items int, marker string) answer {
	return func(items int, marker string) answer {
		if marker != "" {
			marker = "&Marker=" + marker
		}
		return w.json(w.root, "GET", path+"MaxItems="+fmt.Sprint(items)+marker, "")
	}
}

// markerOf returns the marker of a page in XML or JSON, empty if it is the last.
func markerOf(a answer) string {
	var page struct{ Marker string }
	if json.Unmarshal([]byte(a.body), &page) == nil {
		return page.Marker
	}
	return a.text("Marker")
}
