package gateway

import (
	"iter"
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz/s3"
)

// hopByHop are the response headers that describe the connection to the backend.
var hopByHop = [...]string{
	"Alt-Svc", "Connection", "Keep-Alive", "Proxy-Authenticate", "Proxy-Authentication-Info", "Proxy-Authorization", "Proxy-Connection",
	"Te", "Trailer", "Transfer-Encoding", "Upgrade",
}

// connectionOptions yields the headers that the Connection header declares hop-by-hop.
func connectionOptions(header http.Header) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, line := range header["Connection"] {
			for name := range strings.SplitSeq(line, ",") {
				name = strings.TrimSpace(name)
				if !strings.EqualFold(name, "keep-alive") && !yield(http.CanonicalHeaderKey(name)) {
					return
				}
			}
		}
	}
}

// dropHopByHop removes the hop-by-hop headers of a response.
func dropHopByHop(header http.Header) {
	for name := range connectionOptions(header) {
		delete(header, name)
	}
	for _, name := range hopByHop {
		delete(header, name)
	}
}

// dropConnectionOptions removes the headers of a request that its Connection header declares hop-by-hop and that would
// otherwise be forwarded. It runs before authorization, so that no header satisfies a policy and then disappears.
func dropConnectionOptions(header http.Header) {
	for name := range connectionOptions(header) {
		if s3.SendsHeader(name) {
			delete(header, name)
		}
	}
}
