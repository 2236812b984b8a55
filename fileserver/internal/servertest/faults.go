package servertest

import (
	"bytes"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
)

// faultDetector is a transport that fails the test at an internal error, whatever the caller does with the response. The server
// responds to a recovered panic with that error too.
type faultDetector struct {
	*http.Transport
	t          testing.TB
	isInjected *atomic.Bool
}

// ExpectFaults allows internal errors for the rest of a test that has injected a fault.
func (c *Client) ExpectFaults() { c.transport.isInjected.Store(true) }

func (d *faultDetector) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := d.Transport.RoundTrip(withPlainBody(r))
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusInternalServerError {
		d.report(r)
	} else if r.Method != http.MethodGet { // a slow copy, a completion and DeleteObjects have their errors in the body
		response.Body = &inspectedBody{ReadCloser: response.Body, onFault: func() { d.report(r) }}
	}
	return response, nil
}

// withPlainBody hides the method WriteTo of a request's body. The SDK closes that body when the response's header arrives, and WriteTo then
// returns io.EOF as an error. If net/http has not yet checked for surplus bytes, it closes the connection in the middle of the response.
func withPlainBody(r *http.Request) *http.Request {
	if r.Body == nil || r.Body == http.NoBody {
		return r
	}
	plain := *r
	plain.Body = struct{ io.ReadCloser }{r.Body}
	return &plain
}

func (d *faultDetector) report(r *http.Request) {
	if !d.isInjected.Load() {
		d.t.Errorf("%s %s: an internal error without an injected fault", r.Method, r.URL.RequestURI())
	}
}

type inspectedBody struct {
	io.ReadCloser
	text    []byte
	onFault func()
}

func (b *inspectedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.text = append(b.text, p[:n]...)
	return n, err
}

func (b *inspectedBody) Close() error {
	if bytes.Contains(b.text, []byte("<Code>InternalError</Code>")) {
		b.onFault()
	}
	return b.ReadCloser.Close()
}
