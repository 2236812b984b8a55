package bucket

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

// backendHeader is the header in which a gateway names the S3 server at which it creates or deletes a bucket.
const backendHeader = "X-Doorward-Backend"

const noSuchBucket iam.Code = "NoSuchBucket"

// checkRecorded rejects calls on a bucket without a record in a store with named S3 servers. Such a bucket is at no known server.
func checkRecorded(c *call.Call, operation string, b Bucket) error {
	if c.View.Store().Backends == nil || b.Recorded || operation == "CreateBucket" || operation == "DeleteBucket" {
		return nil
	}
	return iam.Errorf(noSuchBucket, "The bucket %s has no record, so no S3 server serves it. The operator can assign it with `doorward bucket assign`.", b.Name)
}

// attestedBackend returns the S3 server at which a gateway creates or deletes a bucket, and checks it against the record. Without a
// gateway, only the operator gets here, and the result is the server of the record or the store's first.
func attestedBackend(c *call.Call, b Bucket) (string, error) {
	backends, named := c.View.Store().Backends, c.HTTP.Header.Get(backendHeader)
	switch {
	case backends == nil:
		return "", nil
	case !isWitnessed(c) && b.Recorded:
		return b.BackendName(), nil
	case !isWitnessed(c):
		return backends.Names[0], nil
	case named == "", b.Recorded && (named != b.BackendName() || b.Frozen):
		return "", iam.Errorf(iam.ServiceUnavailable, "The bucket %s is being moved, or the gateway has an outdated record of it. Please try again.", b.Name)
	}
	return named, nil
}

// chooseBackend sets the S3 server of a bucket that the operator assigns. By default, a new record names the store's first server.
func chooseBackend(c *call.Call, b *Bucket, backend string) error {
	backends := c.View.Store().Backends
	switch {
	case b.Recorded && backend != "" && backend != b.BackendName():
		return iam.Errorf(iam.InvalidInput, "The bucket %s is at the S3 server %s. To change that, use `doorward bucket switch`.", b.Name, b.BackendName())
	case b.Recorded:
	case backend == "" && backends != nil:
		b.Backend = backends.Names[0]
	default:
		b.Backend = backend
	}
	return nil
}
