package head

import (
	"net/http"
	"strconv"
)

// FromHTTP returns the method, target and header fields of r as a net/http server received it, or as a client is about to
// send it. The fields are appended to buf[:0].
func FromHTTP(r *http.Request, buf []Header) (method, target string, headers []Header) {
	host := r.Host
	if host == "" {
		host = r.URL.Host
	}
	headers = append(buf[:0], Header{"Host", host})
	haveLength := false
	for name, values := range r.Header {
		switch name {
		case "Host":
			continue
		case "Content-Length":
			haveLength = true
		}
		for _, value := range values {
			headers = append(headers, Header{name, value})
		}
	}
	if !haveLength && r.ContentLength > 0 {
		headers = append(headers, Header{"Content-Length", strconv.FormatInt(r.ContentLength, 10)})
	}
	for _, coding := range r.TransferEncoding {
		headers = append(headers, Header{"Transfer-Encoding", coding})
	}
	target = r.RequestURI
	if target == "" {
		target = r.URL.RequestURI()
	}
	return r.Method, target, headers
}
