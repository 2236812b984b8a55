package gateway

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestABlockOfPublicAccessHolds for strangers, whoever asks about them: a gateway with a sidecar of
// its own, or one that asks as proxies do.
func TestABlockOfPublicAccessHolds(t *testing.T) {
	t.Parallel()
	as, nobody := user(t, "blocker", everything), sigv4.Credentials{}
	behind := &server{}
	s := &shelf{buckets: map[string]bool{"fair": true, "fair/a": true}}
	behind.answer = s.answer
	open := front(t, behind, withStore(t))
	asking := front(t, behind, withStore(t), func(c *Config) { c.Sidecar = overSocket(t) })
	const target, block = "/fair?publicAccessBlock", "<PublicAccessBlockConfiguration><%s>true</%[1]s></PublicAccessBlockConfiguration>"
	for _, step := range []struct {
		name, method, target, body string
		status, stranger           int
	}{
		{"a public policy", "PUT", "/fair?policy", fmt.Sprintf(publicRead, "fair"), 204, 200},
		{"a block of ACLs alone", "PUT", target, fmt.Sprintf(block, "BlockPublicAcls"), 200, 200},
		{"a block", "PUT", target, fmt.Sprintf(block, "RestrictPublicBuckets"), 200, 403},
		{"the policy again", "PUT", "/fair?policy", fmt.Sprintf(publicRead, "fair"), 204, 403},
		{"the block is shown", "GET", target, "", 200, 403},
		{"no policy", "DELETE", "/fair?policy", "", 204, 403},
		{"no new policies for everybody", "PUT", target, fmt.Sprintf(block, "BlockPublicPolicy"), 200, 403},
		{"a new policy for everybody", "PUT", "/fair?policy", fmt.Sprintf(publicRead, "fair"), 403, 403},
		{"no block", "DELETE", target, "", 204, 403},
		{"a policy without block", "PUT", "/fair?policy", fmt.Sprintf(publicRead, "fair"), 204, 200},
		{"a block where there is no bucket", "PUT", "/foul?publicAccessBlock", fmt.Sprintf(block, "BlockPublicAcls"), 404, 200},
	} {
		if status, body := send(t, request(t, as, step.method, open, step.target, sigv4.UnsignedPayload, strings.NewReader(step.body))); status != step.status {
			t.Fatalf("%s: %d %s, want %d", step.name, status, body, step.status)
		}
		for _, front := range []string{open, asking} {
			if status, body := send(t, request(t, nobody, "GET", front, "/fair/a", "", nil)); status != step.stranger {
				t.Errorf("%s: a stranger gets %d %s, want %d", step.name, status, body, step.stranger)
			}
			if status, body := send(t, request(t, as, "GET", front, "/fair/a", sigv4.UnsignedPayload, nil)); status != 200 {
				t.Errorf("%s: the owner gets %d %s", step.name, status, body)
			}
		}
	}
}
