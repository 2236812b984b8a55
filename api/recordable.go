package api

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/minio"
)

// scimFields are the fields of SCIM request bodies that the audit log may record.
var scimFields = strings.Fields("userName displayName externalId active members value")

// newAuditFilter returns a function that reports whether the audit log may record a parameter or field of a call. The call is
// identified by its name in the log. Each call has its own list, because a name that is harmless in one call can hold a secret in
// another.
func newAuditFilter() func(call, name string) bool {
	kept := map[string]map[string]bool{}
	keepAll := func(call string, params []form.Param) {
		kept[call] = map[string]bool{}
		for _, p := range params {
			kept[call][p.Name] = true
		}
	}
	for name, a := range actions {
		keepAll(name, a.params)
	}
	keepAll(cephRoute.Pattern, cephRoute.params)
	for _, r := range v1Routes {
		kept[r.Pattern] = r.audited
	}
	return func(call, name string) bool {
		switch {
		case strings.Contains(call, " "+minioAdmin):
			return slices.Contains(minio.Fields, name) && (name != "bucket" || strings.HasSuffix(call, "-bucket-quota"))
		case strings.HasPrefix(call, "SCIM "):
			return slices.Contains(scimFields, name)
		}
		return kept[call][name]
	}
}

// isOperatorCall reports whether a name in the audit log is that of a route whose permission concerns more than one account.
func isOperatorCall(name string) bool {
	for i := range v1Routes {
		if v1Routes[i].Pattern == name {
			return call.IsBeyondAccount(v1Routes[i].Permission)
		}
	}
	return false
}
