package gateway

import (
	"crypto/tls"
	"net/http"
	"net/http/httptrace"
	"time"

	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
)

// The gateway cannot see that the client of a blocked upload has left, so such uploads hold their sockets and buffers until
// serverTimeout. These limits leave enough of both for the other servers.
const (
	blockedAfter      = 2 * time.Second // without an accepted byte
	maxBlockedUploads = 32
)

// admitUpload rejects a streamed upload to a server that hangs. Otherwise it changes out so that it is counted while it is blocked.
func (x *exchange) admitUpload(out *http.Request, body *stoppableBody) error {
	if s := x.backend; s.blockedUploads.Load() >= maxBlockedUploads && s.unreachable.get() != nil {
		return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server is unavailable. Please try again.")
	}
	body.trace.GotConn = x.watchConn
	*out = *out.WithContext(httptrace.WithClientTrace(out.Context(), &body.trace))
	return nil
}

// watchConn prepares the connection that the transport has chosen for a streamed body.
func (x *exchange) watchConn(got httptrace.GotConnInfo) {
	conn := got.Conn
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	bulk, ok := conn.(*bulkConn)
	if !ok {
		return
	}
	x.conn = bulk
	bulk.blocked.Store(&x.backend.blockedUploads)
	if x.server.Has(compat.StoresTruncatedUploads) { // it takes an orderly close for the end of the body
		bulk.resetOnClose()
	}
}
