package api

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/seal"
)

// secretWorld has the user ann, with a password and a generated key that have each started a session.
type secretWorld struct {
	*world
	password, generated     credentials
	ofPassword, ofGenerated credentials
}

var annRef = iam.Ref{Account: account, Kind: iam.KindUser, Name: "ann"}

func newSecretWorld(t *testing.T, level uint16) *secretWorld {
	w := &secretWorld{world: newWorldAt(t, level, call.Config{})}
	w.generated = w.user("ann")
	w.password = w.setPassword("ann", "First-Secret-1")
	w.ofPassword, w.ofGenerated = w.startSession(w.password), w.startSession(w.generated)
	return w
}

func (w *secretWorld) startSession(by credentials) credentials {
	return sessionOf(w.must(by, "GetSessionToken", "DurationSeconds", "900"))
}

// wantSessions lets the leader finish. It then compares whether the API accepts the sessions, and whether sidecars resolve them.
func (w *secretWorld) wantSessions(want bool, sessions ...credentials) {
	w.t.Helper()
	if err := w.server.Settle(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	for i, s := range sessions {
		_, isResolved := authz.Resolve(w.store.View(), iam.AccessKeyID(s.id))
		if isAccepted := w.authenticates(s); isAccepted != want || isResolved != want {
			w.t.Errorf("session %d is accepted: %v, and resolved: %v; want %v", i, isAccepted, isResolved, want)
		}
	}
}

func (w *secretWorld) deleteWithoutFollowUp(key credentials) {
	w.propose(iam.DeleteAccessKey{Owner: annRef, Key: iam.AccessKeyID(key.id)})
}

// keepingCalls change an encrypted secret or delete a key, and revoke no session.
var keepingCalls = map[string]func(w *secretWorld){
	"the same secret": func(w *secretWorld) { w.setPassword("ann", w.password.secret) },
	"the same password": func(w *secretWorld) {
		w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "own", "PolicyDocument", allow("iam:ChangePassword", "*"))
		w.must(w.password, "ChangePassword", "OldPassword", w.password.secret, "NewPassword", w.password.secret)
	},
	"a rename": func(w *secretWorld) { w.must(w.root, "UpdateUser", "UserName", "ann", "NewUserName", "anne") },
	"DeleteAccessKey": func(w *secretWorld) {
		w.must(w.root, "DeleteAccessKey", "UserName", "ann", "AccessKeyId", w.generated.id)
	},
	"the undo of DeleteAccessKey": func(w *secretWorld) {
		w.must(w.root, "DeleteAccessKey", "UserName", "ann", "AccessKeyId", w.generated.id)
		w.mustUndoEnabled(w.root, w.newest())
	},
}

func TestSessionsStayWithTheirSecret(t *testing.T) {
	t.Parallel()
	for name, change := range keepingCalls {
		for _, level := range []uint16{iam.SecretIndexLevel - 1, iam.SecretIndexLevel} {
			t.Run(fmt.Sprintf("%s, with sessions of level %d", name, level), func(t *testing.T) {
				w := newSecretWorld(t, level)
				w.propose(iam.RaiseLevel{Level: iam.SecretIndexLevel})
				change(w)
				w.wantSessions(true, w.ofPassword, w.ofGenerated)
			})
		}
	}
}

func TestANewSecretRevokesTheSessionsOfAnEarlierLevel(t *testing.T) {
	t.Parallel()
	w := newSecretWorld(t, iam.SecretIndexLevel-1)
	w.propose(iam.RaiseLevel{Level: iam.SecretIndexLevel})
	ofNew := w.startSession(w.setPassword("ann", "Second-Secret-2"))
	w.wantSessions(false, w.ofPassword)
	w.wantSessions(true, w.ofGenerated, ofNew)
}

func TestANewEncryptionKeyRevokesNoSession(t *testing.T) {
	t.Parallel()
	w := newSecretWorld(t, iam.SecretIndexLevel)
	k, _ := w.store.View().AccessKey("ann")
	sealed := w.store.ring.Seal(seal.Record{Cluster: "test", Table: "keys", Key: "ann"}, []byte(w.password.secret))
	w.propose(iam.Reseal{Secrets: []iam.Resealed{{Table: iam.TableAccessKeys, Name: "ann", Was: k.Secret, Now: sealed}}})
	if call.HasSecret(w.store.View(), k) {
		t.Fatal("the secret was not encrypted again")
	}
	w.wantSessions(true, w.ofPassword)
}

func TestAnotherUserCannotRevokeSessionsWithTheIDOfADeletedKey(t *testing.T) {
	t.Parallel()
	w := newSecretWorld(t, iam.SecretIndexLevel)
	keepingCalls["DeleteAccessKey"](w)
	w.user("eve")
	w.mustJSON(w.root, "POST", "/v1/users/eve/access-keys", fmt.Sprintf(`{"access_key_id":%q,"secret_access_key":"Other-Secret-3"}`, w.generated.id))
	w.wantSessions(true, w.ofGenerated)
}

