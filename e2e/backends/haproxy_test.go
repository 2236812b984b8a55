package backends

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/freeport"
)

const haproxyConfig = `defaults
	mode tcp
	timeout connect 1m
	timeout client 1m
	timeout server 1m
listen version1
	bind %[2]s
	server gateway %[1]s send-proxy
listen plain
	bind %[3]s
	server gateway %[1]s send-proxy-v2-ssl
listen tls
	bind %[4]s ssl crt %[5]s
	server gateway %[1]s send-proxy-v2-ssl
`

// The folder office is for one address, and the folder tls for encrypted connections.
const byAddressAndTLS = `{"Version":"2012-10-17","Statement":[
	{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::files/office/*","Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.7/32"}}},
	{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::files/tls/*","Condition":{"Bool":{"aws:SecureTransport":"true"}}}]}`

// startListener runs a program, and waits until it accepts connections at an address.
func startListener(t *testing.T, address, program string, args ...string) *process.Process {
	p, err := process.Start(context.Background(), filepath.Join(t.TempDir(), "out"), nil, program, args...)
	must(t, err)
	t.Cleanup(func() { _ = p.Kill() })
	must(t, p.Until(t.Context(), func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	}))
	return p
}

// writeCertificate writes a certificate for 127.0.0.1 with its key, and returns a transport that trusts it.
func writeCertificate(t *testing.T, file string) *http.Transport {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	must(t, err)
	both := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	must(t, os.WriteFile(file, both, 0o600))
	return server.Client().Transport.(*http.Transport).Clone()
}

func TestPoliciesSeeTheClientOfHAProxyInTCPMode(t *testing.T) {
	t.Parallel()
	stage.Require(t, "haproxy")
	dir, key := shortTempDir(t), newBackendKey()
	server := startVersitygw(t, dir, key)
	s := startGateway(t, server.URL, key)
	s.gateway.do(t, request{method: "PUT", bucket: "files"})
	ann := s.createUser(t, "ann", byAddressAndTLS)

	at, err := freeport.Addresses(4)
	must(t, err)
	certificate, keyFile, config := filepath.Join(dir, "tls.pem"), filepath.Join(dir, "key"), filepath.Join(dir, "haproxy.cfg")
	client := writeCertificate(t, certificate)
	must(t, errors.Join(os.WriteFile(keyFile, []byte(string(key.AccessKeyID)+":"+key.Secret), 0o600),
		os.WriteFile(config, fmt.Appendf(nil, haproxyConfig, at[0], at[1], at[2], at[3], certificate), 0o600)))
	startListener(t, at[0], program(t, "doorward"), "gateway", "--listen", at[0], "--http", "", "--backend", server.URL, "--backend-key-file", keyFile,
		"--store", s.dev.Endpoint, "--sidecar-socket", filepath.Join(s.dev.Data, "sidecar.sock"), "--state", filepath.Join(dir, "state"),
		"--trusted-proxies", "127.0.0.1/32", "--proxy-protocol")
	startListener(t, at[3], "haproxy", "-db", "-f", config)

	version1, plain, encrypted, direct := "http://"+at[1], "http://"+at[2], "https://"+at[3], "http://"+at[0]
	for i, row := range []struct {
		url, from, folder string
		isStored          bool
	}{
		{version1, "127.0.0.7", "office", true}, {plain, "127.0.0.7", "office", true}, {encrypted, "127.0.0.7", "office", true},
		{version1, "127.0.0.8", "office", false}, {plain, "127.0.0.8", "office", false}, {encrypted, "127.0.0.8", "office", false},
		{version1, "127.0.0.7", "tls", false}, {plain, "127.0.0.7", "tls", false}, {encrypted, "127.0.0.8", "tls", true},
		{direct, "127.0.0.8", "office", false}, {direct, "127.0.0.8", "tls", false}, {direct, "127.0.0.7", "office", true},
	} {
		object := fmt.Sprint(row.folder, "/", i)
		r := endpoint{row.url, ann.key}.sign(t, request{method: "PUT", bucket: "files", key: object, body: "text"})
		r.Header.Set("X-Forwarded-For", "127.0.0.7")
		r.Header.Set("X-Forwarded-Proto", "https")
		r.Close = true
		client.DialContext = (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(row.from)}}).DialContext
		got, err := client.RoundTrip(r)
		must(t, err)
		must(t, got.Body.Close())
		_, err = os.Stat(filepath.Join(dir, "objects", "files", object))
		if isStored := err == nil; isStored != row.isStored || !isStored && got.StatusCode != http.StatusForbidden {
			t.Errorf("%+v: %s, %v", row, got.Status, err)
		}
	}
}
