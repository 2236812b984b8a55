package gateway

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestOnlyTheGatewayTellsTheStoreWhatTheServerHas has a tenant send its calls to the store itself, and tell the
// gateway what a gateway tells the store.
func TestOnlyTheGatewayTellsTheStoreWhatTheServerHas(t *testing.T) {
	t.Parallel()
	for name, sidecar := range map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
		t.Run(name, func(t *testing.T) {
			root, _, id := tenant(t, "witness "+name)
			s, own := &shelf{buckets: map[string]bool{"old-photos": true}}, "/own-"+name
			front := front(t, &server{answer: s.answer}, withStore(t), func(c *Config) { c.Sidecar = sidecar })
			ask := func(step, method, at, path string, want int, fields ...string) {
				t.Helper()
				settle(t)
				if status, text := send(t, request(t, root, method, at, path, sigv4.HexBody(nil), http.NoBody, fields...)); status != want {
					t.Errorf("%s: %d %s, want %d", step, status, text, want)
				}
			}
			recorded := func(path string, want bool) {
				t.Helper()
				if b, ok := worldOf(t).node.View().Bucket(strings.Trim(path, "/")); ok != want || ok && b.Account != id {
					t.Errorf("the record of %s is %+v, want one: %v", path, b, want)
				}
			}
			ask("an old bucket at the store", "PUT", worldOf(t).iam, "/old-photos", 403)
			ask("its confirmation at the store", "PUT", worldOf(t).iam, "/old-photos", 403, stateHeader, "created")
			ask("its end at the store, which has no record", "DELETE", worldOf(t).iam, "/old-photos", 403, stateHeader, "deleted")
			ask("an old bucket at the gateway", "PUT", front, "/old-photos", 409, "X-Doorward-Bucket", "refused")
			recorded("/old-photos", false)
			ask("a new bucket", "PUT", front, own, 200, "X-Doorward-Witness", "00")
			recorded(own, true)
			ask("its end at the store", "DELETE", worldOf(t).iam, own, 403)
			for _, state := range []string{"deleted", "missing", "absent"} {
				ask("its end at the store, as "+state, "DELETE", worldOf(t).iam, own, 403, stateHeader, state)
			}
			recorded(own, true)
			ask("its end at the gateway", "DELETE", front, own, 204)
			recorded(own, false)
		})
	}
}
