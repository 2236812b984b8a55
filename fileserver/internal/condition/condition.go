// Package condition evaluates the conditional headers of reads, writes and deletions, in the order of RFC 9110.
// Dates compare in whole seconds, as clients receive them. An empty text and the zero time are no condition.
package condition

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

// ErrNotModified is the result of a read whose caller already has the object.
var ErrNotModified = errors.New("not modified")

// Read has the conditions of a download, or of the source of a copy.
type Read struct {
	IfMatch, IfNoneMatch               string
	IfModifiedSince, IfUnmodifiedSince time.Time
}

// Check evaluates the conditions of a download.
func (c Read) Check(etag string, modified time.Time) error {
	switch {
	case c.IfMatch != "" && !isListed(c.IfMatch, etag):
		return fault.PreconditionFailed("If-Match")
	case c.IfMatch == "" && !c.IfUnmodifiedSince.IsZero() && modified.Unix() > c.IfUnmodifiedSince.Unix():
		return fault.PreconditionFailed("If-Unmodified-Since")
	case c.IfNoneMatch != "" && isListed(strings.ReplaceAll(c.IfNoneMatch, `W/"`, `"`), etag): // this comparison is weak
		return ErrNotModified
	case c.IfNoneMatch == "" && !c.IfModifiedSince.IsZero() && modified.Unix() <= c.IfModifiedSince.Unix():
		return ErrNotModified
	}
	return nil
}

// CheckSource is [Read.Check] for the source of a copy, whose failed conditions are all 412.
func (c Read) CheckSource(etag string, modified time.Time) error {
	switch err := c.Check(etag, modified); {
	case err != ErrNotModified:
		return err
	case c.IfNoneMatch != "":
		return fault.PreconditionFailed("x-amz-copy-source-If-None-Match")
	}
	return fault.PreconditionFailed("x-amz-copy-source-If-Modified-Since")
}

// isListed reports whether a list of ETags, or *, matches an object. No stored ETag has a comma, and a missing object has none.
func isListed(list, etag string) bool {
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		if etag != "" && (item == "*" || IsSameETag(item, etag)) {
			return true
		}
	}
	return false
}

// IsSameETag ignores quotes, which many clients omit.
func IsSameETag(a, b string) bool { return strings.Trim(a, `"`) == strings.Trim(b, `"`) }

// AllowsRange reports whether the header If-Range is absent, or names this content.
func AllowsRange(ifRange, etag string, modified time.Time) bool {
	if ifRange == "" || IsSameETag(ifRange, etag) {
		return true
	}
	date, err := http.ParseTime(ifRange)
	return err == nil && date.Unix() == modified.Unix()
}

// Write has the conditions of an upload.
type Write struct {
	IfMatch   string
	IfMissing bool // If-None-Match is *
}

// ErrExists rejects a write that must create its object.
var ErrExists = fault.PreconditionFailed("If-None-Match")

// Check evaluates the conditions for the object that a write would replace.
func (c Write) Check(etag string, exists bool) error {
	switch {
	case c.IfMissing && exists:
		return ErrExists
	case c.IfMatch != "" && !exists:
		return fault.ErrNoSuchKey
	case c.IfMatch != "" && !isListed(c.IfMatch, etag):
		return fault.PreconditionFailed("If-Match")
	}
	return nil
}

// Deletion has the conditions of a deletion.
type Deletion struct {
	IfMatch  string
	Modified time.Time
	Size     *int64
}

// Check evaluates the conditions. A delete marker has no ETag.
func (c Deletion) Check(etag string, modified time.Time, size int64) error {
	switch {
	case c.IfMatch != "" && !isListed(c.IfMatch, etag):
		return fault.PreconditionFailed("If-Match")
	case c.Size != nil && *c.Size != size:
		return fault.PreconditionFailed("If-Match-Size")
	case !c.Modified.IsZero() && c.Modified.Unix() != modified.Unix():
		return fault.PreconditionFailed("If-Match-Last-Mod-Time")
	}
	return nil
}

// CheckInitiated evaluates the condition with which a client aborts a multipart upload.
func CheckInitiated(wanted, initiated time.Time) error {
	if !wanted.IsZero() && wanted.Unix() != initiated.Unix() {
		return fault.PreconditionFailed("If-Match-Initiated-Time")
	}
	return nil
}
