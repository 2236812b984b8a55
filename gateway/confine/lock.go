package confine

import (
	"bytes"
	"net/http"
	"net/url"
	"slices"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// CheckNewLock returns an error if no bucket may get Object Lock at the server.
func (d *Dialect) CheckNewLock() error {
	if !d.Has(compat.BypassesLocks) {
		return nil
	}
	return errNotImplemented("The S3 server confirms Object Lock, but some requests can delete or replace a locked version. " +
		"Use the built-in S3 server. If that risk is acceptable, the operator can " + d.Product.DescribeRemedy("object-lock") + ".")
}

// checkLockEnabling applies [Dialect.CheckNewLock]. A bucket that has Object Lock can still change its default retention.
func (r *Request) checkLockEnabling() error {
	if !r.Dialect.Has(compat.BypassesLocks) {
		return nil
	}
	switch r.Operation {
	case s3.OpCreateBucket:
		if slices.ContainsFunc(r.Fields.Values(compat.LockedBucket.Header), compat.LockedBucket.IsMadeBy) {
			return r.Dialect.CheckNewLock()
		}
	case s3.OpPutObjectLockConfiguration:
		response, err := r.Server.List(r.Bucket, url.Values{"object-lock": {""}})
		switch code := response.Code(); {
		case err != nil || code == "NoSuchBucket" || response.Status == http.StatusOK && bytes.Contains(response.Body, []byte("<ObjectLockEnabled>Enabled<")):
			return err
		case code != "ObjectLockConfigurationNotFoundError":
			return NewQueryError("whether the bucket has Object Lock", s3.OpGetObjectLockConfiguration, response.Status)
		}
		return r.Dialect.CheckNewLock()
	}
	return nil
}
