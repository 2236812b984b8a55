package extauthz

import (
	"encoding/xml"
	"net/http"
	"net/url"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar/protocol"
)

var errDotted = &sigv4.Error{
	Code: sigv4.InvalidArgument, Status: http.StatusBadRequest,
	Message: "A key has a segment that is . or .., which the S3 server could resolve to another folder.",
}

// dotted reports whether a request has a key with a "." or ".." segment: in its path, in the copy source, in the
// parameters of a listing, or in a list of objects to delete.
func dotted(q *protocol.Check) bool {
	path, _, _ := strings.Cut(q.Target, "?")
	names := []string{path}
	for _, h := range q.Headers {
		if strings.EqualFold(h.Name, "X-Amz-Copy-Source") {
			names = append(names, h.Value)
		}
	}
	for _, name := range names {
		name, _, _ = strings.Cut(name, "?")
		decoded, err := url.PathUnescape(name)
		if s3.Dotted(name) || err == nil && s3.Dotted(decoded) {
			return true
		}
	}
	var list struct {
		Object []struct{ Key string }
	}
	if q.HasBody && xml.Unmarshal([]byte(q.Body), &list) == nil { // the sidecar rejects a malformed list
		for _, o := range list.Object {
			if s3.Dotted(o.Key) {
				return true
			}
		}
	}
	return strings.Count(strings.Trim(path, "/"), "/") == 0 && s3.ListsDotted(q.Target)
}
