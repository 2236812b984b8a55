// Package condition evaluates the conditional headers of reads, copies and deletions, in the order of RFC 7232.
package condition

import (
	"errors"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
)

// ErrNotModified is the result of a read whose caller already has the object.
var ErrNotModified = s3err.GetAPIError(s3err.ErrNotModified)

// CheckRead evaluates the conditions of a download. Dates compare in whole seconds, as clients receive them.
func CheckRead(etag string, modified time.Time, c backend.PreConditions) error {
	switch {
	case c.IfMatch != nil && !matches(*c.IfMatch, etag):
		return s3err.GetPreconditionFailedErr(s3err.ConditionIfMatch)
	case c.IfMatch == nil && c.IfUnmodeSince != nil && modified.Unix() > c.IfUnmodeSince.Unix():
		return s3err.GetPreconditionFailedErr(s3err.ConditionIfUnmodifiedSince)
	case c.IfNoneMatch != nil && matches(*c.IfNoneMatch, etag):
		return ErrNotModified
	case c.IfNoneMatch == nil && c.IfModSince != nil && modified.Unix() <= c.IfModSince.Unix():
		return ErrNotModified
	}
	return nil
}

func matches(wanted, etag string) bool {
	return etag != "" && (wanted == "*" || backend.AreEtagsSame(wanted, etag))
}

// CheckSource is [CheckRead] for the source of a copy, whose failed conditions are all 412.
func CheckSource(etag string, modified time.Time, c backend.PreConditions) error {
	switch err := CheckRead(etag, modified, c); {
	case !errors.Is(err, ErrNotModified):
		return err
	case c.IfNoneMatch != nil:
		return s3err.GetPreconditionFailedErr("x-amz-copy-source-If-None-Match")
	}
	return s3err.GetPreconditionFailedErr("x-amz-copy-source-If-Modified-Since")
}

// AllowsRange reports whether the header If-Range is absent, or names this content.
func AllowsRange(ifRange, etag string, modified time.Time) bool {
	if ifRange == "" || backend.AreEtagsSame(ifRange, etag) {
		return true
	}
	date, err := http.ParseTime(ifRange)
	return err == nil && date.Unix() == modified.Unix()
}

// CheckDeletion evaluates the conditions of a deletion. A delete marker has no ETag.
func CheckDeletion(etag string, modified time.Time, size int64, in *s3.DeleteObjectInput) error {
	if in.IfMatch != nil && !matches(*in.IfMatch, etag) {
		return s3err.GetPreconditionFailedErr(s3err.ConditionIfMatch)
	}
	others := backend.ObjectDeletePreconditions{IfMatchLastModTime: in.IfMatchLastModifiedTime, IfMatchSize: in.IfMatchSize}
	return backend.EvaluateObjectDeletePreconditions(etag, modified, size, others)
}
