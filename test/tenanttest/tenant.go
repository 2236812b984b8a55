// Package tenanttest runs a gateway and a tenant beside a test of restore, recover, takeover, rejoin or keep. Only tests import it.
//
// The gateway, its sidecar and a mock S3 server run in the test's process, and are not restarted during a recovery. A test starts
// the tenant before the recovery, with [Start] or [StartRemote], and calls Check afterwards.
package tenanttest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar"
)

// The tenant's records.
const (
	account     iam.AccountID = "777777777777"
	accountName               = "tenant"
	userName                  = "worker"
	bucketName                = "tenant-data"
	policyName                = "work"
	policy                    = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::` + bucketName + `/*"}]}`
)

// admin changes the tenant's records in a store, and fails the test if it cannot.
type admin interface {
	createTenant()
	createKey(sigv4.Credentials)
	deleteKey(iam.AccessKeyID)
}

// workload is the tenant's user, who sends signed requests to a gateway.
type workload struct {
	t       testing.TB
	backend backend
	gateway *gateway.Gateway
	stop    func() // of the gateway and its sidecar
	revoked []sigv4.Credentials
}

// keyNumber returns an access key of the user. Number 0 is never revoked.
func keyNumber(n int) sigv4.Credentials {
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(fmt.Sprintf("AKIATENANT%010d", n)), Secret: fmt.Sprint("secret-of-the-tenant-", n)}
}

func sidecarConfig() sidecar.Config {
	config := sidecar.DefaultConfig()
	config.Callers, config.Keys = 1<<10, 1<<10
	return config
}

// serve runs a sidecar and a gateway until stop is called or the test ends.
func (w *workload) serve(authorizer *sidecar.Authorizer, follow func(context.Context) error) {
	w.t.Helper()
	g, err := gateway.New(gateway.Config{
		Sidecar: &monotonic{Sidecar: gateway.Inside{Authorizer: authorizer}}, Transport: &w.backend,
		Backend: &url.URL{Scheme: "http", Host: "backend.test"}, Key: sigv4.Credentials{AccessKeyID: "server", Secret: "server-secret"}, Region: "us-east-1",
	})
	w.must(err)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for _, run := range []func(context.Context) error{follow, g.Run} {
		running.Go(func() {
			err := run(ctx)
			if ctx.Err() == nil {
				w.t.Errorf("the tenant's gateway or sidecar has stopped: %v", err)
			}
		})
	}
	w.gateway, w.stop = g, func() { cancel(); running.Wait() }
	w.t.Cleanup(w.stop)
}

// check verifies that a new access key is served until it is revoked, that the first key is served, and that all revoked keys are denied.
func (w *workload) check(store admin) {
	w.t.Helper()
	fresh := keyNumber(len(w.revoked) + 1)
	store.createKey(fresh)
	wait.For(w.t, func() error { return w.writeAndRead(fresh) }) // the sidecar now follows this store
	w.must(w.writeAndRead(keyNumber(0)))
	for _, key := range w.revoked {
		w.must(w.checkDenied(key))
	}
	store.deleteKey(fresh.AccessKeyID)
	wait.For(w.t, func() error { return w.checkDenied(fresh) })
	w.revoked = append(w.revoked, fresh)
}

func (w *workload) writeAndRead(key sigv4.Credentials) error {
	content := "written with " + string(key.AccessKeyID)
	response := w.send(key, http.MethodPut, content)
	if response.Code == http.StatusOK {
		response = w.send(key, http.MethodGet, "")
	}
	if response.Code != http.StatusOK || response.Body.String() != content {
		return fmt.Errorf("the tenant's key %s is not served: %d %s", key.AccessKeyID, response.Code, response.Body)
	}
	return nil
}

func (w *workload) checkDenied(key sigv4.Credentials) error {
	if response := w.send(key, http.MethodGet, ""); response.Code != http.StatusForbidden || !strings.Contains(response.Body.String(), "InvalidAccessKeyId") {
		return fmt.Errorf("the tenant's revoked key %s is not denied: %d %s", key.AccessKeyID, response.Code, response.Body)
	}
	return nil
}

func (w *workload) send(key sigv4.Credentials, method, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, "/"+bucketName+"/result", strings.NewReader(body))
	r.Header.Set("Content-Length", fmt.Sprint(len(body)))
	w.must(sigv4.Sign(r, key, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())))
	response := httptest.NewRecorder()
	w.gateway.ServeHTTP(response, r)
	return response
}

func (w *workload) must(errs ...error) {
	w.t.Helper()
	if err := errors.Join(errs...); err != nil {
		w.t.Fatal(err)
	}
}

// monotonic makes each request wait for the highest index that any decision has had. Released gateways never lower the index
// that they wait for either, so requests fail as theirs would if indexes go backwards.
type monotonic struct {
	gateway.Sidecar
	highest atomic.Uint64
}

// AuthorizeObjects implements [gateway.Sidecar].
func (m *monotonic) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	given := q.MinIndex
	q.MinIndex = max(given, iam.Index(m.highest.Load()))
	m.Sidecar.AuthorizeObjects(ctx, q, d, each)
	q.MinIndex = given
	m.highest.Store(max(m.highest.Load(), uint64(d.Index))) // the tenant sends one request at a time
}
