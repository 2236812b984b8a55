package middleware

import (
	"context"
	"net/http"
)

// traceHeaders are the headers of W3C Trace Context. The gateway forwards only the headers of the S3 API.
var traceHeaders = [...]string{"Traceparent", "Tracestate"}

// clientInfo has the parts of a client's request that bypass the gateway on their way to the handler.
type clientInfo struct {
	address string
	trace   [len(traceHeaders)][]string
}

type clientInfoKey struct{}

func withClientInfo(r *http.Request) *http.Request {
	info := clientInfo{address: r.RemoteAddr}
	for i, name := range traceHeaders {
		info.trace[i] = r.Header[name]
	}
	return r.WithContext(context.WithValue(r.Context(), clientInfoKey{}, info))
}

// restoreClientInfo completes a request that the gateway has built. Background requests have no client.
func restoreClientInfo(r *http.Request) {
	info, _ := r.Context().Value(clientInfoKey{}).(clientInfo)
	r.RemoteAddr = info.address
	for i, name := range traceHeaders {
		for _, value := range info.trace[i] {
			r.Header.Add(name, value)
		}
	}
}
