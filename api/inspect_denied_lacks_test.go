package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// recordWith replaces the denied requests by one with further lacks, and returns the body that names it.
func (w *deniedWorld) recordWith(action, key string, change func(*iam.RefusedRequest)) string {
	r := w.refusal(action, key)
	change(&r.RefusedRequest)
	w.sidecars.all.Requests = []nodeapi.Refusal{r}
	return w.nameAll()
}

func (w *deniedWorld) putPolicy(document string) {
	w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "draft", "PolicyDocument", document)
}

// isAllowed evaluates an action, a key and optionally a version, separated by spaces.
func (w *deniedWorld) isAllowed(request string) bool {
	words := strings.Fields(request)
	body, _ := json.Marshal(v1.Question{User: "ann", Action: words[0], Resource: "team/" + words[1], Context: map[string][]string{"s3:VersionId": words[2:]}})
	return decodeAnswer[v1.Explanation](w.t, w.json(w.root, "POST", "/v1/explain", string(body))).Effect == "ALLOW"
}

func TestADraftAllowsTheRecordedPermissionsThatTheRequesterCannotAbuse(t *testing.T) {
	t.Parallel()
	w := newDeniedWorld(t)
	for _, row := range []struct {
		name, action, version string
		further               iam.Lacks
		allowed, denied       []string
		offered, blocked      string // the parts outside the exact draft
	}{
		{
			name: "one version", action: "s3:DeleteObjectVersion", version: "v1", further: "s3:DeleteObjectVersion\td/b\tv2\n",
			allowed: []string{"s3:DeleteObjectVersion d/a v1", "s3:DeleteObjectVersion d/b v2"},
			denied:  []string{"s3:DeleteObjectVersion d/a v2", "s3:DeleteObjectVersion d/b v1", "s3:DeleteObjectVersion d/a null"},
		},
		{
			name: "a list with a locked object", action: "s3:DeleteObject", further: "s3:DeleteObject\td/b\t\ns3:DeleteObject\tlocked/c\t\n",
			allowed: []string{"s3:DeleteObject d/a", "s3:DeleteObject d/b"}, denied: []string{"s3:DeleteObject d/c"}, blocked: "s3:DeleteObject",
		},
		{
			name: "an upload with tags and a retention", action: "s3:PutObject", further: "s3:PutObjectTagging\td/a\t\ns3:PutObjectRetention\td/a\t\n",
			allowed: []string{"s3:PutObject d/a"}, denied: []string{"s3:PutObjectRetention d/a", "s3:PutObjectTagging d/a"}, // outside an upload
			offered: "s3:PutObjectRetention",
		},
	} {
		drafts := decodeAnswer[v1.Drafts](t, w.draft(w.recordWith(row.action, "d/a", func(r *iam.RefusedRequest) {
			r.Further = row.further
			if row.version != "" {
				r.Conditions = iam.Conditions("s3:VersionId\t" + row.version + "\n")
			}
		})))
		var offered, blocked string
		for _, part := range drafts.Parts {
			if part.Statement == nil {
				blocked += part.Action
			} else if !part.InExact {
				offered += part.Action
			}
		}
		if offered != row.offered || blocked != row.blocked || !drafts.Complete || len(drafts.Wider) != 2 {
			t.Fatalf("%s: %q is offered, and %q is blocked: %+v", row.name, offered, blocked, drafts)
		}
		if row.offered != "" && strings.Contains(fmt.Sprintf("%s", drafts.Wider), row.offered) {
			t.Errorf("%s: the wider drafts are %s", row.name, drafts.Wider)
		}
		w.putPolicy(string(drafts.Exact))
		for want, requests := range map[bool][]string{true: row.allowed, false: row.denied} {
			for _, request := range requests {
				if w.isAllowed(request) != want {
					t.Errorf("%s: %s allows %s: %t", row.name, drafts.Exact, request, !want)
				}
			}
		}
		if r := w.listDenied("").Requests[0]; r.AllowedNow != (offered+blocked == "") || !r.AllowedNow && r.Explain.Action != offered+blocked {
			t.Errorf("%s: allowed now: %t, with the explanation of %+v", row.name, r.AllowedNow, r.Explain)
		}
	}
}

func TestAnIncompleteRecordIsNeverAllowedNow(t *testing.T) {
	t.Parallel()
	w := newDeniedWorld(t)
	w.putPolicy(allow("s3:*", "*"))
	for name, change := range map[string]func(*iam.RefusedRequest){
		"omitted objects":  func(r *iam.RefusedRequest) { r.Omitted = 3 },
		"an older sidecar": func(r *iam.RefusedRequest) { r.IsCounted = false },
	} {
		drafts := decodeAnswer[v1.Drafts](t, w.draft(w.recordWith("s3:DeleteObject", "a", change)))
		if r := w.listDenied("").Requests[0]; r.AllowedNow || !r.Incomplete || len(r.Undetermined) == 0 || drafts.Complete {
			t.Errorf("%s: complete: %t, %+v", name, drafts.Complete, r)
		}
	}
}
