package doors

import (
	"net"
	"net/http"
	"time"
)

// Bare serves a handler that checks nothing and returns the sidecar's response to an allowed request, until end is called.
func Bare() (address string, end func() error, err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		header := w.Header()
		header.Set("X-Doorward-Index", "1")
		header.Set("X-Auth-Principal", "arn:aws:iam::000000000000:user/user-00000")
		header.Set("X-Auth-Account", "000000000000")
		header.Set("X-Auth-User", "user-00000")
	})}
	go server.Serve(listener) // returns on Close
	return listener.Addr().String(), server.Close, nil
}
