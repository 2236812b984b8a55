package gateway

import (
	"context"
	"fmt"
	"net/http"
	"strings"
)

// bucketsHeader is the field in which the store hears which buckets the S3 server has, each with when it was made. It has
// no record of those that were there before the gateway.
const bucketsHeader = "X-Doorward-Buckets"

// informing tells the store of the buckets when a console of MinIO's asks for them.
type informing struct {
	http.RoundTripper
	gateway *Gateway
}

// RoundTrip has the store answer twice: the S3 server is asked only for those who have proved to the store who they are.
func (i informing) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := i.RoundTripper.RoundTrip(r)
	if err != nil || answer.StatusCode != http.StatusOK || !strings.HasPrefix(r.URL.Opaque, minioAdmin) || !strings.HasSuffix(r.URL.Opaque, "/accountinfo") {
		return answer, err
	}
	informed, err := i.inform(r)
	if err != nil {
		i.gateway.config.Logger.Warn("cannot tell the store which buckets the S3 server has", "reason", err)
		return answer, nil
	}
	answer.Body.Close()
	return informed, nil
}

// inform sends a request with the buckets. The store refuses more than fit into a header, 1 MiB.
func (i informing) inform(r *http.Request) (*http.Response, error) {
	known, err := i.gateway.bucketsForStore(r.Context())
	if err != nil {
		return nil, err
	}
	r = r.Clone(r.Context())
	r.Header.Set(bucketsHeader, known)
	answer, err := i.RoundTripper.RoundTrip(r)
	if err == nil && answer.StatusCode != http.StatusOK {
		answer.Body.Close()
		return nil, fmt.Errorf("the store answers %s", answer.Status)
	}
	return answer, err
}

func (g *Gateway) bucketsForStore(ctx context.Context) (string, error) {
	all, err := g.allBuckets(ctx)
	if err != nil {
		return "", fmt.Errorf("list the buckets of the S3 server: %w", err)
	}
	names := make([]string, len(all))
	for n, b := range all {
		names[n] = b.Name + "=" + b.CreationDate
	}
	return strings.Join(names, ","), nil
}
