package gateway

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
)

// checkAmbiguousKeys rejects keys that a file-based server would resolve to a different object from the authorized
// one.
func (x *exchange) checkAmbiguousKeys() (err error) {
	if x.server, err = x.gateway.backendDialect(x.in.Context()); err != nil {
		return x.mapBackendError(err)
	}
	if x.isPartCopy() && x.server.mayUnescapeTwice() && strings.Contains(x.decision.CopySource, "%25") {
		return errDoubleUnescape
	}
	if x.server.exact {
		return nil
	}
	source, _, _ := strings.Cut(x.decision.CopySource, "?")
	source, _ = url.PathUnescape(source) // it was escaped by the sidecar
	_, source, _ = strings.Cut(source, "/")
	for _, key := range []string{x.decision.Key, source} {
		if x.server.isAmbiguousKey(key) {
			return errAmbiguous
		}
	}
	if x.decision.Key == "" && s3.ListsDotted(x.in.RequestURI) {
		return errAmbiguous
	}
	for i := range x.listed {
		if o := &x.listed[i]; o.denial == nil && x.server.isAmbiguousKey(o.key) {
			o.denial = errAmbiguous
		}
	}
	return nil
}

var errAmbiguous = newS3Error(sigv4.InvalidArgument, http.StatusBadRequest,
	"The key has a backslash, an empty segment, or a . or .. segment, so the S3 server could resolve it to another object. If the server does not normalize keys, the gateway's setting exact_keys allows such keys.")

var errDoubleUnescape = newS3Error(sigv4.InvalidArgument, http.StatusBadRequest,
	"The key of the copy source has a percent sign, so the S3 server could resolve it to another object. Copy the object in a single request, or download it and upload it in parts.")

// isPartCopy reports whether the request is an UploadPartCopy.
func (x *exchange) isPartCopy() bool {
	return x.decision.CopySource != "" && x.isPart()
}

// isPart reports whether the request belongs to a multipart upload.
func (x *exchange) isPart() bool { return x.in.URL.RawQuery != "" && x.in.URL.Query().Has("uploadId") }

// isAmbiguousKey reports whether the server may resolve key to another key.
func (d *dialect) isAmbiguousKey(key string) bool {
	return isUncleanPath(key) || d.mayConvertBackslashes() && strings.Contains(key, `\`)
}

// isUncleanPath reports whether a key has an empty, . or .. segment. A trailing slash is allowed.
func isUncleanPath(key string) bool {
	if !strings.Contains(key, "//") && !strings.Contains(key, "./") && !strings.HasPrefix(key, "/") && !strings.HasSuffix(key, ".") {
		return false // fast path
	}
	for segment := range strings.SplitSeq(strings.TrimSuffix(key, "/"), "/") {
		if segment == "" || segment == "." || segment == ".." {
			return true
		}
	}
	return false
}
