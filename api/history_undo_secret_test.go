package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// undoWith sends an undo that has to be answered with 200.
func (w *world) undoWith(by credentials, in v1.ChangesToUndo) (out v1.Undone) {
	w.t.Helper()
	body, err := json.Marshal(in)
	if err != nil {
		w.t.Fatal(err)
	}
	if a := w.json(by, "POST", "/v1/undo", string(body)); a.status != 200 || json.Unmarshal([]byte(a.body), &out) != nil {
		w.t.Fatalf("undo %s: %d %s", body, a.status, a.body)
	}
	return out
}

func (w *world) mustUndoEnabled(by credentials, changes ...string) v1.Undone {
	w.t.Helper()
	return w.undoWith(by, v1.ChangesToUndo{Changes: changes, EnableSecrets: true})
}

func (w *world) authenticates(c credentials) bool {
	return w.call(c, "GetCallerIdentity").status == 200
}

func (w *world) setPassword(user, password string) credentials {
	w.mustJSON(w.root, "PUT", "/v1/users/"+user+"/secret-key", `{"secret_key":"`+password+`"}`)
	return credentials{user, password, ""}
}

// noting runs the steps and returns the ids of the changes that they made.
func (w *world) noting(steps func()) (ids []string) {
	from := len(w.store.past)
	steps()
	for _, e := range w.store.past[from:] {
		ids = append(ids, fmt.Sprint(e.Index))
	}
	return ids
}

func TestUndoRestoresARetiredSecretAsDisabled(t *testing.T) {
	t.Parallel()
	// Each case returns who undoes which changes, and the secret that these retired.
	for name, retire := range map[string]func(w *world, key, service credentials) (by credentials, changes []string, secret credentials){
		"a deleted access key": func(w *world, key, _ credentials) (credentials, []string, credentials) {
			return w.root, w.noting(func() { w.must(w.root, "DeleteAccessKey", "UserName", "alice", "AccessKeyId", key.id) }), key
		},
		"a key that was deleted before its user": func(w *world, key, _ credentials) (credentials, []string, credentials) {
			return w.root, w.noting(func() {
				w.must(w.root, "DeleteAccessKey", "UserName", "alice", "AccessKeyId", key.id)
				w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
			}), key
		},
		"a replaced password": func(w *world, _, _ credentials) (credentials, []string, credentials) {
			old := w.setPassword("alice", "Battery-Staple-1")
			return w.root, w.noting(func() { w.setPassword("alice", "Battery-Staple-2") }), old
		},
		"a password that was replaced before its user was deleted": func(w *world, _, _ credentials) (credentials, []string, credentials) {
			old := w.setPassword("alice", "Battery-Staple-1")
			return w.root, w.noting(func() {
				w.setPassword("alice", "Battery-Staple-2")
				w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
			}), old
		},
		"a password that was replaced after a rename": func(w *world, _, _ credentials) (credentials, []string, credentials) {
			old := w.setPassword("alice", "Battery-Staple-1")
			return w.root, w.noting(func() {
				w.must(w.root, "UpdateUser", "UserName", "alice", "NewUserName", "alicia")
				w.setPassword("alicia", "Battery-Staple-2")
			}), old
		},
		"a password that was deleted after a rename": func(w *world, _, _ credentials) (credentials, []string, credentials) {
			old := w.setPassword("alice", "Battery-Staple-1")
			rename := w.noting(func() { w.must(w.root, "UpdateUser", "UserName", "alice", "NewUserName", "alicia") })
			w.must(w.root, "DeleteAccessKey", "UserName", "alicia", "AccessKeyId", "alicia")
			return w.root, rename, old
		},
		"a rotated service account": func(w *world, key, service credentials) (credentials, []string, credentials) {
			return key, w.noting(func() { w.mustJSON(key, "POST", "/v1/service-accounts/"+service.id+"/rotate", "") }), service
		},
		"a deleted service account": func(w *world, key, service credentials) (credentials, []string, credentials) {
			return key, w.noting(func() { w.mustJSON(key, "DELETE", "/v1/service-accounts/"+service.id, "") }), service
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, enable := range []bool{false, true} {
				w := newWorld(t)
				key, service := w.alice()
				by, changes, secret := retire(w, key, service)
				done := w.undoWith(by, v1.ChangesToUndo{Changes: changes, EnableSecrets: enable})
				if works := w.authenticates(secret); works != enable || (len(done.Disabled) == 0) != enable || len(done.Effects) == 0 {
					t.Fatalf("with enable_secrets %t, the secret works: %t; %+v", enable, works, done)
				}
				if secret == service {
					if sa, _ := w.store.View().ServiceAccount(iam.AccessKeyID(secret.id)); (sa.Status == iam.Active) != enable {
						t.Errorf("with enable_secrets %t, the service account is %s", enable, sa.Status)
					}
					w.mustJSON(key, "PATCH", "/v1/service-accounts/"+secret.id, `{"status":"Active"}`)
				} else {
					w.must(w.root, "UpdateAccessKey", "UserName", "alice", "AccessKeyId", secret.id, "Status", "Active")
				}
				if !w.authenticates(secret) {
					t.Error("the secret does not work after it was enabled by hand")
				}
			}
		})
	}
}

func TestUndoOfARenameKeepsThePasswordWorking(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	password := w.setPassword("alice", "Battery-Staple-1")
	w.must(w.root, "UpdateUser", "UserName", "alice", "NewUserName", "alicia")
	w.mustUndo(w.root, w.newest())
	for _, c := range []credentials{key, service, password} {
		if !w.authenticates(c) {
			t.Errorf("%s does not work", c.id)
		}
	}
}

