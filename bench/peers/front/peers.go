package front

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"text/template"

	"github.com/doorward/doorward/internal/freeport"
)

// The names of the proxies in a [DataPath].
const (
	Gateway      = "gateway"
	HAProxy      = "HAProxy"
	Nginx        = "nginx"
	SigningNginx = "njs"
	Versitygw    = "versitygw"
)

// Pipes are as large as the gateway's.
const haproxyConfig = `global
  nbthread 1
  maxconn 256
  tune.bufsize {{.BufferSize}}
  tune.pipesize 1048576
  ssl-default-bind-ciphersuites TLS_AES_128_GCM_SHA256
  ssl-default-server-ciphersuites TLS_AES_128_GCM_SHA256
defaults
  mode http
  option splice-request
  option splice-response
  timeout connect 10s
  timeout client 5m
  timeout server 5m
frontend clients
  bind {{.Plain}}
  bind {{.Secure}} ssl crt {{.PEMFile}}
  default_backend s3
backend s3
  http-reuse always
  server s3 {{.Server}} {{if eq .Scheme "https"}}ssl verify none{{end}}
`

// peerSettings are the values in a peer's configuration.
type peerSettings struct {
	BufferSize int               // of HAProxy
	IsLogging  bool              // nginx writes an access log
	Script     string            // the file with which nginx signs, or empty
	Keys       map[string]string // the client's and the server's signing key, by day

	// [DataPath.startPeer] sets the others.
	File, PEMFile  string // the configuration, and the certificate with its key
	Plain, Secure  string // the peer's addresses
	Scheme, Server string // of the S3 server
}

// routePair has the routes through one peer.
type routePair struct{ plain, secure Route }

// StartPeers adds routes through both forms of nginx, and through HAProxy with two buffer sizes, because neither is always better.
func (d *DataPath) StartPeers(ctx context.Context) error {
	startHAProxy := func(bufferSize int) (routePair, error) {
		return d.startPeer(ctx, HAProxy, haproxyConfig, peerSettings{BufferSize: bufferSize}, "/usr/sbin/haproxy", "-db", "-f")
	}
	for _, start := range []func() (routePair, error){
		func() (routePair, error) { return d.startSigningNginx(ctx, false) },
		func() (routePair, error) { return d.startNginx(ctx, false) },
		func() (routePair, error) { return startHAProxy(16 << 10) },
		func() (routePair, error) { return startHAProxy(64 << 10) },
	} {
		pair, err := start()
		if err != nil {
			return err
		}
		d.Routes = append(d.Routes, pair.plain)
		d.TLSRoutes = append(d.TLSRoutes, pair.secure)
	}
	return nil
}

// StartLoggingPeers returns TLS routes through both forms of nginx and through versitygw, which log every request, and through the
// minimal proxy.
func (d *DataPath) StartLoggingPeers(ctx context.Context, versitygw string) ([]Route, error) {
	signing, err := d.startSigningNginx(ctx, true)
	if err != nil {
		return nil, err
	}
	proxying, err := d.startVersitygw(ctx, versitygw)
	if err != nil {
		return nil, err
	}
	minimal, err := d.startMinimal(ctx)
	if err != nil {
		return nil, err
	}
	forwarding, err := d.startNginx(ctx, true)
	return []Route{signing.secure, proxying, minimal, forwarding.secure}, err
}

// startPeer runs a proxy, whose last argument is its configuration file.
func (d *DataPath) startPeer(ctx context.Context, name, config string, s peerSettings, program string, args ...string) (routePair, error) {
	addresses, err := freeport.Addresses(2)
	if err != nil {
		return routePair{}, err
	}
	s.File, s.PEMFile = filepath.Join(d.dir, fmt.Sprintf("%s-%d.conf", name, len(d.parts))), d.pemFile
	s.Plain, s.Secure = addresses[0], addresses[1]
	s.Scheme, s.Server = d.serverScheme, d.serverAddress
	var text bytes.Buffer
	if err := template.Must(template.New(name).Parse(config)).Execute(&text, s); err != nil {
		return routePair{}, err
	}
	if err := os.WriteFile(s.File, text.Bytes(), 0o600); err != nil {
		return routePair{}, err
	}
	if err := d.run(ctx, s.File+".log", nil, func() error { return checkListening(s.Secure) }, program, append(args, s.File)...); err != nil {
		return routePair{}, fmt.Errorf("start %s: %w", name, err)
	}
	return routePair{
		Route{Name: name, url: "http://" + s.Plain, bucket: bucket, as: d.Root, proxy: d.lastProcess()},
		Route{Name: name, url: "https://" + s.Secure, bucket: bucket, as: d.Root, proxy: d.lastProcess(), tls: d.clientTLS},
	}, nil
}

// startVersitygw runs versitygw as a proxy that verifies its root user's signature, and signs with the server's key.
func (d *DataPath) startVersitygw(ctx context.Context, program string) (Route, error) {
	address, err := freeport.Address()
	if err != nil {
		return Route{}, err
	}
	env := []string{
		"ROOT_ACCESS_KEY=" + string(d.Root.AccessKeyID), "ROOT_SECRET_KEY=" + d.Root.Secret,
		"VGW_S3_ACCESS_KEY=" + string(backend.AccessKeyID), "VGW_S3_SECRET_KEY=" + backend.Secret,
		"AWS_EC2_METADATA_DISABLED=true", "AWS_CA_BUNDLE=", // it does not start with a bundle
	}
	files := filepath.Join(d.dir, "versitygw")
	err = d.run(ctx, files+".log", env, func() error { return checkListening(address) }, program,
		"--quiet", "--keep-alive", "--port", address, "--cert", d.pemFile, "--key", d.pemFile, "--access-log", files+".events",
		"s3", "--endpoint", d.serverScheme+"://"+d.serverAddress, "--use-path-style", "--disable-data-integrity-check")
	return Route{Name: Versitygw, url: "https://" + address, bucket: bucket, as: d.Root, proxy: d.lastProcess(), tls: d.clientTLS}, err
}
