package gateway

import (
	"bufio"
	"bytes"
	"encoding/xml"
	"io"
	"net/http"
)

// maxCompleted is the maximum size in bytes of a CompleteMultipartUpload response.
const maxCompleted = 1 << 20

// completionBody is a CompleteMultipartUpload response body whose Location is rewritten to the URL that the client used. The
// S3 server returns its own address there, and applications store the value. Some servers send whitespace as a keepalive
// until the object is complete; it is forwarded without delay.
type completionBody struct {
	io.Closer
	from    *bufio.Reader
	address string
	text    io.Reader // the rewritten document from its root element on; nil until that element arrives
}

func newCompletionBody(body io.ReadCloser, address string) *completionBody {
	return &completionBody{Closer: body, from: bufio.NewReader(body), address: address}
}

// rewriteLocation rewrites the Location of a successful CompleteMultipartUpload response.
func (x *exchange) rewriteLocation(r *http.Response) {
	if x.in.Method != http.MethodPost || !x.guard.IsPart() || r.StatusCode != http.StatusOK {
		return
	}
	r.Body = newCompletionBody(r.Body, originOf(x.in)+x.in.URL.EscapedPath())
	r.ContentLength = -1
	delete(r.Header, "Content-Length")
}

// Read implements [io.Reader].
func (c *completionBody) Read(p []byte) (int, error) {
	if c.text != nil {
		return c.text.Read(p)
	}
	first, err := c.from.Peek(1)
	if err != nil {
		return 0, err
	}
	if first[0] == '<' {
		if start, _ := c.from.Peek(2); string(start) != "<?" {
			text, err := io.ReadAll(io.LimitReader(c.from, maxCompleted))
			if err != nil {
				return 0, err
			}
			c.text = bytes.NewReader(replaceLocation(text, c.address))
			return c.text.Read(p)
		}
	}
	here, _ := c.from.Peek(c.from.Buffered())
	if next := bytes.IndexByte(here[1:], '<'); next >= 0 {
		here = here[:next+1]
	}
	n := copy(p, here)
	_, err = c.from.Discard(n)
	return n, err
}

// replaceLocation replaces the content of the Location element, if text has one.
func replaceLocation(text []byte, address string) []byte {
	before, rest, begins := bytes.Cut(text, []byte("<Location>"))
	_, after, ends := bytes.Cut(rest, []byte("</Location>"))
	if !begins || !ends {
		return text
	}
	var out bytes.Buffer
	out.Write(before)
	out.WriteString("<Location>")
	_ = xml.EscapeText(&out, []byte(address)) // writes to a bytes.Buffer cannot fail
	out.WriteString("</Location>")
	out.Write(after)
	return out.Bytes()
}

// flushWriter is a ResponseWriter that flushes after each write.
type flushWriter struct{ http.ResponseWriter }

func (p flushWriter) Write(text []byte) (int, error) {
	n, err := p.ResponseWriter.Write(text)
	if err == nil {
		err = http.NewResponseController(p.ResponseWriter).Flush()
	}
	return n, err
}
