package sidecar

import (
	"fmt"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// isBucketAmbiguous reports whether the S3 server may resolve the request to a different bucket than
// the mapping does, because the server's own host names are not configured.
func (i *inquiry) isBucketAmbiguous() bool {
	return i.request.HostKept && i.authorizer.config.Endpoints == nil
}

// checkOtherReadings denies an allowed request unless it is also allowed under every other
// interpretation that the S3 server might apply.
func (i *inquiry) checkOtherReadings() error {
	d := i.decision
	if d.Effect != authz.Allow {
		return nil
	}
	allowed, readings := *d, i.result.OtherReadings()
	for _, m := range readings {
		if err := i.readBy(m); err != nil {
			return errEndpoints(i.result.Bucket)
		}
		i.weigh()
		if d.Effect != authz.Allow {
			return errEndpoints(d.Bucket)
		}
	}
	*d = allowed
	if len(readings) == 0 {
		i.recordReading()
		return nil
	}
	for _, m := range append([]*s3.Mapper{i.authorizer.mapper}, readings...) { // the request needs all of them
		if err := i.readBy(m); err != nil {
			return err
		}
		i.recordReading()
	}
	return nil
}

// recordReading records the needs of the current interpretation of an allowed request.
func (i *inquiry) recordReading() {
	b := i.requestBucket(i.result.Bucket)
	if i.result.Needs[0].Action == s3.CreateBucket {
		b = i.newBucket(i.result.Bucket, i.request.BucketAccount, i.request.BucketPolicy)
	}
	i.recordNeeds(i.result.Needs, &b)
}

func errEndpoints(bucket string) error {
	return &sigv4.Error{Code: iam.AccessDenied, Status: 403, Message: fmt.Sprintf(
		"The S3 server may read the bucket from the host name: %q, for which this request is not allowed. "+
			"Set the sidecar's endpoints setting to the S3 server's host names, or to [].", bucket)}
}
