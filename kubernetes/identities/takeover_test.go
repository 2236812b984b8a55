package identities

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/kubernetes"
)

const (
	markerGroup = "namespace_photos"
	lockGroup   = "namespace_photos_cluster"
)

// restoredWorld returns a new cluster with the resources, the account's Secret and the store of a former one. The user ann is disabled.
func restoredWorld(t *testing.T) *world {
	const resources = `
		users ann {}
		accesskeys ann {user: ann}
		accesskeys app {bucket: photos, access: [read]}`
	w := newWorld(t)
	w.add("photos", resources)
	w.apply("photos", time.Now())
	w.setStatus("ann", iam.Inactive)
	annotations := w.secretObject("doorward", "photos").GetAnnotations()

	w.cluster()
	w.add("photos", resources)
	secret := w.secretObject("doorward", "photos")
	secret.SetAnnotations(annotations)
	w.updateSecret(secret)
	return w
}

func (w *world) deleteGroups(names ...string) {
	w.Helper()
	for _, name := range names {
		if _, err := w.root.DeleteGroup(w.Context(), name, false); err != nil {
			w.Fatal(err)
		}
	}
}

// wantFailure checks the error of a pass, and that the restored users remain.
func (w *world) wantFailure(n *Namespace, want string) {
	w.Helper()
	if _, _, err := n.Apply(w.Context(), time.Now()); err == nil || !strings.Contains(err.Error(), want) {
		w.Errorf("the error is %v, want %q", err, want)
	}
	w.wantNames(w.root, "user/ann user/key_app")
}

func (w *world) wantTakeover() {
	w.Helper()
	for range 2 {
		w.apply("photos", time.Now())
		w.wantReady("photos", "users", "ann", "False Disabled")
		w.wantReady("photos", "accesskeys", "ann", "False ")
		w.wantWorks("app", true)
	}
	if keys := w.expirations(); len(keys) != 1 {
		w.Errorf("the key of the former cluster remains: %v", keys)
	}
}

func TestATakeoverKeepsTheIdentities(t *testing.T) {
	for _, groups := range [][]string{{markerGroup, lockGroup}, {lockGroup, markerGroup}} {
		w := restoredWorld(t)
		for _, group := range groups {
			w.wantFailure(w.namespace("photos"), "first create all resources of the namespace in this cluster, and then delete the groups "+markerGroup+" and "+lockGroup)
			w.deleteGroups(group)
		}
		w.wantTakeover()
	}
}

func TestAnInterruptedTakeoverKeepsTheIdentities(t *testing.T) {
	w := restoredWorld(t)
	w.deleteGroups(markerGroup, lockGroup)
	n := w.namespace("photos")
	n.Account.Secrets = kubernetes.Secrets(w.connect(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			http.Error(response, "etcd is full", http.StatusInternalServerError)
			return
		}
		w.server.ServeHTTP(response, r)
	})), "doorward")
	w.wantFailure(n, "etcd is full")
	w.wantTakeover()
}

func TestAClusterWithoutTheNamespaceTakesNothingOver(t *testing.T) {
	w := restoredWorld(t)
	if err := w.api.Resource(namespaces).Delete(t.Context(), "photos", meta.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.deleteGroups(markerGroup, lockGroup)
	w.wantFailure(w.namespace("photos"), "there is no namespace photos")
	w.create("", "v1", "namespaces", "{apiVersion: v1, kind: Namespace, metadata: {name: photos}}")
	w.wantTakeover()
}

func TestARecreatedNamespaceGetsTheAccountWithoutTheAnnotation(t *testing.T) {
	w := newWorld(t)
	w.apply("photos", time.Now())
	if err := w.api.Resource(namespaces).Delete(t.Context(), "photos", meta.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.create("", "v1", "namespaces", "{apiVersion: v1, kind: Namespace, metadata: {name: photos}}")
	w.add("photos", "users ann {}")
	if _, _, err := w.namespace("photos").Apply(t.Context(), time.Now()); err == nil || !strings.Contains(err.Error(), "remove the annotation") {
		t.Errorf("the error is %v", err)
	}
	secret := w.secretObject("doorward", "photos")
	secret.SetAnnotations(nil)
	w.updateSecret(secret)
	w.apply("photos", time.Now())
	w.wantNames(w.root, "user/ann")
}

// The lock is also free in an empty store, as before a restore, and after an administrator has deleted the groups of a deleted namespace.
func TestAFreeLockGivesARecreatedNamespaceNoAccount(t *testing.T) {
	w := newWorld(t)
	w.add("photos", "users ann {}")
	w.apply("photos", time.Now())
	if err := w.api.Resource(namespaces).Delete(t.Context(), "photos", meta.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := w.namespace("photos").Apply(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	w.deleteGroups(markerGroup, lockGroup)
	w.create("", "v1", "namespaces", "{apiVersion: v1, kind: Namespace, metadata: {name: photos}}")
	w.add("photos", "users eve {policies: [administrator]}")
	for range 2 {
		if _, _, err := w.namespace("photos").Apply(t.Context(), time.Now()); err == nil || !strings.Contains(err.Error(), "remove the annotation") {
			t.Errorf("the error is %v", err)
		}
		w.wantNames(w.root, "")
	}
}

func TestNamespacesThatShareASecretClaimItAtOnce(t *testing.T) {
	w := newWorld(t)
	w.create("", "v1", "namespaces", "{apiVersion: v1, kind: Namespace, metadata: {name: videos}}")
	videos := w.namespace("videos")
	videos.Account.Name = "photos"
	var isOvertaken atomic.Bool
	photos := w.namespace("photos")
	photos.Account.Secrets = kubernetes.Secrets(w.connect(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && !isOvertaken.Swap(true) {
			if _, _, err := videos.Apply(t.Context(), time.Now()); err != nil {
				t.Error(err)
			}
		}
		w.server.ServeHTTP(response, r)
	})), "doorward")
	if _, _, err := photos.Apply(t.Context(), time.Now()); err != nil {
		t.Error(err)
	}
	if got := w.secretObject("doorward", "photos").GetAnnotations(); len(got) != 2 {
		t.Errorf("the annotations are %v", got)
	}
}
