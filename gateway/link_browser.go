package gateway

import (
	"errors"
	"maps"
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// isNavigation reports whether a browser opens the URL as a page. Java's HTTP client also accepts text/html
// first, but not XHTML.
func isNavigation(r *http.Request) bool {
	accept := r.Header.Get("Accept")
	return r.Method == http.MethodGet && (accept == "text/html" || strings.HasPrefix(accept, "text/html,application/xhtml+xml"))
}

// serveExpiredLink sends the error page of links if a browser opens a presigned URL that has expired or whose
// key was revoked. It reports false for any other error or client, which gets the S3 error document.
func (x *exchange) serveExpiredLink(err error) bool {
	e, known := errors.AsType[*sigv4.Error](err)
	if !known || !isNavigation(x.in) || !x.in.URL.Query().Has("X-Amz-Signature") {
		return false
	}
	expired := e.Code == iam.ExpiredToken || e.Reason == iam.ReasonRequestExpired
	ownerDenied := e.Code == iam.AccessDenied && x.decision.KeyExpires != 0 // a link is an expiring service account
	if !expired && !ownerDenied && e.Code != sigv4.InvalidAccessKeyID {
		return false
	}
	x.record.Status, x.record.Code = errLinkExpired.Status, e.Code
	x.setRequestID()
	maps.Copy(x.out.Header(), linkHeaders)
	writeErrorPage(x.out, errLinkExpired.Status, errLinkExpired.Message)
	return true
}

// serveFavicon responds to the request for an icon that browsers send after they open a file, so that it is not
// recorded as a denied listing of the bucket "favicon.ico". It reports false for any other request, including one
// for the object favicon.ico in a virtual-hosted-style bucket.
func (x *exchange) serveFavicon() bool {
	r := x.in
	if r.RequestURI != "/favicon.ico" || r.Method != http.MethodGet || r.Header["Authorization"] != nil || !acceptsIcon(r) {
		return false
	}
	// Only the sidecar knows which host names contain a bucket. It resolves a preflight without recording a denial.
	preflight := sidecar.FromHTTP(r)
	preflight.Method, preflight.SourceRewritten = http.MethodOptions, true
	var d sidecar.Decision
	x.gateway.config.Sidecar.AuthorizeObjects(r.Context(), &preflight, &d, func(*sidecar.Decision) {})
	if d.Bucket != "favicon.ico" || d.Key != "" {
		return false
	}
	x.record.Status = http.StatusNoContent
	x.out.WriteHeader(http.StatusNoContent)
	return true
}

// acceptsIcon reports whether a request comes from a browser that loads an image. Safari accepts any type for icons.
func acceptsIcon(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Accept"), "image/") || strings.HasPrefix(r.UserAgent(), "Mozilla/")
}
