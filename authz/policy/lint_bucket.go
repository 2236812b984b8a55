package policy

import (
	"slices"
	"strings"
)

// findMisnamedBuckets finds a doorward: permission whose statement names only buckets and objects, and in no form that it matches.
func (l *linter) findMisnamedBuckets() {
	resources := texts(l.st.Resources.List)
	isOther := func(resource string) bool {
		return !strings.HasPrefix(resource, bucketARN) && !strings.HasPrefix(resource, reportARN)
	}
	if l.st.Actions.Not || l.st.Resources.Not || len(resources) == 0 || slices.ContainsFunc(resources, isOther) {
		return
	}
	for _, t := range l.actions.entries {
		if len(t.names) != 1 || !strings.HasPrefix(t.names[0], doorwardPrefix) {
			continue
		}
		if right := l.suggestBucketARN(t.names[0], resources); right != "" {
			l.warn("action-resource", "Action", t.Pos, right, "%q matches no resource of this statement", t.Value)
			l.markDead(true)
		}
	}
}

// suggestBucketARN returns a remedy if a permission matches none of the ARNs of some buckets and objects.
func (l *linter) suggestBucketARN(permission string, resources []string) (right string) {
	prefix, actsOnBucket := bucketPermissions[permission]
	matches := mayNameS3Bucket
	switch {
	case actsOnBucket && l.st.Effect == Deny:
		prefix, matches = bucketARN, MayNameBucket
	case prefix == reportARN:
		matches = mayNameReport
	case prefix == "":
		return "add " + levelExamples[OnOther]
	}
	if slices.ContainsFunc(resources, matches) {
		return ""
	}
	return `add "` + prefix + `NAME" or "*"`
}
