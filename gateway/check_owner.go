package gateway

import (
	"net/http"

	"github.com/doorward/doorward/authz/s3"
)

// checkOwnerRecorded rejects CreateBucket at a gateway that cannot create the record. A tenant's bucket would belong to the operator,
// and in a store with named servers no bucket would be served.
func (x *exchange) checkOwnerRecorded() error {
	d := &x.decision
	if x.gateway.config.Store != nil || d.Action != "s3:CreateBucket" {
		return nil
	}
	if isOwner := d.BucketAccount == "" || d.BucketAccount == d.Account; isOwner && (!d.Placement.IsNamed || d.Placement.Backend != "") {
		return nil
	}
	return newS3Error(s3.NotImplemented, http.StatusNotImplemented, "This gateway cannot record the owner of the bucket. The operator must set the gateway's setting store.")
}
