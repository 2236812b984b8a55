package changes

import (
	"log/slog"
	"testing"
	"time"

	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
)

func TestAReplayLeavesSecretsUnderTheNewerKey(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	key := &iam.AccessKey{ID: "AKIA1", Secret: iam.Sealed("under the former key"), Owner: iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: "alice"}}
	gone := iam.Change{Delete: &iam.Deletion{Table: iam.TableAccessKeys, Name: "AKIA1"}}
	// start has a node apply a log in which the key is deleted at some time, and returns the secret that its history has then.
	start := func(at time.Time) (*Log, string) {
		l := open(t, dir, Retention{}, c)
		w := &Writer{History: l, Logger: slog.New(slog.DiscardHandler)}
		w.Record([]fsm.Applied{{Index: 1}})
		w.Record([]fsm.Applied{{Prev: 1, Index: 2, History: []iam.HistoryEntry{{Index: 2, Time: iam.At(at), Changed: []iam.Changed{{Was: iam.Change{AccessKey: key}, Is: gone}}}}}})
		for e, err := range l.Backward(3) {
			if err != nil {
				t.Fatal(err)
			}
			return l, string(e.Changed[0].Was.AccessKey.Secret)
		}
		return l, ""
	}
	l, _ := start(c.now)
	if err := l.Rewrite(func(e *iam.HistoryEntry) bool {
		e.Changed[0].Was.AccessKey.Secret = iam.Sealed("under the new key")
		return true
	}); err != nil {
		t.Fatal(err)
	}
	l.Close()
	l, secret := start(c.now)
	if secret != "under the new key" || string(key.Secret) != "under the former key" {
		t.Errorf("after a restart, the history has the secret %q, and the state %q", secret, key.Secret)
	}
	l.Close()
	if _, secret := start(c.now.Add(time.Second)); secret != "under the former key" {
		t.Errorf("another entry at the same index has the secret %q", secret)
	}
}
