package identities

import (
	"slices"
	"strings"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/kubernetes"
)

const rotatedKey = "accesskeys app {bucket: photos, access: [read], rotateEvery: 720h}"

func (w *world) deleteSecret(name string) {
	w.Helper()
	if err := kubernetes.Secrets(w.api, "photos").Delete(w.Context(), name, meta.DeleteOptions{}); err != nil {
		w.Fatal(err)
	}
}

func (w *world) keyWorks(key map[string]string) bool {
	_, err := w.as(key[idEntry], key["AWS_SECRET_ACCESS_KEY"]).CallerIdentity(w.Context())
	return err == nil
}

func (w *world) disableKey(key map[string]string) {
	w.Helper()
	if _, err := w.root.UpdateAccessKey(w.Context(), "key_app", iam.AccessKeyID(key[idEntry]), iam.Inactive); err != nil {
		w.Fatal(err)
	}
}

// rotateOnce returns the two keys of an overlap, and its time.
func (w *world) rotateOnce() (old, current map[string]string, now time.Time) {
	w.add("photos", rotatedKey)
	w.apply("photos", time.Now())
	old, now = w.secret("app"), time.Now().Add(721*time.Hour)
	w.apply("photos", now)
	return old, w.secret("app"), now
}

func TestDeletingTheSecretDoesNotReplaceADisabledKey(t *testing.T) {
	w := newWorld(t)
	_, current, now := w.rotateOnce()
	w.disableKey(current)
	w.deleteSecret("app")
	w.apply("photos", now)
	if _, err := kubernetes.Secrets(w.api, "photos").Get(t.Context(), "app", meta.GetOptions{}); err == nil {
		t.Error("the Secret has a new key")
	}
	if got := w.ready("photos", "accesskeys", "app"); !strings.Contains(got, current[idEntry]+" was disabled") {
		t.Errorf("the resource reports: %s", got)
	}
}

func TestASecretThatIsDeletedDuringAnOverlapReturns(t *testing.T) {
	w := newWorld(t)
	old, current, now := w.rotateOnce()
	w.disableKey(old)
	w.deleteSecret("app")
	w.apply("photos", now)
	w.wantWorks("app", true)
	if !w.keyWorks(current) {
		t.Error("running pods have lost their key")
	}
}

func TestARestoredSecretGetsAWorkingKey(t *testing.T) {
	for name, row := range map[string]struct {
		labels    map[string]string
		id        string
		isAdopted bool
	}{
		"the controller's":        {isAdopted: true},
		"without its label":       {labels: map[string]string{"team": "red"}},
		"with the key of another": {id: "AKIAEXAMPLE000000001"},
	} {
		w, now := newWorld(t), time.Now()
		w.add("photos", rotatedKey)
		w.apply("photos", now)
		saved := w.secretObject("photos", "app")
		saved.SetOwnerReferences(nil)
		if row.labels != nil {
			saved.SetLabels(row.labels)
		}
		if row.id != "" {
			kubernetes.SetEntries(saved, map[string][]byte{idEntry: []byte(row.id)})
		}
		w.updateSecret(saved)
		w.remove("photos", "accesskeys", "app")
		w.add("photos", rotatedKey) // with another uid
		w.apply("photos", now)
		if hasOwner := len(w.secretObject("photos", "app").GetOwnerReferences()) > 0; w.keyWorks(w.secret("app")) != row.isAdopted || hasOwner != row.isAdopted {
			t.Errorf("%s: %s", name, w.ready("photos", "accesskeys", "app"))
		}
	}
}

func TestADeletedAccessKeyLosesItsSessions(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", "users ann {}\naccesskeys app {user: ann}")
	w.apply("photos", now)
	key := w.secret("app")
	session, _, err := w.as(key[idEntry], key["AWS_SECRET_ACCESS_KEY"]).AssumeRole(t.Context(), client.AssumeRole{})
	if err != nil {
		t.Fatal(err)
	}
	w.remove("photos", "accesskeys", "app")
	w.apply("photos", now)
	if sessions, err := client.List(t.Context(), w.root, v1.ListSessions); err != nil || slices.ContainsFunc(sessions, func(s v1.IssuedSession) bool { return string(s.ID) == session.AccessKeyID }) {
		t.Errorf("the sessions: %v, %v", sessions, err)
	}
}
