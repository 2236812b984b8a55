package gateway

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/sidecar"
)

// withPOSIX is a sidecar whose callers have POSIX IDs.
type withPOSIX struct {
	Sidecar
	isApproved bool
}

func (s withPOSIX) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	s.Sidecar.AuthorizeObjects(ctx, q, d, each)
	d.POSIX, d.POSIXApproved = &iam.POSIX{UID: 1001, GID: 1002}, s.isApproved
}

func TestOnlyApprovedPOSIXIDsReachTheFileServer(t *testing.T) {
	t.Parallel()
	writer := user(t, "file-writer", everything)
	tagReader := user(t, "file-tag-reader", everything+`,"Condition":{"Null":{"s3:ExistingObjectTag/secret":"true"}}`) // its decision queries the server
	for method, as := range map[string]sigv4.Credentials{"PUT": writer, "GET": tagReader} {
		for _, isApproved := range []bool{true, false} {
			behind := &server{answer: func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("<Tagging/>")) }}
			front := front(t, behind, func(c *Config) { c.Sidecar, c.sharedFiles = withPOSIX{c.Sidecar, isApproved}, true })
			status, text := send(t, request(t, as, method, front, "/bucket/k", sigv4.UnsignedPayload, nil, fileprotocol.OwnerHeader, "0:0"))
			wantOwner := ""
			if isApproved {
				wantOwner = "1001:1002"
			}
			if isApproved != (status == http.StatusOK) || isApproved != (behind.forwarded() == 1) || !isApproved && !strings.Contains(text, "not approved") {
				t.Errorf("%s, approved: %v: %d %s, forwarded %d times", method, isApproved, status, text, behind.forwarded())
			}
			for _, got := range behind.got {
				if owner := got.header.Get(fileprotocol.OwnerHeader); owner != wantOwner {
					t.Errorf("%s, approved: %v: the file server gets %s %s as %q, want %q", method, isApproved, got.method, got.target, owner, wantOwner)
				}
			}
		}
	}
}
