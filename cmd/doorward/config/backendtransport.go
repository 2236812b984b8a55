package config

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/internal/textfile/pemfile"
)

// NewBackendTransport returns a transport that trusts the system's certificate authorities, and those in a file if one is named.
func NewBackendTransport(server *url.URL, authorities string) (*http.Transport, error) {
	transport := gateway.NewTransportTo(server)
	if authorities == "" {
		return transport, nil
	}
	roots, err := pemfile.PoolWithSystem(authorities)
	if err != nil {
		return nil, fmt.Errorf("backend_authorities: %w", err)
	}
	transport.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	return transport, nil
}