// DeleteAccessKey leaves the sessions. The leader runs only where a row names it, so otherwise the calls must revoke them.
func TestAKeyThatHasReturnedRevokesItsEarlierSessions(t *testing.T) {
	t.Parallel()
	importKey := func(w *secretWorld) {
		w.mustJSON(w.root, "POST", "/v1/users/ann/access-keys", fmt.Sprintf(`{"access_key_id":%q,"secret_access_key":%q}`, w.generated.id, w.generated.secret))
	}
	disable := func(w *secretWorld) {
		w.must(w.root, "UpdateAccessKey", "UserName", "ann", "AccessKeyId", w.generated.id, "Status", "Inactive")
	}
	undo := func(w *secretWorld) {
		w.mustJSON(w.root, "POST", "/v1/undo", fmt.Sprintf(`{"changes":["%v"]}`, w.newest()))
	}
	remove := func(w *secretWorld) {
		w.mustJSON(w.root, "DELETE", "/v1/access-keys/"+w.generated.id+"?UserName=ann", "")
	}
	runLeader := func(w *secretWorld) { w.wantSessions(false, w.ofGenerated) }
	for name, steps := range map[string][]func(*secretWorld){
		"restored as disabled, and disabled":            {undo, disable},
		"imported, and disabled":                        {importKey, disable},
		"imported, and deleted":                         {importKey, remove},
		"imported, and found by the leader":             {importKey, runLeader},
		"restored as disabled, and found by the leader": {undo, runLeader},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSecretWorld(t, iam.SecretIndexLevel)
			keepingCalls["DeleteAccessKey"](w)
			for _, step := range steps {
				step(w)
			}
			if _, exists := w.store.View().Session(iam.AccessKeyID(w.ofGenerated.id)); exists {
				t.Error("the session still exists")
			}
			w.wantSessions(true, w.ofPassword)
		})
	}
}

func TestAKeyThatReturnsAfterACrashHasNoOldSessions(t *testing.T) {
	t.Parallel()
	w := newSecretWorld(t, iam.SecretIndexLevel)
	for _, status := range []iam.Status{iam.Inactive, iam.Active} {
		w.propose(iam.UpdateAccessKey{Owner: annRef, Key: iam.AccessKeyID(w.generated.id), Status: status})
	}
	w.deleteWithoutFollowUp(w.password)
	w.setPassword("ann", w.password.secret)
	later := []credentials{w.startSession(w.generated), w.startSession(w.password)}
	w.wantSessions(false, w.ofGenerated, w.ofPassword)
	w.wantSessions(true, later...)
}

func TestAKeyThatIsRestoredAfterACrashHasNoOldSessions(t *testing.T) {
	t.Parallel()
	w := newSecretWorld(t, iam.SecretIndexLevel)
	k, _ := w.store.View().AccessKey(iam.AccessKeyID(w.generated.id))
	w.deleteWithoutFollowUp(w.generated)
	w.propose(iam.Restore{Records: []iam.Restored{{Change: iam.Change{AccessKey: k}, Owner: w.idOf("ann")}}})
	later := w.startSession(w.generated)
	w.wantSessions(false, w.ofGenerated)
	w.wantSessions(true, later)
}

func TestATombstoneLastsAsLongAsItsSessions(t *testing.T) {
	t.Parallel()
	w := newSecretWorld(t, iam.SecretIndexLevel)
	wantTombstones := func(want int) {
		t.Helper()
		if got := w.store.View().Len(iam.TableDeletedUsers); got != want {
			t.Errorf("the store has %d tombstones, want %d", got, want)
		}
	}
	w.deleteWithoutFollowUp(w.key("ann"))
	wantTombstones(0)
	w.deleteWithoutFollowUp(w.generated)
	w.deleteWithoutFollowUp(w.password)
	wantTombstones(2)
	w.propose(iam.RevokeSessions{Key: iam.AccessKeyID(w.ofPassword.id)})
	wantTombstones(1)
	w.propose(iam.ExpireSessions{Cutoff: iam.At(w.now().Add(time.Hour)), Max: 10})
	wantTombstones(0)
}

func TestARepeatedDeletionFailsIfItCannotFinish(t *testing.T) {
	t.Parallel()
	w := newSecretWorld(t, iam.SecretIndexLevel)
	w.deleteWithoutFollowUp(w.password)
	w.store.busy = errors.New("no quorum")
	if a := w.json(w.root, "DELETE", "/v1/users/ann/secret-key", ""); a.status != http.StatusServiceUnavailable || a.header.Get("X-Doorward-Applied") != "" {
		t.Errorf("the response is %d %s, with the header %v", a.status, a.body, a.header)
	}
}

func TestASessionWithoutAHolderIsRevoked(t *testing.T) {
	t.Parallel()
	for name, holder := range map[string]*iam.Holder{"it has none": nil, "its issuer had none": {User: "AIDAANN"}} {
		t.Run(name, func(t *testing.T) {
			w := newSecretWorld(t, iam.SecretIndexLevel)
			stored, _ := w.store.View().Session(iam.AccessKeyID(w.ofGenerated.id))
			old := *stored
			old.Ancestry, old.Holder = nil, holder
			w.putOldRecords(iam.Change{Session: &old})
			if w.authenticates(w.ofGenerated) {
				t.Error("the API accepts the session until the leader has deleted it")
			}
			w.wantSessions(false, w.ofGenerated)
			w.wantSessions(true, w.ofPassword)
		})
	}
}

func TestARetryReturnsTheIndexOfItsFollowUpSteps(t *testing.T) {
	t.Parallel()
	w := newSecretWorld(t, iam.SecretIndexLevel)
	w.sent = http.Header{"X-Doorward-Request": {"token"}}
	for _, attempt := range []string{"first", "second"} {
		a := w.must(w.root, "UpdateAccessKey", "UserName", "ann", "AccessKeyId", w.generated.id, "Status", "Inactive")
		if got := a.header.Get("X-Doorward-Index"); got != fmt.Sprint(w.store.index) {
			t.Errorf("the %s attempt returns the index %s, want %d", attempt, got, w.store.index)
		}
	}
}
