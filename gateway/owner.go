package gateway

import (
	"fmt"
	"net/http"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// The headers in which a client specifies the expected owner of a bucket. They name accounts of the store, so they are
// not forwarded to the S3 server.
const (
	expectedOwner       = "X-Amz-Expected-Bucket-Owner"
	expectedSourceOwner = "X-Amz-Source-Expected-Bucket-Owner"
)

// checkBucketOwner denies an allowed request if a bucket does not belong to the expected owner. It skips denied
// requests, so that they do not reveal the owner.
func (x *exchange) checkBucketOwner() error {
	d := &x.decision
	if !x.isAllowed() || d.Bucket == "" || d.Action == "s3:CreateBucket" {
		return nil
	}
	err := x.checkExpectedOwner(expectedOwner, d.BucketAccount)
	if err == nil && d.CopySource != "" {
		err = x.checkExpectedOwner(expectedSourceOwner, d.SourceAccount)
	}
	return err
}

// checkExpectedOwner compares a bucket's owner with each account in a header.
func (x *exchange) checkExpectedOwner(field string, owner iam.AccountID) error {
	for _, expected := range x.fields().Values(field) {
		switch account := iam.AccountID(expected); {
		case !account.Valid():
			return newS3Error("InvalidBucketOwnerAWSAccountID", http.StatusBadRequest,
				fmt.Sprintf("%s is %q; it must be an account number, which has 12 digits.", field, expected))
		case owner == "":
			return errOldSidecar
		case account != owner:
			return newS3Error(iam.AccessDenied, http.StatusForbidden,
				fmt.Sprintf("The bucket does not belong to account %s, which %s specifies.", account, field))
		}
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
