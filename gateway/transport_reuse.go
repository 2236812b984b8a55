package gateway

import (
	"errors"
	"io"
	"math"
	"net/http"
)

// MinIO keeps a connection open after a body has timed out, and responds to every later request on it with 499. Those are the
// requests of other clients, so the gateway does not reuse a connection that may be in that state.

// statusClientClosed is the status with which a server reports that it considers the connection closed.
const statusClientClosed = 499

var errClientClosed = errors.New("the server returned 499")

// roundTrip sends a signed request. It turns status 499 into [errClientClosed], and closes that connection.
func (s *backendServer) roundTrip(out *http.Request) (*http.Response, error) {
	response, err := s.config.Transport.RoundTrip(out)
	if err != nil || response.StatusCode != statusClientClosed {
		return response, err
	}
	// A transport closes the connection of an unread body only if the body is large.
	response.ContentLength = math.MaxInt64
	response.Body.Close()
	if pool, ok := s.config.Transport.(interface{ CloseIdleConnections() }); ok && response.Body == http.NoBody {
		pool.CloseIdleConnections()
	}
	return nil, errClientClosed
}

// CloseIdleConnections closes those of the next transport. direct itself retains no connection after a 499.
func (d *direct) CloseIdleConnections() { d.next.CloseIdleConnections() }

// roundTrip is [backendServer.roundTrip], and retires the connection after a 5xx response to a streamed body. body may be nil.
func (x *exchange) roundTrip(out *http.Request, body *stoppableBody) (*http.Response, error) {
	for {
		x.conn = nil
		response, err := x.backend.roundTrip(out)
		switch {
		case x.conn == nil: // the request has no streamed body, or no connection of [NewTransport]
		case err == nil && response.StatusCode >= http.StatusInternalServerError:
			x.conn.isRetired.Store(true)
			response.Body = retiredBody{response.Body, x.conn}
		case err != nil && err != errClientClosed && x.conn.isRetired.Load() && body.left == out.ContentLength:
			continue // the transport has passed on a connection that another request retired, and nothing was sent
		}
		return response, err
	}
}

// retiredBody is the last response body of a connection.
type retiredBody struct {
	io.ReadCloser
	conn *bulkConn
}

// Close implements [io.Closer].
func (b retiredBody) Close() error {
	b.conn.Close()
	return b.ReadCloser.Close()
}
