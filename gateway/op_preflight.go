package gateway

import (
	"net/http"
	"strings"

	"github.com/doorward/doorward/gateway/compat"
)

// preflightHeaders are the request headers of a CORS preflight.
var preflightHeaders = [...]string{"Origin", "Access-Control-Request-Method", "Access-Control-Request-Headers"}

// preflight forwards a CORS preflight. Browsers do not sign it, and the server responds according to the bucket's CORS
// rules, as AWS does. The gateway forwards it unsigned too, with only the bucket and [preflightHeaders]. A server that
// ignores the method responds as to a GET, so only the status and the CORS headers are relayed.
func (x *exchange) preflight() error {
	x.in.RequestURI, _, _ = strings.Cut(x.in.RequestURI, "?") // a presigned query belongs to the actual request
	x.requestDecision()                                       // resolves the bucket and key
	d := &x.decision
	x.record.setDecision(d, x.operation, d.Allowed())
	if d.Bucket == "" {
		return newDenialError(d)
	}
	if err := x.detectServer(); err != nil {
		return err
	}
	if err := x.server.CheckBucketName(d.Bucket); err != nil {
		return err
	}
	header := http.Header{"User-Agent": {""}}
	for _, name := range preflightHeaders {
		if values := x.in.Header[name]; values != nil {
			header[name] = values
		}
	}
	out := x.newPreflight(x.server, header)
	if err := x.checkAdminPath(out); err != nil {
		return err
	}
	response, err := x.backend.roundTrip(out)
	if err != nil {
		return x.mapQueryError(err)
	}
	x.relayCORSHeaders(response)
	x.writeHeader(response.StatusCode)
	return nil
}

// addCORSHeaders adds CORS headers to a response that the gateway generated. The server has the bucket's CORS rules,
// so the gateway obtains the headers with a preflight.
func (x *exchange) addCORSHeaders() {
	origin := x.in.Header["Origin"]
	if x.console || origin == nil || x.in.Method == http.MethodOptions {
		return
	}
	target := x.resolveBucket()
	if target.decision.Bucket == "" {
		return
	}
	server, err := target.backend.backendDialect(x.in.Context())
	if err != nil {
		return
	}
	header := http.Header{"User-Agent": {""}, "Origin": origin, "Access-Control-Request-Method": {x.in.Method}}
	told, err := target.backend.roundTrip(target.newPreflight(server, header))
	if err != nil {
		return // send the response without CORS headers
	}
	x.relayCORSHeaders(told)
}

// newPreflight returns a preflight for the bucket of the exchange.
func (x *exchange) newPreflight(server *dialect, header http.Header) *http.Request {
	out := x.newBackendRequest(http.MethodOptions, x.decision.Bucket, "", header, "")
	if server.Has(compat.NeedsPreflightSlash) {
		out.URL.Opaque += "/"
	}
	return out
}

// relayCORSHeaders copies the CORS headers from the response to a preflight, and discards its body.
func (x *exchange) relayCORSHeaders(response *http.Response) {
	response.Body.Close()
	for name, values := range response.Header {
		if isCORSHeader(name) {
			x.out.Header()[name] = values
		}
	}
}

// resolveBucket returns an exchange with the request's bucket and its S3 server. The decision about a rejected signature has
// neither, so they are looked up as for a preflight, which any caller can send.
func (x *exchange) resolveBucket() *exchange {
	if d := &x.decision; d.Bucket != "" || d.Refusal == nil || d.Refusal.Status >= http.StatusInternalServerError {
		return x
	}
	path, _, _ := strings.Cut(x.in.RequestURI, "?")
	preflight := &http.Request{Method: http.MethodOptions, Host: x.in.Host, URL: x.in.URL, RequestURI: path}
	lookup := &exchange{gateway: x.gateway, in: preflight.WithContext(x.in.Context())}
	lookup.requestDecision()
	return lookup
}
