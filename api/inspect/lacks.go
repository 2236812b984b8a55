package inspect

import (
	"maps"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// unrecordedLacks is undetermined for a request whose record is incomplete.
const unrecordedLacks = "the other permissions that the request lacked"

// isComplete reports whether a record has every permission that its request lacked.
func isComplete(r *nodeapi.Refusal) bool { return r.IsCounted && r.Omitted == 0 }

// splitFurther returns a denial for each further permission that a request lacked.
func splitFurther(r *nodeapi.Refusal) (denials []*nodeapi.Refusal) {
	for _, lack := range r.Further.List() {
		one := *r
		one.Action = lack.Action
		one.Resource = bucketARN + entity.BucketOf(r.Resource)
		if lack.Key != "" {
			one.Resource += "/" + lack.Key
		}
		one.Conditions = conditionsFor(r, lack)
		denials = append(denials, &one)
	}
	return denials
}

// conditionsFor returns the recorded condition values that also hold for a further permission. The S3 keys depend on the action.
func conditionsFor(r *nodeapi.Refusal, lack iam.Lack) iam.Conditions {
	var text []byte
	version, recorded := policy.S3VersionID.String(), r.Conditions.Map()
	if lack.VersionID != "" {
		text = iam.AppendCondition(text, version, []string{lack.VersionID})
	}
	if lack.Action == taggingAction { // no other request needs it beside another action
		text = iam.AppendCondition(text, policy.S3ObjectCreationOperation.String(), []string{"true"})
	}
	for _, key := range slices.Sorted(maps.Keys(recorded)) {
		if key != version && (lack.Action == r.Action || key == policy.S3Prefix.String() || !strings.HasPrefix(key, "s3:")) {
			text = iam.AppendCondition(text, key, recorded[key])
		}
	}
	return iam.Conditions(text)
}

func describeLack(r *nodeapi.Refusal) v1.Lack {
	version, _ := findRecorded(r, policy.S3VersionID)
	return v1.Lack{Action: toValidUTF8(r.Action), Resource: toValidUTF8(r.Resource), VersionID: version}
}
