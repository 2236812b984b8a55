package api

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// deniedWorld has the user ann, who lacks every permission that the tests draft.
type deniedWorld struct {
	*world
	sidecars *refusing
	ann      credentials
}

func newDeniedWorld(t *testing.T) *deniedWorld {
	sidecars := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: sidecars})
	return &deniedWorld{w, sidecars, w.user("ann", deny("s3:*", "arn:aws:s3:::team/locked/*"))}
}

// refusal is a request of ann to the bucket team. The target of a listing is a prefix, a space and a delimiter.
func (w *deniedWorld) refusal(action, target string) nodeapi.Refusal {
	return refusalTo(home+"user/ann", "arn:aws:s3:::team/"+target, func(r *iam.RefusedRequest) {
		r.AccessKey, r.Action = iam.AccessKeyID(w.ann.id), action
		if action == "s3:ListBucket" {
			prefix, delimiter, _ := strings.Cut(target, " ")
			r.Resource = "arn:aws:s3:::team"
			r.Conditions = iam.Conditions(strings.ReplaceAll("s3:prefix\t"+prefix+"\ns3:delimiter\t"+delimiter+"\n", "\t\n", "\n"))
		}
	})
}

// record replaces the denied requests, and returns the body that names them.
func (w *deniedWorld) record(action string, targets ...string) string {
	w.sidecars.all.Requests = nil
	for _, target := range targets {
		w.sidecars.all.Requests = append(w.sidecars.all.Requests, w.refusal(action, target))
	}
	return w.nameAll()
}

func (w *deniedWorld) nameAll() string {
	var in v1.DeniedIDs
	for _, r := range w.listDenied("").Requests {
		in.IDs = append(in.IDs, r.ID)
	}
	body, _ := json.Marshal(in)
	return string(body)
}

func (w *deniedWorld) listDenied(query string) v1.Refused {
	return decodeAnswer[v1.Refused](w.t, w.json(w.root, "GET", "/v1/refused-requests?"+query, ""))
}

func (w *deniedWorld) draft(body string) answer {
	return w.json(w.root, "POST", "/v1/refused-requests/drafts", body)
}

// listAllowed stores a policy for ann, and returns the targets that are then allowed.
func (w *deniedWorld) listAllowed(document json.RawMessage, action string, targets []string) (allowed []string) {
	w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "draft", "PolicyDocument", string(document))
	for _, target := range targets {
		r := w.refusal(action, target)
		body, _ := json.Marshal(v1.Question{User: "ann", Action: action, Resource: r.Resource, Context: r.Conditions.Map()})
		if decodeAnswer[v1.Explanation](w.t, w.json(w.root, "POST", "/v1/explain", string(body))).Effect == "ALLOW" {
			allowed = append(allowed, target)
		}
	}
	w.must(w.root, "DeleteUserPolicy", "UserName", "ann", "PolicyName", "draft")
	return allowed
}

func numbered(format string, count int) (names []string) {
	for n := range count {
		names = append(names, fmt.Sprintf(format, n))
	}
	return names
}

func TestDraftsAllowTheDeniedRequestsAndNoNeighbor(t *testing.T) {
	t.Parallel()
	w := newDeniedWorld(t)
	for _, row := range []struct {
		name, action      string
		denied, neighbors []string
		folders           string
	}{
		{"files and folder markers", "s3:DeleteObject", []string{"old/scans/", "old/", "old/a", "old/b"}, []string{"old/c", "old/scans/a"}, `["old/" ""]`},
		{"eleven files", "s3:DeleteObject", numbered("hr/tmp%d", 11), []string{"hr/pay.txt", "hr/tmp11"}, `["hr/" ""]`},
		{"wildcards and other alphabets", "s3:PutObject", []string{"写真/$/a*.txt"}, []string{"写真/$/ab.txt"}, `["写真/$/" "写真/" ""]`},
		{"an action without a grant", "s3:PutObjectTagging", []string{"a/x", "ab/x"}, []string{"a/y"}, `[""]`},
		{"a prefix without a slash", "s3:ListBucket", []string{"sales /"}, []string{"sales-old/ /", "sales/ /", "sales "}, `[""]`},
		{"the top of a bucket", "s3:ListBucket", []string{" /"}, []string{" ", "hr/ /"}, `[""]`},
		{"a recursive listing", "s3:ListBucket", []string{"hr/ "}, []string{" ", "it/ "}, `["hr/" ""]`},
	} {
		drafts := decodeAnswer[v1.Drafts](t, w.draft(w.record(row.action, row.denied...)))
		if got := w.listAllowed(drafts.Exact, row.action, slices.Concat(row.denied, row.neighbors)); !slices.Equal(got, row.denied) {
			t.Errorf("%s: %s allows %q", row.name, drafts.Exact, got)
		}
		var folders []string
		for _, wider := range drafts.Wider {
			folders = append(folders, wider.Prefix)
			got := w.listAllowed(wider.Policy, row.action, append(slices.Clone(row.denied), "outside/ /"))
			if len(got) < len(row.denied) || slices.Contains(got, "outside/ /") != (wider.Prefix == "") {
				t.Errorf("%s: %s allows %q", row.name, wider.Policy, got)
			}
		}
		if got := fmt.Sprintf("%q", folders); got != row.folders {
			t.Errorf("%s: the folders are %s, want %s", row.name, got, row.folders)
		}
	}
}

