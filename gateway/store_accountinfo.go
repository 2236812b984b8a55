package gateway

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// bucketsHeader is the header that sends the store the S3 server's buckets and their creation dates. The store has
// no record of buckets that predate the gateway.
const bucketsHeader = "X-Doorward-Buckets"

// accountInfoTransport is a transport that adds the bucket list to MinIO accountinfo requests, which MinIO consoles send.
type accountInfoTransport struct {
	http.RoundTripper
	gateway *Gateway
}

// RoundTrip sends an accountinfo request twice, so that the S3 server is queried only after the store has authenticated the caller.
func (i accountInfoTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := i.RoundTripper.RoundTrip(r)
	if err != nil || answer.StatusCode != http.StatusOK || !strings.HasPrefix(r.URL.Opaque, minioAdmin) || !strings.HasSuffix(r.URL.Opaque, "/accountinfo") {
		return answer, err
	}
	informed, err := i.resendWithBuckets(r)
	if err != nil {
		i.gateway.config.Logger.Warn("cannot send the S3 server's bucket list to the store", "reason", err)
		return answer, nil
	}
	answer.Body.Close()
	return informed, nil
}

// resendWithBuckets resends r with the bucket list. The store rejects a list that exceeds the header limit of 1 MiB.
func (i accountInfoTransport) resendWithBuckets(r *http.Request) (*http.Response, error) {
	known, err := i.gateway.bucketsForStore(r.Context())
	if err != nil {
		return nil, err
	}
	r = r.Clone(r.Context())
	r.Header.Set(bucketsHeader, known)
	answer, err := i.RoundTripper.RoundTrip(r)
	if err == nil && answer.StatusCode != http.StatusOK {
		answer.Body.Close()
		return nil, fmt.Errorf("the store returned %s", answer.Status)
	}
	return answer, err
}

func (g *Gateway) bucketsForStore(ctx context.Context) (string, error) {
	lists, failures := g.listEach(ctx)
	if err := errors.Join(failures...); err != nil {
		return "", fmt.Errorf("list the buckets of the S3 server: %w", err)
	}
	var names []string
	for n, list := range lists {
		for _, b := range list {
			if g.isServedFrom(ctx, b.Name, g.all[n]) {
				names = append(names, b.Name+"="+b.CreationDate)
			}
		}
	}
	return strings.Join(names, ","), nil
}

// isServedFrom reports whether a bucket of a server is the one that clients reach.
func (g *Gateway) isServedFrom(ctx context.Context, bucket string, s *backendServer) bool {
	if len(g.all) == 1 {
		return true
	}
	p, err := g.locate(ctx, bucket)
	return err == nil && (p.Backend == s.config.Name || !p.IsNamed && s == g.first)
}
