package front

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/transfer"
)

// DataPath is a stub server behind the gateway and its peers. Each proxy has its own process, and so does the store. The
// gateway is the first of Routes and of TLSRoutes.
type DataPath struct {
	Site
	TLSRoutes []Route
	// Limited is the route through the plain HTTP gateway for an account with a limit that is never reached.
	Limited Route

	store         *stores.Store
	doorward      string
	serverScheme  string
	serverAddress string
	log           logBucket
	pemFile       string // the certificate and key of all proxies
	clientTLS     *tls.Config
}

// StartDataPath starts the store and the gateways, with their files in dir. On error nothing is left running.
func StartDataPath(ctx context.Context, doorward, dir string) (*DataPath, error) {
	d := &DataPath{Site: Site{dir: dir, content: make([]byte, Largest)}, doorward: doorward, serverScheme: "http"}
	if err := d.startAll(ctx); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// Close stops all processes.
func (d *DataPath) Close() error {
	err := d.Site.Close()
	if d.store != nil {
		err = errors.Join(err, d.store.Close())
	}
	return err
}

func (d *DataPath) startAll(ctx context.Context) (err error) {
	if err := d.issueCertificate(); err != nil {
		return err
	}
	if d.serverAddress, err = d.listen(http.HandlerFunc(d.serveQuickly)); err != nil {
		return err
	}
	if d.store, err = stores.Start(ctx, stores.Config{Program: d.doorward, Dir: filepath.Join(d.dir, "store"), Nodes: 1}); err != nil {
		return err
	}
	d.Store, d.Root = d.store.Nodes[0].API, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(d.store.AccessKey), Secret: d.store.Secret}
	plain, err := d.runGateway(ctx, nil, d.embedding("http")...)
	if err != nil {
		return err
	}
	secure, err := d.runGateway(ctx, d.clientTLS, d.embedding("https")...)
	if err != nil {
		return err
	}
	d.Routes, d.TLSRoutes = []Route{plain}, []Route{secure}
	if d.Limited, err = d.addTenant(ctx, plain, "limited", portable.Limits{Requests: 100_000}); err != nil {
		return err
	}
	return d.awaitRoute(ctx, d.Limited)
}

// issueCertificate writes the proxies' certificate, and configures clients to require the same cipher from every proxy.
func (d *DataPath) issueCertificate() error {
	authority, err := pki.NewAuthority("bench", time.Now())
	if err != nil {
		return err
	}
	certificate, key, err := authority.Issue(pki.Node, "proxy", []string{"127.0.0.1"}, time.Now())
	if err != nil {
		return err
	}
	d.clientTLS = &tls.Config{RootCAs: x509.NewCertPool(), VerifyConnection: func(c tls.ConnectionState) error {
		if c.CipherSuite != tls.TLS_AES_128_GCM_SHA256 {
			return fmt.Errorf("the proxy selected %s; the comparison needs TLS_AES_128_GCM_SHA256", tls.CipherSuiteName(c.CipherSuite))
		}
		return nil
	}}
	d.clientTLS.RootCAs.AppendCertsFromPEM(authority.Certificate())
	d.pemFile = filepath.Join(d.dir, "proxy.pem")
	return os.WriteFile(d.pemFile, slices.Concat(certificate, authority.Certificate(), key), 0o600)
}

// embedding returns the flags of a gateway that replicates the store itself.
func (d *DataPath) embedding(name string) []string {
	return []string{"--plain", "--nodes", d.store.Nodes[0].Peer, "--name", name, "--state", filepath.Join(d.dir, name)}
}

// runGateway runs a gateway, with TLS unless clientTLS is nil, and returns the root user's route through it.
func (d *DataPath) runGateway(ctx context.Context, clientTLS *tls.Config, flags ...string) (Route, error) {
	addresses, err := freeport.Addresses(2)
	if err != nil {
		return Route{}, err
	}
	key, err := writeBackendKey(d.dir)
	if err != nil {
		return Route{}, err
	}
	scheme := "http"
	if clientTLS != nil {
		scheme, flags = "https", append(flags, "--tls-certificate", d.pemFile, "--tls-key", d.pemFile)
	}
	args := append([]string{"gateway", "--backend", d.serverScheme + "://" + d.serverAddress, "--backend-key-file", key, "--listen", addresses[0], "--http", addresses[1]}, flags...)
	log := filepath.Join(d.dir, fmt.Sprintf("gateway-%d.log", len(d.parts)))
	if err := d.run(ctx, log, []string{"SSL_CERT_FILE=" + d.pemFile}, func() error { return checkListening(addresses[0]) }, d.doorward, args...); err != nil {
		return Route{}, err
	}
	way := Route{Name: Gateway, url: scheme + "://" + addresses[0], bucket: bucket, as: d.Root, proxy: d.lastProcess(), tls: clientTLS}
	return way, d.awaitRoute(ctx, way)
}

// awaitWay waits until a request is allowed.
func (d *DataPath) awaitRoute(ctx context.Context, way Route) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	door, err := d.NewClientContext(ctx, way, http.MethodGet, 1, 1)
	if err != nil {
		return err
	}
	return way.proxy.Within(ctx, 30*time.Second, func() error { return door.Ask(0, 0) })
}

// serveQuickly is [Site.serve] with large reads of uploads, so that the server does not slow the proxies.
func (d *DataPath) serveQuickly(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/"+v1.AccessLogBucket) {
		d.log.ServeHTTP(w, r)
		return
	}
	if r.ContentLength > 64<<10 {
		// The wrapper hides the ReadFrom of io.Discard, which reads 8 KiB at a time.
		if _, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, r.Body, make([]byte, 512<<10)); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
	}
	d.serve(w, r)
}

// OccupyPipes stalls enough downloads that the plain gateway copies all others instead of splicing them. The downloads are closed
// when ctx is done.
func (d *DataPath) OccupyPipes(ctx context.Context) error {
	client := &http.Client{Transport: &http.Transport{DisableCompression: true}}
	for i := range transfer.MaxSplices {
		r, err := d.Routes[0].signRequest(http.MethodGet, Largest, i, EncodeSHA256(nil))
		if err != nil {
			return err
		}
		response, err := client.Do(r.WithContext(ctx))
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { response.Body.Close() })
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("start a stalled download: %s", response.Status)
		}
	}
	return nil
}
