package gateway

import (
	"net/http"
	"strings"
)

const (
	s3ControlPath      = "/v20180820/"
	s3ControlNamespace = "http://awss3control.amazonaws.com/doc/2018-08-20/"
)

// errS3Control has the code after which Terraform's AWS provider falls back to S3's own operations for the tags of a bucket.
var errS3Control = newS3Error("MethodNotAllowed", http.StatusMethodNotAllowed,
	"The S3 Control API is not supported. For the tags of a bucket, use GetBucketTagging, PutBucketTagging and DeleteBucketTagging.")

// isS3ControlRequest reports whether r is a call of the S3 Control API. Such calls are signed like S3 requests, so only their
// account header distinguishes them from requests for a bucket or folder named v20180820.
func isS3ControlRequest(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, s3ControlPath) && r.Header["X-Amz-Account-Id"] != nil
}
