package migrate

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
)

// defaultActions are the actions that MinIO's default policies allow on all buckets.
var defaultActions = map[string]oneOrMany{
	"readonly":  {"s3:GetBucketLocation", "s3:GetObject"},
	"readwrite": {"s3:*"},
	"writeonly": {"s3:PutObject"},
}

// isDefault reports whether a converted document is that of MinIO's default policy with the name.
func isDefault(name, document string) bool {
	actions, exists := defaultActions[name]
	return exists && isSame(document, convertUpdate(string(allowed(actions, []string{allBuckets})), policy.Identity))
}

// IsRestricted reports whether a document has a Deny, a condition, or fewer buckets or actions than MinIO's default policy with the name.
func IsRestricted(name, document string) bool {
	coversAll := func(resource string) bool { return policy.Covers(resource, allBuckets+"/*") }
	var everywhere []string
	for _, st := range normalize(document) {
		if st.Effect != "Allow" || st.Condition != nil {
			return true
		}
		if slices.ContainsFunc(st.Resource, coversAll) {
			everywhere = append(everywhere, st.actions...)
		}
	}
	return slices.ContainsFunc(comparedActions, func(action string) bool {
		return matchesAction(defaultActions[name], action) && !slices.Contains(everywhere, action)
	})
}

// missingBuiltin is the finding for a policy with a built-in name that is not imported. The caller appends the reason.
// Without holders the finding is only a note, because no identity depends on the policy.
func missingBuiltin(name, listedAs string, isHeld bool) Finding {
	return Finding{"policy", listedAs, isHeld, "not imported, so scripts that attach " + strings.ToLower(name) + " get the built-in policy for every bucket: "}
}
