package identities

import (
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func (w *world) setStatus(user string, status iam.Status) {
	w.Helper()
	if _, err := client.Change(w.Context(), w.root, v1.UpdateUser, v1.UserChange{Status: status.String()}, v1.UserName.Is(user)); err != nil {
		w.Fatal(err)
	}
}

// wantWorks checks whether the store accepts the key in a Secret.
func (w *world) wantWorks(secret string, want bool) {
	w.Helper()
	key := w.secret(secret)
	if _, err := w.as(key["AWS_ACCESS_KEY_ID"], key["AWS_SECRET_ACCESS_KEY"]).CallerIdentity(w.Context()); (err == nil) != want {
		w.Errorf("the key of %s works: %v, want %v (%v)", secret, err == nil, want, err)
	}
}

// expirations returns the expiration of each key of the AccessKey app.
func (w *world) expirations() map[string]string {
	w.Helper()
	keys, err := w.root.ListAccessKeys(w.Context(), "key_app")
	if err != nil {
		w.Fatal(err)
	}
	all := map[string]string{}
	for _, key := range keys {
		all[string(key.ID)] = key.Expires
	}
	return all
}

func TestADisabledUserStaysDisabled(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `
		users ann {policies: [readonly]}
		accesskeys ann {user: ann}
		accesskeys app {bucket: photos, access: [read]}`)
	w.apply("photos", now)
	w.setStatus("ann", iam.Inactive)
	w.setStatus("key_app", iam.Inactive)
	w.change("users", "ann", `{}`)
	for range 2 {
		w.apply("photos", now)
		w.wantWorks("ann", false)
		w.wantWorks("app", false)
		w.wantReady("photos", "users", "ann", "False Disabled: user ann: it was disabled in the store")
		w.wantReady("photos", "accesskeys", "app", "doorward user enable key_app")
	}
	if d, err := client.Get(t.Context(), w.root, v1.Export); err != nil || len(d.Users[0].Policies) > 0 {
		t.Errorf("the other changes of the resource are not applied: %+v, %v", d.Users, err)
	}

	w.setStatus("key_app", iam.Active)
	for _, spec := range []string{`{disabled: true}`, `{}`} {
		w.change("users", "ann", spec)
		w.apply("photos", now)
	}
	w.wantWorks("ann", true)
	w.wantWorks("app", true)
	w.wantReady("photos", "users", "ann", "True Applied")
	w.wantReady("photos", "accesskeys", "app", "True Applied")
}

func TestARejectedResourceEnablesNoUser(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `
		users ann {policies: [readonly]}
		users bob {policies: [readonly], disabled: true}
		accesskeys ann {user: ann}
		accesskeys bob {user: bob}`)
	w.apply("photos", now)
	w.setStatus("ann", iam.Inactive)
	for _, row := range []struct {
		spec     string
		bobWorks bool
	}{{`{policies: [missing]}`, false}, {`{}`, true}} {
		w.change("users", "ann", row.spec)
		w.change("users", "bob", row.spec)
		w.apply("photos", now)
		w.wantWorks("ann", false)
		w.wantWorks("bob", row.bobWorks)
	}
}

// rotate gives the AccessKey app a second key, and returns the IDs of both.
func (w *world) rotate(now time.Time) (replaced, current string) {
	w.Helper()
	replaced = w.secret("app")["AWS_ACCESS_KEY_ID"]
	w.apply("photos", now.Add(721*time.Hour))
	return replaced, w.secret("app")["AWS_ACCESS_KEY_ID"]
}

