package fileserver

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"runtime/debug"
	"time"

	"github.com/doorward/doorward/fileserver/internal/call"
)

// result is the outcome of an operation that can be slow.
type result struct {
	document *document
	err      error
}

// serveSlowly responds to a slow copy or completion as S3 does: with the status 200, white space, and then the document or the
// error. The headers that run sets are lost then. It gets its own request and headers, because it can outlast this call.
func (x *exchange) serveSlowly(run func(*call.Request, http.Header) (*document, error)) error {
	own, header := x.Request, http.Header{}
	done := make(chan result, 1)
	go func() {
		var r result
		defer func() {
			if failure := recover(); failure != nil { // as net/http does for a handler
				r.err = fmt.Errorf("panic: %v\n%s", failure, debug.Stack())
			}
			done <- r
		}()
		r.document, r.err = run(&own, header)
	}()
	select {
	case r := <-done:
		maps.Copy(x.out.Header, header)
		x.Remarks = own.Remarks
		if r.err != nil {
			return r.err
		}
		return x.write(r.document)
	case <-time.After(x.config.KeepAlive):
	}
	x.set("Content-Type", "application/xml")
	x.out.ContentLength = -1
	x.out.Body = &slowBody{exchange: x, done: done, unread: []byte(xmlDeclaration)}
	return nil
}

// slowBody is the body of a response that has begun before its operation has finished.
type slowBody struct {
	*exchange
	done   chan result // nil once the result has arrived
	unread []byte
}

// Read implements [io.Reader].
func (b *slowBody) Read(p []byte) (int, error) {
	if len(b.unread) == 0 && b.done == nil {
		return 0, io.EOF
	}
	if len(b.unread) == 0 {
		select {
		case r := <-b.done:
			b.finish(r)
		case <-time.After(b.config.KeepAlive):
			b.unread = []byte(" ")
		}
	}
	n := copy(p, b.unread)
	b.unread = b.unread[n:]
	return n, nil
}

func (b *slowBody) finish(r result) {
	b.done = nil
	if r.err != nil {
		b.unread = b.describeError(r.err).AppendS3(nil, "", b.id, "")
	} else {
		b.unread = r.document.finish()
	}
	b.unread = bytes.TrimPrefix(b.unread, []byte(xmlDeclaration))
}

// Close waits for the operation, which continues for the retry of a client that has left. So a shutdown waits for it too.
func (b *slowBody) Close() error {
	if b.done != nil {
		b.finish(<-b.done)
	}
	return nil
}
