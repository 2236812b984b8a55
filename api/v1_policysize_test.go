package api

import (
	"fmt"
	"strings"
	"testing"
)

func TestPolicyCheckReportsTheLimitOfItsKind(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bucketPolicy := func(size int) string {
		return fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Sid":"%s","Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}}`, strings.Repeat("a", size))
	}
	for _, row := range []struct {
		name, kind, document string
		maxSize              float64
		rejected             bool
	}{
		{"a bucket policy above policy_size", "bucket", bucketPolicy(5000), 20480, false},
		{"a bucket policy above its own limit", "bucket", bucketPolicy(20480), 20480, true},
		{"an identity policy above policy_size", "identity", allow("s3:*", "arn:aws:s3:::"+strings.Repeat("a", 5000)), 2048, true},
		{"a service control policy above policy_size", "service-control", allow("s3:*", "arn:aws:s3:::"+strings.Repeat("a", 5000)), 0, false},
	} {
		got := w.mustJSON(w.root, "POST", "/v1/policies/check", fmt.Sprintf(`{"kind":%q,"document":%s}`, row.kind, quote(row.document)))
		if got["max_size"] != row.maxSize || (got["problem"] != nil) != row.rejected {
			t.Errorf("%s: %v", row.name, got)
		}
	}
}
