package config

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// probeTimeout bounds each request that tests a key at the S3 server.
const probeTimeout = 5 * time.Second

// resolveColons chooses how to split a line ACCESSKEY:SECRET that has several colons. A secret can contain colons, and
// Swift's access keys have the form ACCOUNT:USER. The line is split at its second colon only if the S3 server rejects the
// split at the first and accepts that one.
func (b *BackendKey) resolveColons(ctx context.Context, first sigv4.Credentials) sigv4.Credentials {
	user, secret, found := strings.Cut(first.Secret, ":")
	if !found || user == "" || secret == "" {
		return first
	}
	second := sigv4.Credentials{AccessKeyID: first.AccessKeyID + ":" + iam.AccessKeyID(user), Secret: secret}
	if status := b.listBuckets(ctx, first); status >= 400 && status < 500 && b.listBuckets(ctx, second) == http.StatusOK {
		return second
	}
	return first
}

// listBuckets returns the status of a ListBuckets request with key, or zero if there is no response.
func (b *BackendKey) listBuckets(ctx context.Context, key sigv4.Credentials) int {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, b.backend.Scheme+"://"+b.backend.Host+"/", nil)
	if err != nil || sigv4.Sign(r, key, b.region, sigv4.S3, sigv4.HexBody(nil), iam.At(time.Now())) != nil {
		return 0
	}
	r.Close = true
	transport, err := NewBackendTransport(r.URL, b.Authorities)
	if err != nil {
		return 0
	}
	response, err := transport.RoundTrip(r)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}
