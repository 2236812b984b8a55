package sidecar

import (
	"errors"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
)

// The responses to probes: HEAD requests that a working client expects to fail. They are not listed as denied requests.
var (
	errFolderProbe = &sigv4.Error{Code: "NoSuchKey", Status: 404, Message: "The specified key does not exist."}
	errServerProbe = &sigv4.Error{Code: s3.InvalidBucketName, Status: 400, Message: "The specified bucket is not valid."}
)

func (d *Decision) isProbe() bool { return d.Refusal == errFolderProbe || d.Refusal == errServerProbe }

// checkFolderProbe turns a gateway's implicit denial of HEAD for "a" into 404 if the caller can read the folder "a/", whether or
// not the object exists. Clients check whether a path is a file before they list it, and stop at a 403.
func (i *inquiry) checkFolderProbe() {
	d, need := i.decision, &i.result.Needs[0]
	if !i.request.FiltersBuckets || d.Refusal != accessDenied || d.Reason.Explicit || d.Action != s3.GetObject.Name() {
		return
	}
	folder := *need
	folder.Place = &s3.Place{Resource: need.Resource + "/", Bucket: need.Bucket, Key: need.Key + "/"}
	b := i.requestBucket(need.Bucket)
	if i.isAllowed(&folder, &b) {
		d.Refusal = errFolderProbe
	}
	i.describe(need, b.owner) // the record of a denial needs the context of its own resource
}

// isServerProbe reports whether err rejects a HEAD for an invalid bucket name, by which Apache Arrow detects the kind of server.
func (i *inquiry) isServerProbe(err error) bool {
	return i.request != nil && i.request.Method == "HEAD" && errors.Is(err, s3.ErrBucketName)
}