func TestADraftThatCannotBeStoredIsNotOffered(t *testing.T) {
	t.Parallel()
	w := newDeniedWorld(t)
	drafts := decodeAnswer[v1.Drafts](t, w.draft(w.record("s3:PutObject", numbered("scan-number-%d.pdf", 60)...)))
	if drafts.Exact != nil || len(drafts.Wider) != 1 {
		t.Errorf("the drafts are %s and %d wider ones", drafts.Exact, len(drafts.Wider))
	}
}

func TestNoDraftAllowsOnlySomeRequests(t *testing.T) {
	t.Parallel()
	w := newDeniedWorld(t)
	w.want(w.draft(w.record("s3:GetObject", "a", "locked/a")), 400, "InvalidInput")
	evicted := w.record("s3:GetObject", "a", "b")
	w.record("s3:GetObject", "a")
	w.want(w.draft(evicted), 404, "NoSuchEntity")
	w.sidecars.all.Requests = append(w.sidecars.all.Requests, w.refusal("s3:PutObject", "a"))
	w.want(w.draft(w.nameAll()), 400, "InvalidInput")
	w.want(w.draft(`{"ids":[]}`), 400, "ValidationError")
	w.want(w.json(w.tenant("tenant", allow("*", "*")), "POST", "/v1/refused-requests/drafts", w.record("s3:GetObject", "a")), 404, "NoSuchEntity")
}

func TestNoDraftIsOfferedForANamesake(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*iam.RefusedRequest){
		"the key has followed its user": func(*iam.RefusedRequest) {},
		"the key is gone":               func(r *iam.RefusedRequest) { r.AccessKey, r.Time = "AKIAGONE", 1 },
	} {
		w := newDeniedWorld(t)
		w.record("s3:GetObject", "a")
		change(&w.sidecars.all.Requests[0].RefusedRequest)
		w.must(w.root, "UpdateUser", "UserName", "ann", "NewUserName", "anne")
		w.must(w.root, "CreateUser", "UserName", "ann")
		if r := w.listDenied("").Requests[0]; r.Allow != nil {
			t.Errorf("%s: the draft is %s", name, r.Allow)
		}
		w.wantText(w.draft(w.nameAll()), "another user")
	}
}

func TestDeniedRequestsAreSearchedAndPagedAtTheStore(t *testing.T) {
	t.Parallel()
	w := newDeniedWorld(t)
	keys := append(numbered("flood/%d", 7), "flood/0", "Größe/q1.pdf")
	w.record("s3:PutObject", keys...)
	if found := w.listDenied("limit=2&search=" + url.QueryEscape("größe/Q1")).Requests; len(found) != 1 {
		t.Errorf("the search finds %+v", found)
	}
	var got []string
	for query := "limit=2"; ; {
		page := w.listDenied(query)
		for _, r := range page.Requests {
			got = append(got, strings.TrimPrefix(r.Resource, "arn:aws:s3:::team/"))
		}
		if page.Marker == "" || len(got) > len(keys) {
			break
		}
		query = "limit=2&Marker=" + page.Marker
	}
	if !slices.Equal(got, keys) {
		t.Errorf("the pages have %q", got)
	}
	w.want(w.json(w.root, "GET", "/v1/refused-requests?Marker=x", ""), 400, "ValidationError")
}

func TestGrantsAreDescribedByTheirDocuments(t *testing.T) {
	t.Parallel()
	w := newDeniedWorld(t)
	w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"ann","bucket":"team","prefix":"Größe A/","access":["read"],"expires":"2999-01-01T00:00:00Z"}`)
	w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "grant-read@bills-used", "PolicyDocument", allow("s3:GetObject", "arn:aws:s3:::bills/*"))
	const want = `{"access":"read","bucket":"team","prefix":"Größe A/"}`
	for _, a := range []answer{
		w.json(w.root, "GET", "/v1/access-review", ""),
		w.json(w.root, "POST", "/v1/explain", `{"user":"ann","action":"s3:GetObject","resource":"team/other"}`),
		w.json(w.ann, "POST", "/v1/caller/explain", `{"action":"s3:GetObject","resource":"team/other"}`),
	} {
		if text := compactJSON(a.body); !strings.Contains(text, compactJSON(want)) || strings.Contains(text, `"bucket":"bills`) {
			t.Errorf("got %s", text)
		}
	}
	for resource, isPartial := range map[string]bool{"s3://team": true, "s3://team/Größe A/": false} {
		found := decodeAnswer[v1.Access](t, w.json(w.root, "GET", "/v1/access?kind=user&resource="+url.QueryEscape(resource), "")).Principals
		if read := found[0].Access["read"]; read.Reach != "conditional" || read.Partial != isPartial {
			t.Errorf("a temporary grant in %s: %+v", resource, read)
		}
	}
}