func TestNothingExtendsAReplacedKey(t *testing.T) {
	w, now := newWorld(t), time.Now()
	const spec = `{bucket: photos, access: [read], rotateEvery: 720h, expires: `
	w.add("photos", `accesskeys app `+spec+`"2098-01-01T00:00:00Z"}`)
	w.apply("photos", now)
	replaced, current := w.rotate(now)
	if got, want := w.expirations()[replaced], now.Add(721*time.Hour+Overlap).UTC().Format(time.RFC3339); got != want {
		t.Errorf("after the rotation, the replaced key expires at %q, want %s", got, want)
	}

	soon := now.Add(time.Hour).UTC().Format(time.RFC3339)
	for _, expires := range []string{soon, "2099-01-01T00:00:00Z"} {
		w.change("accesskeys", "app", spec+`"`+expires+`"}`)
		w.apply("photos", now)
		if got := w.expirations(); got[replaced] != soon || got[current] != expires {
			t.Errorf("with expires %s, the keys expire at %v", expires, got)
		}
	}

	if _, err := w.root.DeleteAccessKey(t.Context(), "key_app", iam.AccessKeyID(current)); err != nil {
		t.Fatal(err)
	}
	w.apply("photos", now)
	if got := w.expirations(); got[replaced] != soon || len(got) != 2 {
		t.Errorf("after a third key, the keys expire at %v", got)
	}
}

// The replaced key has no expiration if the controller has crashed after it wrote the Secret, or was of an earlier release.
func TestAReplacedKeyExpiresWhateverHappensToItsSuccessor(t *testing.T) {
	for name, obstruct := range map[string]func(w *world, current string){
		"the successor is quarantined": func(w *world, current string) {
			if _, err := client.Change(w.Context(), w.root, v1.QuarantineKey, v1.KeyToQuarantine{}, v1.AccessKeyID.Is(current)); err != nil {
				w.Fatal(err)
			}
		},
		"the resource is invalid": func(w *world, _ string) { w.change("accesskeys", "app", `{bucket: photos, access: [dance]}`) },
		"the user is disabled":    func(w *world, _ string) { w.setStatus("key_app", iam.Inactive) },
	} {
		t.Run(name, func(t *testing.T) {
			w, now := newWorld(t), time.Now()
			w.add("photos", `accesskeys app {bucket: photos, access: [read], rotateEvery: 720h}`)
			w.apply("photos", now)
			replaced, current := w.rotate(now)
			if _, err := client.Change(t.Context(), w.root, v1.UpdateAccessKey, v1.AccessKeyChange{Expires: v1.Until("2099-01-01T00:00:00Z")}, v1.UserName.Is("key_app"), v1.AccessKeyID.Is(replaced)); err != nil {
				t.Fatal(err)
			}
			obstruct(w, current)
			w.apply("photos", now)
			if end, err := time.Parse(time.RFC3339, w.expirations()[replaced]); err != nil || end.After(time.Now().Add(Overlap)) {
				t.Errorf("the replaced key expires at %s: %v", end, err)
			}
			w.apply("photos", now.Add(2*Overlap))
			if _, exists := w.expirations()[replaced]; exists {
				t.Error("the replaced key exists after the overlap")
			}
		})
	}
}

func TestTheOverlapDoesNotOutlastTheResource(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `accesskeys app {bucket: photos, access: [read]}`)
	w.apply("photos", now)
	first := w.secret("app")["AWS_ACCESS_KEY_ID"]
	soon := now.Add(time.Hour).UTC().Format(time.RFC3339)
	w.change("accesskeys", "app", `{bucket: photos, access: [read], secretName: other, expires: "`+soon+`"}`)
	w.apply("photos", now)
	if got := w.expirations(); got[first] != soon || len(got) != 2 {
		t.Errorf("the keys expire at %v, want both at %s", got, soon)
	}
}

func TestARejectedResourceCanTakeADisablingOver(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", "users ann {policies: [readonly]}\naccesskeys ann {user: ann}")
	w.apply("photos", now)
	w.setStatus("ann", iam.Inactive)
	for _, spec := range []string{`{policies: [missing], disabled: true}`, `{}`} {
		w.change("users", "ann", spec)
		w.apply("photos", now)
	}
	w.wantWorks("ann", true)
}

func TestNoKeyIsDeletedWhileTheSecretHasNone(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `accesskeys app {bucket: photos, access: [read], rotateEvery: 720h}`)
	w.apply("photos", now)
	w.rotate(now)
	w.change("accesskeys", "app", `{bucket: photos, access: [dance], secretName: other}`)
	w.apply("photos", now.Add(2*Overlap))
	if got := w.expirations(); len(got) != 2 {
		t.Errorf("the keys are %v", got)
	}
}
