package entity

import (
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// MaxBucketPolicy is the maximum size of a bucket policy in bytes, white space included (S3 user guide,
// "Bucket policies").
const MaxBucketPolicy = 20 << 10

// CheckBucketPolicy rejects a bucket policy that is too large or malformed.
func CheckBucketPolicy(document string) error {
	if len(document) > MaxBucketPolicy {
		return iam.Errorf(iam.MalformedPolicyDocument, "The policy has %d bytes; the maximum is %d.", len(document), MaxBucketPolicy)
	}
	return CheckSyntax(policy.Resource, document)
}
