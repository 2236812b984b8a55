package gateway

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// Origin returns u in the form of a browser's Origin header, which omits the scheme's default port.
func Origin(u *url.URL) string {
	scheme, host := strings.ToLower(u.Scheme), strings.ToLower(u.Host)
	if port := map[string]string{"https": ":443", "http": ":80"}[scheme]; port != "" {
		host = strings.TrimSuffix(host, port)
	}
	return scheme + "://" + host
}

// The request headers that the console is allowed to send, in addition to X-Amz-*, and the response headers that it is
// allowed to read.
var (
	consoleRequestHeaders = []string{
		"authorization", "cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires",
		"if-match", "if-none-match", "range",
	}
	consoleExposedHeaders = "Content-Length, Content-Range, ETag, X-Amz-Delete-Marker, X-Amz-Request-Id, X-Amz-Version-Id, *" // the names of user metadata are not known in advance
)

// applyConsoleCORS reports whether the request comes from the console's origin, and if so sets the CORS headers. The
// console signs with the signed-in user's key, and can reach every bucket regardless of its CORS rules. Those rules
// apply to all other origins.
func (x *exchange) applyConsoleCORS() bool {
	origin := x.in.Header["Origin"]
	if x.console = len(origin) == 1 && slices.Contains(x.gateway.config.Console, origin[0]); x.console {
		header := x.out.Header()
		header["Access-Control-Allow-Origin"] = origin
		header["Access-Control-Expose-Headers"] = []string{consoleExposedHeaders}
		header["Vary"] = []string{"Origin"}
	}
	return x.console
}

// serveOwnPreflight responds to a CORS preflight from the console, or to a request for [linksPath].
func (x *exchange) serveOwnPreflight() {
	var fields []string
	for _, line := range x.in.Header["Access-Control-Request-Headers"] {
		for name := range strings.SplitSeq(strings.ToLower(line), ",") {
			if name = strings.TrimSpace(name); slices.Contains(consoleRequestHeaders, name) || strings.HasPrefix(name, "x-amz-") {
				fields = append(fields, name)
			}
		}
	}
	header := x.out.Header()
	header.Set("Access-Control-Allow-Methods", "GET, HEAD, PUT, POST, DELETE")
	header.Set("Access-Control-Allow-Headers", strings.Join(fields, ", "))
	header.Set("Access-Control-Max-Age", "600")
	x.writeHeader(http.StatusNoContent)
}

// isCORSHeader reports whether a response header controls which origins can read the response.
func isCORSHeader(name string) bool {
	return name == "Vary" || strings.HasPrefix(name, "Access-Control-")
}
