package entity

import (
	"strings"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

// IsIdentity reports whether arn is a well-formed IAM ARN of a kind such as "role/".
func IsIdentity(arn iam.ARN, kind string) bool {
	parts := strings.SplitN(string(arn), ":", 6)
	if len(parts) < 6 || parts[0] != "arn" || !strings.HasPrefix(parts[1], "aws") || parts[2] != "iam" || parts[3] != "" {
		return false
	}
	account := arn.Account()
	return (account.Valid() || account == iam.ManagedAccount && kind == "policy/") && strings.HasPrefix(parts[5], kind) && form.NameChars(LastSegment(arn))
}

// BucketOf returns the bucket name in an S3 ARN, or "" if there is none.
func BucketOf(resource string) string {
	name, ok := strings.CutPrefix(resource, "arn:aws:s3:::")
	if !ok {
		return ""
	}
	name, _, _ = strings.Cut(name, "/")
	return name
}

// LastSegment returns the name at the end of an ARN, after the path.
func LastSegment(arn iam.ARN) string { return string(arn[strings.LastIndexByte(string(arn), '/')+1:]) }

// UserOf returns the name in a user ARN, or "" for any other ARN.
func UserOf(arn iam.ARN) string { return nameIn(arn, ":user/") }

func RoleOf(arn iam.ARN) string { return nameIn(arn, ":role/") }

func nameIn(arn iam.ARN, kind string) string {
	if !strings.Contains(string(arn), kind) {
		return ""
	}
	return LastSegment(arn)
}

// ObjectARN is the prefix of the ARNs of buckets and objects.
const ObjectARN = "arn:aws:s3:::"
