package gateway

import (
	"context"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar"
)

// lacksFolders is a sidecar that cannot evaluate folders.
type lacksFolders struct{ Sidecar }

func (s lacksFolders) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	if len(q.Folders) > 0 {
		d.Refusal = errFoldersUnsupported
		return
	}
	s.Sidecar.AuthorizeObjects(ctx, q, d, each)
}

func TestATargetBucketIsRejectedIfTheSidecarCannotCheckIt(t *testing.T) {
	t.Parallel()
	const document = "<BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket></LoggingEnabled></BucketLoggingStatus>"
	who := user(t, "logs-unchecked", everything)
	settle(t)
	behind := new(server)
	address := front(t, behind, func(c *Config) { c.Sidecar = lacksFolders{c.Sidecar} })
	status, text := send(t, request(t, who, "PUT", address, "/lab?logging", sigv4.HexBody([]byte(document)), strings.NewReader(document)))
	if status != 501 || !strings.Contains(text, "The sidecar is older") {
		t.Errorf("got %d %s", status, text)
	}
	for _, got := range behind.got {
		if got.method == "PUT" {
			t.Errorf("the server has received %+v", got)
		}
	}
}
