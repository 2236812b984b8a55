package api

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

// TestAStaleNodeServesOnlyStatusAndRecovery calls every route as an administrator whom the cluster may have deleted since.
func TestAStaleNodeServesOnlyStatusAndRecovery(t *testing.T) {
	t.Parallel()
	var stale atomic.Bool
	w := newWorldAs(t, call.Config{Stale: func() error {
		if stale.Load() {
			return errors.New("partitioned")
		}
		return nil
	}})
	makeTargets(w)
	ada := w.user("ada", administrator)
	stale.Store(true)
	isRejected := func(a answer) bool {
		return a.status == 503 && strings.Contains(a.body, iam.ErrUnchanged.Error()) && a.header.Get("Retry-After") != ""
	}
	served := func(by credentials) (patterns []string) {
		for _, r := range v1Routes {
			row, known := v1Matrix[r.Pattern]
			if !known {
				row.method, row.path, _ = strings.Cut(regexp.MustCompile(`\{.*?\}`).ReplaceAllString(r.Pattern, "x"), " ")
			}
			if a := w.json(by, row.method, row.path, row.body); !isRejected(a) && a.code != "ValidationError" { // parameters are validated first
				patterns = append(patterns, r.Pattern)
			}
		}
		return slices.Sorted(slices.Values(patterns))
	}
	want := []string{"GET /v1/caller", "GET /v1/cluster", "GET /v1/cluster/authorities", "GET /v1/health", "GET /v1/sidecars", "GET /v1/status", "POST /v1/cluster/keep"}
	if got := served(ada); !slices.Equal(got, want) {
		t.Errorf("an administrator is served %q, want %q", got, want)
	}
	want = slices.Sorted(slices.Values(append(want, "GET /v1/cluster/snapshot", "POST /v1/cluster/backups")))
	if got := served(w.root); !slices.Equal(got, want) {
		t.Errorf("the root user is served %q, want %q", got, want)
	}
	for api, a := range map[string]answer{
		"IAM":   w.call(ada, "GetAccountAuthorizationDetails"),
		"STS":   w.call(ada, "GetCallerIdentity"),
		"S3":    w.s3(ada, "GET", "/photos?policy", ""),
		"Ceph":  w.s3(ada, "GET", "/admin/usage", ""),
		"MinIO": w.admin(ada, "GET", "list-canned-policies", nil),
		"SCIM":  w.json(credentials{}, "GET", "/scim/v2/Users", ""),
	} {
		if !isRejected(a) {
			t.Errorf("%s: %d %s", api, a.status, a.body)
		}
	}
}
