package identities

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/kubernetes"
)

func TestAnIdlePassChangesNothing(t *testing.T) {
	for _, maxAge := range []time.Duration{0, 90 * day} {
		w, now := newWorld(t), time.Now()
		w.setKeyMaxAge(maxAge)
		w.add("photos", `
			users ann {policies: [readonly]}
			users bob {}
			users rejected {policies: [missing]}
			accesskeys ann {user: ann, expires: "2098-01-01T00:00:00.5+02:00"}
			accesskeys app {bucket: photos, access: [read], rotateEvery: 720h}`)
		w.apply("photos", now)
		w.setStatus("bob", iam.Inactive)
		w.rotate(now)
		w.apply("photos", now)

		n := w.namespace("photos")
		n.API = w.connect(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet {
				t.Errorf("with key_max_age %s: %s %s", maxAge, r.Method, r.URL.Path)
			}
			w.server.ServeHTTP(response, r)
		}))
		n.Account.Secrets = kubernetes.Secrets(n.API, "doorward")
		n.Store.Endpoint = w.readOnlyStore()
		if _, _, err := n.Apply(t.Context(), now.Add(resync)); err != nil {
			t.Fatal(err)
		}
	}
}

// readOnlyStore returns the URL of a proxy for the store. A request other than a read or a dry run fails the test.
func (w *world) readOnlyStore() string {
	store, err := url.Parse(w.store.Endpoint)
	if err != nil {
		w.Fatal(err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || r.Method != http.MethodGet && !bytes.Contains(body, []byte(`"dry_run":true`)) {
			w.Errorf("%s %s %s: %v", r.Method, r.URL.Path, body, err)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		httputil.NewSingleHostReverseProxy(store).ServeHTTP(response, r)
	}))
	w.Cleanup(server.Close)
	return server.URL
}

func TestTheStatusHasTheObservedGeneration(t *testing.T) {
	w := newWorld(t)
	w.add("photos", "users ann {}\nusers rejected {policies: [missing]}")
	users := w.api.Resource(resource("users")).Namespace("photos")
	for range 2 {
		w.apply("photos", time.Now())
		for _, name := range []string{"ann", "rejected"} {
			o, err := users.Get(t.Context(), name, meta.GetOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if observed, _, _ := unstructured.NestedInt64(o.Object, "status", "observedGeneration"); observed != 1 {
				t.Errorf("%s has the observedGeneration %d, want 1", name, observed)
			}
			unstructured.RemoveNestedField(o.Object, "status", "observedGeneration") // as earlier releases wrote the status
			if _, err := users.UpdateStatus(t.Context(), o, meta.UpdateOptions{}); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestAChangeWhileTheWatchesStartIsNoError(t *testing.T) {
	w := newWorld(t)
	n := w.namespace("photos")
	_, versions, err := n.list(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	w.add("photos", "users ann {}\ngroups staff {}")
	first := make(chan struct{}, 1)
	n.API = w.connect(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		select {
		case first <- struct{}{}:
			w.server.ServeHTTP(response, r)
		default:
			<-r.Context().Done()
		}
	}))
	if err := n.await(t.Context(), map[string]string{"users": versions["users"], "groups": versions["groups"]}, time.Now().Add(resync)); err != nil {
		t.Error(err)
	}

	n.API = w.connect(http.NotFoundHandler())
	if err := n.await(t.Context(), versions, time.Now().Add(resync)); err == nil {
		t.Error("a watch that fails is no error either")
	}
}
