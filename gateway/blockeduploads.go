package gateway

import (
	"crypto/tls"
	"net/http"
	"net/http/httptrace"
	"time"

	"github.com/doorward/doorward/iam"
)

// The gateway cannot see that the client of a blocked upload has left, so such uploads hold their sockets and buffers until
// serverTimeout. These limits leave enough of both for the other servers.
const (
	blockedAfter      = 2 * time.Second // without an accepted byte
	maxBlockedUploads = 32
)

// admitUpload rejects a streamed upload to a server that hangs. Otherwise it changes out so that it is counted while it is blocked.
func (s *backendServer) admitUpload(out *http.Request) error {
	if s.blockedUploads.Load() >= maxBlockedUploads && s.unreachable.get() != nil {
		return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server is unavailable. Please try again.")
	}
	*out = *out.WithContext(httptrace.WithClientTrace(out.Context(), &httptrace.ClientTrace{GotConn: s.gotConn}))
	return nil
}

func (s *backendServer) watchConn(got httptrace.GotConnInfo) {
	conn := got.Conn
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	if bulk, ok := conn.(*bulkConn); ok {
		bulk.blocked.Store(&s.blockedUploads)
	}
}