// TestAReencryptedSecretIsNotAReplacedOne undoes a change of a key after the history was encrypted again, as for a new encryption key.
func TestAReencryptedSecretIsNotAReplacedOne(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key := w.user("alice")
	w.must(w.root, "UpdateAccessKey", "UserName", "alice", "AccessKeyId", key.id, "Status", "Inactive")
	r := &w.store.past[len(w.store.past)-1].Changed[0]
	for _, side := range []*iam.Change{&r.Was, &r.Is} {
		k := *side.AccessKey
		k.Secret, _ = w.store.SealSecret(k.ID, []byte(key.secret))
		side.AccessKey = &k
	}
	change := w.newest()
	done := w.mustUndo(w.user("clerk", allow("doorward:ReadAccountAudit iam:UpdateAccessKey", "*")), change)
	if !w.authenticates(key) || strings.Contains(done.body, "secret") {
		t.Errorf("the key works: %t; %s", w.authenticates(key), done.body)
	}
}

func TestAnAuditorCannotRestoreARotatedSecret(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
	_, service := w.alice()
	auditor := w.user("otto", allow("doorward:ReadAudit doorward:ReadAccountAudit iam:Get* iam:List*", "*"))
	w.mustJSON(w.root, "POST", "/v1/service-accounts/"+service.id+"/rotate", "")
	rotated, before := w.newest(), w.store.View().SecretSum()
	for _, flag := range []string{"false", "true"} {
		w.want(w.json(auditor, "POST", "/v1/undo", `{"changes":["`+rotated+`"],"enable_secrets":`+flag+`}`), 403, "AccessDenied")
	}
	if w.authenticates(service) || w.store.View().SecretSum() != before {
		t.Error("the replaced secret is back")
	}
}

func TestUndoRestoresARetiredSCIMTokenAsDisabled(t *testing.T) {
	t.Parallel()
	for _, method := range []string{"POST", "DELETE"} {
		for _, enable := range []bool{false, true} {
			w := newWorld(t)
			token := w.mustJSON(w.root, "POST", "/v1/scim/token", "")["token"].(string)
			w.mustJSON(w.root, method, "/v1/scim/token", "")
			w.undoWith(w.root, v1.ChangesToUndo{Changes: []string{w.newest()}, EnableSecrets: enable})
			w.sent = http.Header{"Authorization": {"Bearer " + token}}
			if a := w.json(credentials{}, "GET", "/scim/v2/Users", ""); (a.status == 200) != enable {
				t.Errorf("after %s, with enable_secrets %t: %d", method, enable, a.status)
			}
		}
	}
}

func TestUndoRevivesNoLink(t *testing.T) {
	t.Parallel()
	for name, revoke := range map[string]func(w *world, link iam.Ref) iam.Command{
		"deleted": func(_ *world, link iam.Ref) iam.Command { return iam.DeleteServiceAccount{ServiceAccount: link} },
		"disabled": func(_ *world, link iam.Ref) iam.Command {
			return iam.UpdateServiceAccount{ServiceAccount: link, Status: iam.Inactive}
		},
		"shortened": func(w *world, link iam.Ref) iam.Command {
			return iam.UpdateServiceAccount{ServiceAccount: link, SetExpires: true, Expires: iam.At(w.now().Add(time.Second))}
		},
		"rotated": func(w *world, link iam.Ref) iam.Command {
			secret, _ := w.store.SealSecret(iam.AccessKeyID(link.Name), []byte("another secret"))
			return iam.UpdateServiceAccount{ServiceAccount: link, Secret: secret}
		},
	} {
		w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
		key, _ := w.alice()
		id := w.mustJSON(key, "POST", "/v1/links", `{"resource":"s3://photos/a.jpg","seconds":3600}`)["access_key_id"].(string)
		w.must(w.root, "UpdateUser", "UserName", "alice", "NewUserName", "alicia")
		w.mustUndo(w.root, w.newest())
		if link, _ := w.store.View().ServiceAccount(iam.AccessKeyID(id)); link.Parent != "alice" {
			t.Fatalf("the link did not follow its user: %+v", link)
		}
		w.propose(revoke(w, iam.Ref{Account: account, Kind: iam.KindServiceAccount, Name: id}))
		before := w.store.View()
		done := w.mustUndoEnabled(w.root, w.newest())
		if w.store.View().Index() != before.Index() || len(done.Stays) != 1 || !strings.Contains(done.Stays[0], "link") {
			t.Errorf("%s: %+v", name, done)
		}
	}
}

func TestTheHistoryDescribesChangesOfCredentials(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	wantNewest := func(want string) {
		t.Helper()
		w.tells(w.root, "MaxItems=1", `"effects":[{"of":"user/alice",`+want+`}]`)
	}
	w.mustJSON(key, "POST", "/v1/service-accounts/"+service.id+"/rotate", "")
	wantNewest(`"change":"changed","what":"secret of service account","name":"` + service.id + `"`)
	w.mustJSON(key, "PATCH", "/v1/service-accounts/"+service.id, `{"expires":"2027-01-01T00:00:00Z"}`)
	wantNewest(`"change":"changed","what":"expiration of service account","name":"` + service.id + `","before":"never","after":"2027-01-01T00:00:00Z"`)
	w.must(w.root, "UpdateAccessKey", "UserName", "alice", "AccessKeyId", key.id, "Status", "Inactive")
	wantNewest(`"change":"changed","what":"access key","name":"` + key.id + `","before":"Active","after":"Inactive"`)
	w.must(w.root, "DeleteAccessKey", "UserName", "alice", "AccessKeyId", key.id)
	wantNewest(`"change":"removed","what":"access key","name":"` + key.id + `"`)
	w.mustUndo(w.root, w.newest())
	wantNewest(`"change":"added","what":"access key","name":"` + key.id + `","after":"Inactive"`)
}
