package identities

import (
	"maps"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/doorward/doorward/kubernetes"
)

func (w *world) secretObject(namespace, name string) *unstructured.Unstructured {
	w.Helper()
	secret, err := kubernetes.Secrets(w.api, namespace).Get(w.Context(), name, meta.GetOptions{})
	if err != nil {
		w.Fatal(err)
	}
	return secret
}

func (w *world) updateSecret(secret *unstructured.Unstructured) {
	w.Helper()
	if _, err := kubernetes.Secrets(w.api, secret.GetNamespace()).Update(w.Context(), secret, meta.UpdateOptions{}); err != nil {
		w.Fatal(err)
	}
}

func TestTheSecretFollowsTheResourceAndTheController(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", "users ann {}\naccesskeys app {bucket: photos, access: [read]}")
	w.apply("photos", now)
	want := w.secret("app")
	w.change("accesskeys", "app", "{bucket: archive, access: [read]}")
	n := w.namespace("photos")
	n.Region = "eu-west-1"
	n.S3 = "https://new.example.org"
	if _, _, err := n.Apply(t.Context(), now); err != nil {
		t.Fatal(err)
	}
	maps.Copy(want, map[string]string{"BUCKET_NAME": "archive", "AWS_REGION": n.Region, "AWS_DEFAULT_REGION": n.Region, "AWS_ENDPOINT_URL_S3": n.S3})
	if got := w.secret("app"); !maps.Equal(got, want) {
		t.Errorf("the Secret has %v\nwant %v", got, want)
	}

	w.change("accesskeys", "app", "{user: ann}")
	w.apply("photos", now)
	w.wantWorks("app", true)
	if bucket, exists := w.secret("app")["BUCKET_NAME"]; exists {
		t.Errorf("the Secret of a user's key still names the bucket %s", bucket)
	}
}

func TestTheSecretKeepsWhatOthersHaveAdded(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", "users ann {}\naccesskeys app {user: ann, rotateEvery: 720h}")
	n := w.namespace("photos")
	n.S3 = ""
	if _, _, err := n.Apply(t.Context(), now); err != nil {
		t.Fatal(err)
	}
	first := w.secret("app")[idEntry]
	added := map[string][]byte{"AWS_ENDPOINT_URL_S3": []byte("https://own.example.org"), "BUCKET_NAME": []byte("own"), "ca.crt": []byte("Zürich")}
	marks := map[string]string{"reloader.stakater.com/match": "true"}
	secret := w.secretObject("photos", "app")
	kubernetes.SetEntries(secret, added)
	secret.SetAnnotations(marks)
	secret.SetLabels(marks)
	w.updateSecret(secret)
	for _, age := range []time.Duration{0, 721 * time.Hour} {
		if _, _, err := n.Apply(t.Context(), now.Add(age)); err != nil {
			t.Fatal(err)
		}
		secret = w.secretObject("photos", "app")
		for entry, want := range added {
			if got := kubernetes.Entry(secret, entry); string(got) != string(want) {
				t.Errorf("after %s, %s is %q, want %q", age, entry, got, want)
			}
		}
		if !maps.Equal(secret.GetAnnotations(), marks) || !maps.Equal(secret.GetLabels(), marks) {
			t.Errorf("after %s, the annotations are %v, and the labels %v", age, secret.GetAnnotations(), secret.GetLabels())
		}
	}
	if w.secret("app")[idEntry] == first {
		t.Error("the key was not rotated")
	}
	w.wantWorks("app", true)
}

func TestADeletedSecretReturnsWithTheNextPass(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", "accesskeys app {bucket: photos, access: [read]}")
	next := w.apply("photos", now)
	if want := now.Add(5 * time.Minute); !next.Equal(want) {
		t.Errorf("the next pass is due at %s, want %s", next, want)
	}
	if err := kubernetes.Secrets(w.api, "photos").Delete(t.Context(), "app", meta.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.apply("photos", next)
	w.wantWorks("app", true)
}
