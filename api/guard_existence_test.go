package api

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestRefusalsDoNotTellWhatExists makes every call without a right to it, in a store that has
// what the call is about and in one that does not.
func TestRefusalsDoNotTellWhatExists(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	full, empty := newWorld(t), newWorld(t)
	makeTargets(full)
	with, without := full.user("ann", allow("s3:*", "*")), empty.user("ann", allow("s3:*", "*"))
	compare := func(name string, there, missing answer) {
		t.Helper()
		said := func(a answer) string { return fmt.Sprint(a.status, " ", a.code, " ", a.message) }
		if said(there) != said(missing) {
			t.Errorf("%s: %s\nif it does not exist: %s", name, said(there), said(missing))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(matrix)) {
		compare(name, full.call(with, name, matrix[name].pairs...), empty.call(without, name, matrix[name].pairs...))
	}
	for _, pattern := range slices.Sorted(maps.Keys(v1Matrix)) {
		row := v1Matrix[pattern]
		compare(pattern, full.json(with, row.method, row.path, row.body), empty.json(without, row.method, row.path, row.body))
	}
	users := object{"policies": []string{"target"}, "user": "target"}
	for _, row := range []struct {
		method, call string
		body         any
	}{
		{"PUT", "add-user?accessKey=target", object{"secretKey": "Target-secret-2"}},
		{"PUT", "set-user-status?accessKey=target&status=disabled", nil},
		{"GET", "user-info?accessKey=target", nil},
		{"DELETE", "remove-user?accessKey=target", nil},
		{"GET", "group?group=target", nil},
		{"PUT", "set-group-status?group=target&status=disabled", nil},
		{"PUT", "update-group-members", object{"group": "target", "members": []string{"target"}}},
		{"PUT", "update-group-members", object{"group": "target", "isRemove": true}},
		{"PUT", "add-canned-policy?name=target", allow("s3:*", "*")},
		{"GET", "info-canned-policy?name=target&v=2", nil},
		{"DELETE", "remove-canned-policy?name=target", nil},
		{"POST", "idp/builtin/policy/attach", users},
		{"POST", "idp/builtin/policy/detach", users},
		{"PUT", "set-user-or-group-policy?userOrGroup=target&isGroup=true&policyName=readonly", nil},
		{"PUT", "add-service-account", object{"targetUser": "target"}},
		{"GET", "list-service-accounts?user=target", nil},
		{"GET", "info-access-key?accessKey=AKIAIOSFODNN7EXAMPLE", nil},
		{"POST", "revoke-tokens/builtin?user=target&fullRevoke=true&tokenRevokeType=", nil},
	} {
		compare(row.call, full.admin(with, row.method, row.call, row.body), empty.admin(without, row.method, row.call, row.body))
	}
}
