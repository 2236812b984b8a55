package middleware

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/internal/service"
)

// Serve wraps the server's handler, and serves the listener, with TLS if the server has a TLSConfig. It logs to [slog.Default].
//
// When ctx is done, Serve shuts the server down gracefully, and returns nil. Otherwise it returns the error of [http.Server.Serve].
// In both cases it waits for the running requests, which [http.Server.Close] aborts, and reports their usage. It closes the listener.
func Serve(ctx context.Context, server *http.Server, listener net.Listener, config Config) error {
	defer listener.Close()
	h, err := newHandler(server.Handler, config)
	if err != nil {
		return err
	}
	server.Handler = h
	background := service.Start("middleware", h.run)
	defer background.Stop()

	shutDown := func() { _ = server.Shutdown(context.Background()) } // it fails only to close the listener
	defer shutDown()
	defer context.AfterFunc(ctx, shutDown)()
	if server.TLSConfig != nil {
		err = server.ServeTLS(listener, "", "")
	} else {
		err = server.Serve(listener)
	}
	if ctx.Err() != nil && errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// handler serves the public routes itself, and passes all other requests through the gateway.
type handler struct {
	public  *http.ServeMux
	gateway *gateway.Gateway
	run     func(context.Context) error // the background tasks
}

func newHandler(next http.Handler, config Config) (*handler, error) {
	if _, isWrapped := next.(*handler); isWrapped || next == nil {
		return nil, errors.New("middleware: the server's Handler must be your S3 router, and each call of Serve needs its own server")
	}
	if err := checkPublic(config.Public); err != nil {
		return nil, err
	}
	c, err := config.forGateway(next)
	if err != nil {
		return nil, err
	}
	d, err := newDecider(&config)
	if err != nil {
		return nil, err
	}
	status := d.attach(&c)
	g, err := gateway.New(c)
	if err != nil {
		return nil, fmt.Errorf("middleware: Supports: %w; or %s, %s or %s", err, compat.ConditionalWrites, compat.ExactKeys, compat.FolderObjects)
	}
	return &handler{public: config.Public, gateway: g, run: func(ctx context.Context) error { return d.run(ctx, g, status) }}, nil
}

// checkPublic rejects routes that match an arbitrary key, because no request for an object would be authorized.
func checkPublic(public *http.ServeMux) error {
	if public == nil {
		return nil
	}
	for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPut, http.MethodPost, http.MethodDelete} {
		for depth := range 4 {
			path := strings.Repeat("/any-bucket-or-key", depth+1)
			if _, pattern := public.Handler(&http.Request{Method: method, URL: &url.URL{Path: path}}); pattern != "" {
				return fmt.Errorf("middleware: the pattern %q of Public matches S3 requests for any bucket, which would not be authorized: "+
					"register only routes such as GET /healthz, and make your S3 router the server's Handler", pattern)
			}
		}
	}
	return nil
}

// ServeHTTP implements [http.Handler].
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if h.isPublic(r) {
		h.public.ServeHTTP(w, r)
		return
	}
	h.gateway.ServeHTTP(w, withClientInfo(r))
}

func (h *handler) isPublic(r *http.Request) bool {
	if h.public == nil {
		return false
	}
	_, pattern := h.public.Handler(r)
	return pattern != ""
}
