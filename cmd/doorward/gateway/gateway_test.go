package gateway

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/doorward/doorward/cmd/doorward/config"
	follow "github.com/doorward/doorward/cmd/doorward/sidecar"
)

// serving runs a gateway without a sidecar, and calls use while it serves.
func serving(t *testing.T, use func(address string), change func(*config.Gateway)) {
	t.Helper()
	dir := t.TempDir()
	key := filepath.Join(dir, "backend.key")
	if err := os.WriteFile(key, []byte("backend:secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	s := config.DefaultGateway()
	s.Backend, s.BackendKey, s.Listen, s.HTTP, s.Socket = "http://127.0.0.1:1", key, "127.0.0.1:0", "", filepath.Join(dir, "none")
	change(&s)
	p := follow.Process{Out: io.Discard, Log: slog.New(slog.DiscardHandler), Getenv: func(string) string { return "" }}
	_, err := run(t.Context(), &s, p, func(_ context.Context, open *sockets, _ *inFlight, _ *decider) bool {
		use(open.clients.Addr().String())
		return false
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestMalformedBackendKeyIsRejected, so that it does not sign: the S3 server would only say that the key
// is wrong.
func TestMalformedBackendKeyIsRejected(t *testing.T) {
	file := filepath.Join(t.TempDir(), "backend.key")
	for text, want := range map[string]string{
		"backend:it's {a} \"secret\"": "", "backend:it's{a}\"secret\"": "backend", "\ufeffbackend:secret\r\n": "backend", "[default]\naws_access_key_id = backend\naws_secret_access_key = secret\n": "backend",
		`{"accessKey":"backend","secretKey":"secret"}`: "", `"backend:secret"`: "", `backend:"secret"`: "", "backend secret": "", "backend:": "", "": "",
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := config.ReadKey("backend_key_file", file); string(got.AccessKeyID) != want || (err == nil) != (want != "") {
			t.Errorf("%q: the key of %q, %v; want %q", text, got.AccessKeyID, err, want)
		}
	}
}

// certify writes a certificate with a serial number, and its key.
func certify(t *testing.T, files config.Certificate, serial int64) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(serial), NotAfter: time.Now().Add(time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	at := time.Unix(serial, 0) // a later one, however fast the test is
	for name, block := range map[string]*pem.Block{files.Certificate: {Type: "CERTIFICATE", Bytes: certificate}, files.Key: {Type: "PRIVATE KEY", Bytes: private}} {
		if err := os.WriteFile(name, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(name, at, at); err != nil {
			t.Fatal(err)
		}
	}
}

func TestANewCertificateIsUsedAtOnce(t *testing.T) {
	dir := t.TempDir()
	files := config.Certificate{Certificate: filepath.Join(dir, "s3.pem"), Key: filepath.Join(dir, "s3.key")}
	certify(t, files, 1)
	serving(t, func(address string) {
		shown := func() int64 {
			// Which certificate it is, is the question here, not whether it is trusted.
			conn, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true})
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			return conn.ConnectionState().PeerCertificates[0].SerialNumber.Int64()
		}
		first := shown()
		certify(t, files, 2)
		second := shown()
		if err := os.WriteFile(files.Key, []byte("half a file"), 0o600); err != nil {
			t.Fatal(err)
		}
		if third := shown(); first != 1 || second != 2 || third != 2 {
			t.Errorf("the certificates %d, %d and %d were shown, want 1, 2 and 2, since the third is broken", first, second, third)
		}
	}, func(s *config.Gateway) { s.TLS = files })
}
