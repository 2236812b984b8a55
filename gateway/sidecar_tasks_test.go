package gateway

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	feed "github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/wait"
)

func TestAGatewayRunsTheTasksOfItsSidecar(t *testing.T) {
	authorizer := worldOf(t).authorizer
	for address, kind := range map[string]Sidecar{"inside:1": Inside{authorizer}, "socket:1": overSocket(t)} {
		g, err := New(Config{Sidecar: kind, Backend: backend("tasks"), Region: "us-east-1", Key: sigv4.Credentials{AccessKeyID: backendKey, Secret: "secret"},
			Transport: everyBucketExists{}})
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		var serving sync.WaitGroup
		serving.Go(func() { g.ServeTasks(ctx, address) })
		for task, want := range map[string]string{
			`{"locate":{"bucket":"photos"}}`: `"copies":[{"backend":"main","exists":true}]`,
			`{"compare":{"target":"ceph"}}`:  "does not have both S3 servers",
			`{"future":{}}`:                  "upgrade it",
			`{`:                              `"error"`,
		} {
			var results []feed.GatewayResult
			wait.Until(t, "the gateway polls", func() bool {
				results = authorizer.AskGateways(ctx, feed.AskGateways{Gateway: address, Task: task, Timeout: 60_000})
				return len(results) > 0
			})
			if len(results) != 1 || !strings.Contains(results[0].Body, want) {
				t.Errorf("%s, %s: %+v", address, task, results)
			}
		}
		stop()
		serving.Wait()
	}
}

type everyBucketExists struct{}

func (everyBucketExists) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}
