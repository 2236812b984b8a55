package migrate

import (
	"path"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
)

// versioned maps the actions that MinIO also checks for a version of an object to the action that a version needs here.
var versioned = map[string]string{
	"s3:GetObject": "s3:GetObjectVersion", "s3:DeleteObject": "s3:DeleteObjectVersion",
	"s3:GetObjectTagging": "s3:GetObjectVersionTagging", "s3:PutObjectTagging": "s3:PutObjectVersionTagging", "s3:DeleteObjectTagging": "s3:DeleteObjectVersionTagging",
}

// withMinIOScope returns statements that cover here what the statement covers in MinIO, where an action on an object includes
// its versions and BUCKET/* includes the bucket. It records each action and resource that it adds in added.
func (st statement) withMinIOScope(kind policy.Kind, added map[string]bool) []statement {
	add := func(list *oneOrMany, entry string) {
		if !slices.Contains(*list, entry) {
			*list, added[entry] = append(slices.Clip(*list), entry), true
		}
	}
	for _, actions := range []*oneOrMany{&st.Action, &st.NotAction} {
		allowsMore := (st.Effect == "Deny") == (actions == &st.NotAction)
		for _, action := range impliedActions(*actions) {
			// In MinIO, a service account deletes versions only if its own policy names that action.
			if kind != policy.Session || !allowsMore || action != "s3:DeleteObjectVersion" {
				add(actions, action)
			}
		}
	}
	// MinIO lists versions for a caller who is allowed either action, so NotAction excludes no more than it names.
	if matchesAction(st.Action, "s3:ListBucket") && !matchesAction(st.Action, "s3:ListBucketVersions") {
		add(&st.Action, "s3:ListBucketVersions")
	}

	onBuckets := statement{Effect: st.Effect, Action: st.bucketActions(), Condition: st.Condition}
	if len(onBuckets.Action) == 0 {
		return []statement{st}
	}
	for _, bucket := range bucketsOf(st.Resource) {
		if st.Effect == "Deny" || !matchesOtherObjects(bucket) {
			add(&st.Resource, bucket)
		} else if !slices.Contains(st.Resource, bucket) {
			add(&onBuckets.Resource, bucket)
		}
	}
	for _, bucket := range bucketsOf(st.NotResource) {
		if st.Effect != "Deny" || !matchesOtherObjects(bucket) {
			add(&st.NotResource, bucket)
		}
	}
	if len(onBuckets.Resource) == 0 {
		return []statement{st}
	}
	return []statement{st, onBuckets}
}

// impliedActions returns the actions that a list matches in MinIO but not here.
func impliedActions(actions oneOrMany) (implied []string) {
	if slices.Contains(actions, "s3:GetObjectVersion") && !matchesAction(actions, "s3:GetObject") {
		implied = append(implied, "s3:GetObject")
	}
	for _, action := range sorted(versioned) {
		if matchesAction(actions, action) && !matchesAction(actions, versioned[action]) {
			implied = append(implied, versioned[action])
		}
	}
	return implied
}

func matchesAction(patterns oneOrMany, action string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matched, err := path.Match(strings.ToLower(pattern), strings.ToLower(action))
		return matched && err == nil
	})
}

func (st *statement) coversAction(action string) bool {
	return matchesAction(st.Action, action) || len(st.NotAction) > 0 && !matchesAction(st.NotAction, action)
}

// bucketActions returns the actions on a bucket that the statement covers.
func (st *statement) bucketActions() (names oneOrMany) {
	for _, a := range policy.S3Actions {
		if a.Level == policy.OnBucket && st.coversAction(a.Name) {
			names = append(names, a.Name)
		}
	}
	return names
}

// bucketsOf returns BUCKET for each resource BUCKET/*.
func bucketsOf(resources oneOrMany) (buckets []string) {
	for _, r := range resources {
		if bucket, all := strings.CutSuffix(strings.TrimRight(r, "*"), "/"); all && !strings.Contains(bucket, "/") {
			buckets = append(buckets, bucket)
		}
	}
	return buckets
}

// matchesOtherObjects reports whether a bucket pattern matches objects that PATTERN/* does not: *-logs matches photos/old-logs.
func matchesOtherObjects(bucket string) bool {
	return strings.ContainsAny(strings.TrimRight(bucket, "*"), "*?")
}
