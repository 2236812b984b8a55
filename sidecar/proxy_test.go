package sidecar

import (
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

func TestABucketMustHaveTheExpectedOwner(t *testing.T) {
	t.Parallel()
	const first, other = string(iam.FirstAccount), "111111111111"
	w := newWorld(t)
	w.key(w.user("alice", document(`{"Effect":"Allow","Action":"s3:*","Resource":"*"}`)).Ref(), "AKIAALICE")
	w.key(w.user("bob").Ref(), "AKIABOB")
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "theirs", Account: iam.AccountID(other),
		Policy: document(`{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::theirs/*"}`)}})
	w.caughtUp(w.auth)
	copied := []string{"X-Amz-Copy-Source", "theirs/a", s3.ExpectedOwner, first, s3.ExpectedSourceOwner}
	for _, row := range []struct {
		name, key, method, target string
		headers                   []string
		status                    int
		message                   string
	}{
		{"the owner", "AKIAALICE", "PUT", "/theirs/a", []string{s3.ExpectedOwner, other}, 200, ""},
		{"another account", "AKIAALICE", "PUT", "/theirs/a", []string{s3.ExpectedOwner, first}, 403, "does not belong"},
		{"a bucket without a record", "AKIAALICE", "GET", "/ours/a", []string{s3.ExpectedOwner, other}, 403, "does not belong"},
		{"the query", "AKIAALICE", "GET", "/ours/a?x-amz-expected-bucket-owner=" + other, nil, 403, "does not belong"},
		{"no account number", "AKIAALICE", "GET", "/ours/a", []string{s3.ExpectedOwner, "root"}, 400, "12 digits"},
		{"the owner of a source", "AKIAALICE", "PUT", "/ours/a", slices.Concat(copied, []string{other}), 200, ""},
		{"another account for a source", "AKIAALICE", "PUT", "/ours/a", slices.Concat(copied, []string{first}), 403, "does not belong"},
		{"a denied caller", "AKIABOB", "GET", "/ours/a", []string{s3.ExpectedOwner, other}, 403, "is not authorized"},
		{"a new bucket", "AKIAALICE", "PUT", "/new", []string{s3.ExpectedOwner, other}, 200, ""},
		{"all buckets", "AKIAALICE", "GET", "/", []string{s3.ExpectedOwner, other}, 200, ""},
	} {
		for _, client := range []string{"server", "proxy", "gateway"} {
			q, d := w.signed(cred(row.key), row.method, row.target, row.headers...), Decision{}
			q.BodyUnseen = client == "proxy"
			q.Routes = client == "gateway"
			w.auth.Authorize(t.Context(), q, &d)
			if d.Status() != row.status || !strings.Contains(d.Message(), row.message) {
				t.Errorf("%s, at a %s: %d %s", row.name, client, d.Status(), d.Message())
			}
		}
	}
}

func TestAProxyForwardsOnlyWhatItsServerSupports(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.key(iam.Ref{Account: iam.FirstAccount, Kind: iam.KindRoot}, "AKIAROOT")
	w.caughtUp(w.auth)
	for _, row := range []struct{ method, target, needs string }{
		{"PUT", "/bucket/a", ""},
		{"DELETE", "/bucket/a?versionId=null", ""},
		{"PUT", "/bucket/a?tagging", "tags"},
		{"DELETE", "/bucket?encryption", "DeleteBucketEncryption"},
		{"DELETE", "/bucket/a?versionId=3", "versioning"},
	} {
		decide := func(a *Authorizer, isProxy bool) (d Decision) {
			q := w.signed(cred("AKIAROOT"), row.method, row.target)
			q.BodyUnseen = isProxy
			a.Authorize(t.Context(), q, &d)
			return d
		}
		w.want(decide(w.auth, false), "")
		if row.needs == "" {
			w.want(decide(w.auth, true), "")
			continue
		}
		if d := decide(w.auth, true); d.Status() != 501 || !strings.Contains(d.Message(), "backend_supports") {
			t.Errorf("%s %s: %d %s", row.method, row.target, d.Status(), d.Message())
		}
		w.want(decide(w.sidecar(func(c *Config) { c.Supports = []string{row.needs} }), true), "")
	}
	config := DefaultConfig()
	config.Supports = []string{"tagging"}
	if _, err := New(config, w.store); err == nil || !strings.Contains(err.Error(), "tags") {
		t.Errorf("an unknown group: %v", err)
	}
}

func TestAProxyListsBucketsOnlyForTheFirstAccount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.key(iam.Ref{Account: iam.FirstAccount, Kind: iam.KindRoot}, "AKIAROOT")
	w.key(iam.Ref{Account: "111111111111", Kind: iam.KindRoot}, "AKIATENANT")
	w.caughtUp(w.auth)
	for key, want := range map[string]iam.Code{"AKIAROOT": "", "AKIATENANT": iam.AccessDenied} {
		q, d := w.signed(cred(key), "GET", "/"), Decision{}
		q.BodyUnseen = true
		w.auth.Authorize(t.Context(), q, &d)
		w.want(d, want)
	}
}
