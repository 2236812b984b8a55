package api

import (
	"slices"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// deniedToAnn returns a request of the user ann that is denied now.
func (w *world) deniedToAnn(key credentials) nodeapi.Refusal {
	return refusalTo(home+"user/ann", "arn:aws:s3:::photos/a", func(r *iam.RefusedRequest) {
		r.AccessKey = iam.AccessKeyID(key.id)
		r.Time = iam.At(w.now())
	})
}

func TestOnlyTheUserSeesTheDenialsOfAllHerCredentials(t *testing.T) {
	t.Parallel()
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	ann := w.user("ann", allow("s3:*", "*"))
	app := w.newServiceAccount(ann)
	narrowed := sessionOf(w.must(ann, "AssumeRole", "Policy", allow("s3:ListBucket", "*")))
	overQuota := w.deniedToAnn(ann)
	overQuota.Code = "QuotaExceeded"
	follows.all.Requests = []nodeapi.Refusal{overQuota, w.deniedToAnn(app), w.deniedToAnn(narrowed)}
	const explained = ", explained"
	for _, row := range []struct {
		name, limit string
		viewer      credentials
		want        []string
	}{
		{"the user's policies do not explain a restricted session", "9", ann, []string{ann.id, app.id + explained, narrowed.id}},
		{"the limit applies", "1", ann, []string{ann.id}},
		{"a service account sees its own", "9", app, []string{app.id + explained}},
		{"a restricted session sees its own", "9", narrowed, []string{narrowed.id + explained}},
	} {
		var got []string
		for _, r := range decodeAnswer[v1.OwnRefused](t, w.json(row.viewer, "GET", "/v1/caller/refused-requests?limit="+row.limit, "")).Requests {
			entry := string(r.AccessKey)
			if r.Explain != nil {
				entry += explained
			}
			got = append(got, entry)
		}
		if !slices.Equal(got, row.want) {
			t.Errorf("%s: %q, want %q", row.name, got, row.want)
		}
	}
}

func TestAllowedNowNeedsThePermissionToSimulate(t *testing.T) {
	t.Parallel()
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	follows.all.Requests = []nodeapi.Refusal{w.deniedToAnn(w.user("ann", allow("s3:*", "*")))}
	for viewer, want := range map[credentials]bool{w.root: true, w.user("auditor", allow("doorward:ListRefusedRequests", "*")): false} {
		if r := decodeAnswer[v1.Refused](t, w.json(viewer, "GET", "/v1/refused-requests", "")).Requests[0]; r.AllowedNow != want {
			t.Errorf("%s reads %+v", viewer.id, r)
		}
	}
}

func TestAnSSOUserSeesOnlyTheDenialsOfServiceAccountsThatSheManages(t *testing.T) {
	t.Parallel()
	s, follows := newPeopleWorld(t), new(refusing)
	s.server.node.Sidecars = follows
	ann := s.signInAs(example, "1", "ann", "staff")
	app := s.program(ann)
	earlier, foreign := s.deniedToAnn(app), s.deniedToAnn(app) // of other keys with that ID
	earlier.Time = 1
	foreign.Account = "111122223333"
	follows.all.Requests = []nodeapi.Refusal{s.deniedToAnn(app), earlier, foreign}
	for name, row := range map[string]struct {
		viewer credentials
		want   int
	}{
		"the owner":                   {ann, 1},
		"her restricted session":      {s.signInAs(example, "1", "ann", "staff", "Policy", allow("s3:*", "*")), 0},
		"her other service account":   {s.program(ann), 0},
		"another user with that name": {s.signInAs(example, "2", "ann", "staff"), 0},
	} {
		got := decodeAnswer[v1.OwnRefused](t, s.json(row.viewer, "GET", "/v1/caller/refused-requests", "")).Requests
		if len(got) != row.want || len(got) > 0 && got[0].Explain != nil {
			t.Errorf("%s reads %+v", name, got)
		}
	}
	s.must(s.root, "PutRolePolicy", "RoleName", "staff", "PolicyName", "p", "PolicyDocument", deny("doorward:ListServiceAccounts", "*"))
	if got := s.mustJSON(ann, "GET", "/v1/caller/refused-requests", "")["refused"].([]any); len(got) > 0 {
		t.Errorf("despite a Deny on listing service accounts, the owner reads %v", got)
	}
}

func TestAnExpiredSSOSessionIsEvaluatedAsItsUser(t *testing.T) {
	t.Parallel()
	s, follows := newPeopleWorld(t), new(refusing)
	s.server.node.Sidecars = follows
	s.program(s.signInAs(example, "1", "ann", "staff"))
	user := s.owner()["name"].(string)
	for role, want := range map[string]string{"staff": user, "assumed-later": "assumed-later"} {
		r := s.deniedToAnn(credentials{id: "ASIAGONE"})
		r.Principal = iam.ARN("arn:aws:sts::000000000000:assumed-role/" + role + "/ann")
		r.Parent = iam.ARN(home + "role/" + role)
		r.User = user
		follows.all.Requests = []nodeapi.Refusal{r}
		q := decodeAnswer[v1.Refused](t, s.json(s.root, "GET", "/v1/refused-requests", "")).Requests[0].Explain
		if q == nil || q.User+q.Role != want {
			t.Errorf("a session of the role %s is explained by %+v", role, q)
		}
	}
}
