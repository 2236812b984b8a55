package gateway

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// noting keeps what the last question wants to see.
type noting struct {
	Sidecar
	least iam.Index
}

func (n *noting) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	n.least = q.MinIndex
	n.Sidecar.AuthorizeObjects(ctx, q, d, each)
}

// TestTenantsReadTheirOwnChanges has a tenant, who is told no index, change a policy through the gateway: requests
// that follow are decided with it, and only the request that made the change asks the store.
func TestTenantsReadTheirOwnChanges(t *testing.T) {
	t.Parallel()
	_, member, _ := tenant(t, "readers")
	for name, over := range map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
		asked := &noting{Sidecar: over}
		s := &shelf{buckets: map[string]bool{}}
		front := front(t, &server{answer: s.answer}, withStore(t), func(c *Config) { c.Sidecar = asked })
		ask := func(method, path, body string) {
			t.Helper()
			if status, text := send(t, request(t, member, method, front, path, sigv4.HexBody([]byte(body)), strings.NewReader(body))); status >= 300 {
				t.Fatalf("%s: %s %s: %d %s", name, method, path, status, text)
			}
		}
		bucket := "readers-" + name
		ask("PUT", "/"+bucket, "")
		refused := worldOf(t).refusals()
		before := worldOf(t).node.View().Index()
		ask("PUT", "/"+bucket+"?policy", fmt.Sprintf(publicRead, bucket))
		after := worldOf(t).node.View().Index() // the audit records of earlier reads can follow the change
		ask("GET", "/"+bucket+"?policy", "")
		if asked.least <= before || asked.least > after {
			t.Errorf("%s: the next request is decided at %d or later, want %d to %d", name, asked.least, before+1, after)
		}
		if worldOf(t).refusals() != refused {
			t.Errorf("%s: what the gateway asks itself counts as a refused request: %+v", name, worldOf(t).authorizer.Refusals(1))
		}
	}
}
