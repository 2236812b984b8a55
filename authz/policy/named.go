package policy

import (
	"fmt"
	"regexp"
	"strings"
)

const bucketARN = "arn:aws:s3:::"

// bucketName matches the characters that S3 servers accept in a bucket name, by the current or the legacy rules (S3 user
// guide, "General purpose bucket naming rules").
var bucketName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

// CheckBucket rejects an invalid bucket name.
func CheckBucket(name string) error {
	if bucketName.MatchString(name) && len(name) >= 3 && len(name) <= 255 {
		return nil
	}
	return fmt.Errorf("%q cannot be the name of a bucket: it must have 3 to 255 letters, digits, dots, hyphens and underscores, and begin with a letter or digit", name)
}

// Quote returns the pattern that matches exactly text.
func Quote(text string) string { return quoter.Replace(text) }

var quoter = strings.NewReplacer("*", "${*}", "?", "${?}", "$", "${$}")

// ResourceNamed parses a resource as users write it: an ARN, "*", s3://BUCKET/KEY or BUCKET/KEY. It returns the ARN, or "*".
func ResourceNamed(text string) (string, error) {
	path, inURL := strings.CutPrefix(text, "s3://")
	if path, inARN := strings.CutPrefix(text, bucketARN); inARN && path != "*" {
		if bucket, _, _ := strings.Cut(path, "/"); !bucketName.MatchString(bucket) {
			return "", CheckBucket(bucket)
		}
	}
	if text == "*" || strings.HasPrefix(text, "arn:") {
		return text, nil
	}
	bucket, key, _ := strings.Cut(path, "/")
	if err := CheckBucket(bucket); err != nil {
		return "", err
	}
	if inURL && key == "" { // all clients treat s3://BUCKET/ as the bucket
		return bucketARN + bucket, nil
	}
	return bucketARN + path, nil
}
