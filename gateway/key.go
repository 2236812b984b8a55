package gateway

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
)

// refuseAmbiguous refuses keys that a server which keeps objects as files takes for those of others:
// the decision would be about another object than the one that is served.
func (x *exchange) refuseAmbiguous() (err error) {
	if x.server, err = x.gateway.server(x.in.Context()); err != nil {
		return x.unanswered(err)
	}
	if x.copiesPart() && x.server.unescapesTwice() && strings.Contains(x.decision.CopySource, "%25") {
		return errTwice
	}
	if x.server.exact {
		return nil
	}
	source, _, _ := strings.Cut(x.decision.CopySource, "?")
	source, _ = url.PathUnescape(source) // it was escaped by the sidecar
	_, source, _ = strings.Cut(source, "/")
	for _, key := range []string{x.decision.Key, source} {
		if x.server.mistakes(key) {
			return errAmbiguous
		}
	}
	if x.decision.Key == "" && s3.ListsDotted(x.in.RequestURI) {
		return errAmbiguous
	}
	for i := range x.listed {
		if o := &x.listed[i]; o.refusal == nil && x.server.mistakes(o.key) {
			o.refusal = errAmbiguous
		}
	}
	return nil
}

var errAmbiguous = refusal(sigv4.InvalidArgument, http.StatusBadRequest,
	"The key has a backslash, an empty segment, or a . or .. segment, so the S3 server could resolve it to another object. If the server does not normalize keys, the gateway's setting exact_keys allows such keys.")

var errTwice = refusal(sigv4.InvalidArgument, http.StatusBadRequest,
	"The key of the copy source has a percent sign, so the S3 server could resolve it to another object. Copy the object in a single request, or download it and upload it in parts.")

// copiesPart reports whether a copy becomes a part of an upload.
func (x *exchange) copiesPart() bool {
	return x.decision.CopySource != "" && x.isPart()
}

// isPart reports whether the request is about an upload in parts.
func (x *exchange) isPart() bool { return x.in.URL.RawQuery != "" && x.in.URL.Query().Has("uploadId") }

// mistakes reports whether the server may take a key for another.
func (d *dialect) mistakes(key string) bool {
	return ambiguous(key) || d.turnsBackslashes() && strings.Contains(key, `\`)
}

// ambiguous reports whether a key is no clean path. A slash may end it.
func ambiguous(key string) bool {
	if !strings.Contains(key, "//") && !strings.Contains(key, "./") && !strings.HasPrefix(key, "/") && !strings.HasSuffix(key, ".") {
		return false // as nearly all are
	}
	for segment := range strings.SplitSeq(strings.TrimSuffix(key, "/"), "/") {
		if segment == "" || segment == "." || segment == ".." {
			return true
		}
	}
	return false
}
