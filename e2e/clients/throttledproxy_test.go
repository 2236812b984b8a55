package clients_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar/protocol"
)

// Clients back off for SlowDown, and an operator must not take a rate limit for a sidecar that is down.
func TestProxiesPassOnTheErrorOfARateLimit(t *testing.T) {
	t.Parallel()
	const user = "throttled-at-proxy"
	call(t, inside, inside.root, nil, "iam", "CreateUser", input{"UserName": user})
	call(t, inside, inside.root, nil, "iam", "PutUserPolicy", input{"UserName": user, "PolicyName": "p", "PolicyDocument": wide})
	must(t, clients.Doorward(t.Context(), inside.Site, inside.root, "user", "limit", user, "--requests-per-second", "1"))
	key := createKey(t, inside, user)
	for _, p := range []deployed{nginx, caddy, haproxy} {
		url := p.start(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		var got string
		wait.Until(t, "a request is throttled", func() bool {
			for range 300 { // more than can wait
				insideAuthorizer.Turn(&protocol.Turn{AccessKey: key.AccessKey, Requests: 1})
			}
			got = ask(t, url, signer(key), http.MethodGet, "/bucket/a")
			return strings.HasPrefix(got, "503")
		})
		if got != "503 SlowDown" {
			t.Errorf("%s responds with %s", p.program, got)
		}
	}
}
