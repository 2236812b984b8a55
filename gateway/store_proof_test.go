package gateway

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/forwarded"
)

var errNotConnected = errors.New("not connected")

func TestNoCallReachesTheStoreWithoutTheGatewaysProof(t *testing.T) {
	t.Parallel()
	worldOf(t)
	for _, name := range []string{"an IAM call", "a bucket call"} {
		for failures, want := range map[int32]int{2: http.StatusOK, 1 << 30: http.StatusServiceUnavailable} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				var fetches, calls atomic.Int32
				node := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
					calls.Add(1)
					if proof := r.Header.Get(forwarded.ProofHeader); proof != "proof" {
						t.Errorf("the node gets the proof %q, so it takes the gateway for the client", proof)
					}
				}))
				defer node.Close()
				front := front(t, &server{}, func(c *Config) {
					c.Store = &url.URL{Scheme: "http", Host: node.Listener.Addr().String()}
					c.FetchProof = func(context.Context) (string, error) {
						if fetches.Add(1) <= failures {
							return "", errNotConnected
						}
						return "proof", nil
					}
				})
				r := request(t, worldOf(t).root, "GET", front, "/bucket?policy", sigv4.UnsignedPayload, nil)
				if name == "an IAM call" {
					r = request(t, sigv4.Credentials{}, "POST", front, "/", "", nil, "Content-Type", "application/x-www-form-urlencoded")
				}
				if status, text := send(t, r); status != want || (calls.Load() == 1) != (want == http.StatusOK) {
					t.Errorf("after %d failed fetches: %d %s, and %d calls; want %d", failures, status, text, calls.Load(), want)
				}
			})
		}
	}
}

func TestAProofOutlastsAnOutageUntilItExpires(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var failure error
		g, err := New(Config{Sidecar: lenient{}, Backend: backend("own"), Store: backend("node"), Key: sigv4.Credentials{AccessKeyID: backendKey},
			FetchProof: func(context.Context) (string, error) { return "proof", failure }})
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []bool{true, true, false} {
			if got := g.awaitProof(t.Context()); got != want {
				t.Errorf("at %s: %v, want %v", time.Now().Format(time.TimeOnly), got, want)
			}
			failure = errNotConnected
			<-time.After(proofLifetime - time.Minute)
		}
	})
}
