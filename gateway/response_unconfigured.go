package gateway

import (
	"net/http"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
)

// unconfiguredCodes are the errors by which S3 reports that a bucket lacks a configuration.
var unconfiguredCodes = map[s3.Operation]iam.Code{
	s3.OpGetBucketCors:                   "NoSuchCORSConfiguration",
	s3.OpGetBucketLifecycleConfiguration: "NoSuchLifecycleConfiguration",
	s3.OpGetBucketWebsite:                "NoSuchWebsiteConfiguration",
}

// checkConfigured replaces Garage's empty response for a missing configuration with the error that clients expect. At another
// server, an empty 404 may come from a proxy.
func (x *exchange) checkConfigured(r *http.Response) error {
	if x.server.Product != compat.Garage || r.StatusCode != http.StatusNoContent && (r.StatusCode != http.StatusNotFound || r.ContentLength != 0) {
		return nil
	}
	code, found := unconfiguredCodes[x.operation]
	if !found {
		return nil
	}
	r.Body.Close()
	return newS3Error(code, http.StatusNotFound, "The bucket has no such configuration.")
}
