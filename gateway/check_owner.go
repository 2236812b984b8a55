package gateway

import (
	"net/http"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// checkBucketOwner denies an allowed request if a bucket does not belong to the expected owner. It skips denied
// requests, so that they do not reveal the owner. The sidecar has the same check, but that of release 0.22 omits it for gateways.
func (x *exchange) checkBucketOwner() error {
	d := &x.decision
	if !x.isAllowed() || d.Bucket == "" || d.Action == "s3:CreateBucket" {
		return nil
	}
	err := x.checkExpectedOwner(s3.ExpectedOwner, d.BucketAccount)
	if err == nil && d.CopySource != "" {
		err = x.checkExpectedOwner(s3.ExpectedSourceOwner, d.SourceAccount)
	}
	return err
}

// checkExpectedOwner compares a bucket's owner with each account in a header. The header names accounts of the store, so it is not
// forwarded to the S3 server.
func (x *exchange) checkExpectedOwner(field string, owner iam.AccountID) error {
	if err := s3.CheckOwner(field, x.fields().Values(field), owner); err != nil {
		return newS3Error(err.Code, s3.Status(err.Code), err.Message)
	}
	return nil
}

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
