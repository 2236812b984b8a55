package gateway

import (
	"net/http"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// isAnonymousRead reports whether the request is an unsigned GET or HEAD.
func (x *exchange) isAnonymousRead() bool {
	if x.in.Method != http.MethodGet && x.in.Method != http.MethodHead {
		return false
	}
	claim, err := streaming.Parse(&x.signedRequest, iam.At(time.Now()))
	return err == nil && claim.Kind() == sigv4.Anonymous
}

// checkNotFound returns the 404 error that a denied caller gets instead of the denial, or nil. Like S3, it reports a
// missing bucket to every caller, and a missing object to an anonymous caller who is allowed to list the bucket.
func (x *exchange) checkNotFound() error {
	d := &x.decision
	if d.Bucket == "" || d.Action == "s3:CreateBucket" || d.Refusal != nil && d.Refusal.Code != iam.AccessDenied {
		return nil
	}
	if p := &d.Placement; p.IsNamed && p.Backend == "" {
		return confine.ErrNoSuchBucket
	}
	if exists, err := x.bucketExists(); err != nil {
		return nil // the denial applies even if the server fails
	} else if !exists {
		return confine.ErrNoSuchBucket
	}
	before, isObject := strings.CutSuffix(x.in.URL.Path, d.Key)
	if d.Key == "" || !isObject || confine.IsUncleanPath(d.Key) || !x.isAnonymousRead() {
		return nil
	}
	list, listing := x.authzRequest, sidecar.Decision{}
	list.Method, list.Target = http.MethodGet, before+"?list-type=2"
	x.askForClients(&list.Remote, &list.Secure, func(bool) bool {
		x.gateway.config.Sidecar.AuthorizeObjects(x.in.Context(), &list, &listing, func(*sidecar.Decision) {})
		return listing.Allowed()
	})
	if !listing.Allowed() || listing.Bucket != d.Bucket || listing.Key != "" {
		return nil
	}
	if response, err := x.queries().Head(confine.Object{Bucket: d.Bucket, Key: d.Key}, nil); err != nil || response.Status != http.StatusNotFound {
		return nil
	}
	return confine.ErrNoSuchKey
}
