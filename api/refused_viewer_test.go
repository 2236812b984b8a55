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
	issued := w.must(ann, "AssumeRole", "Policy", allow("s3:ListBucket", "*"))
	narrowed := credentials{issued.text("AccessKeyId"), issued.text("SecretAccessKey"), issued.text("SessionToken")}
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
