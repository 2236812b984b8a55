package cluster

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/test/tenanttest"
)

// remembering gives a node a history.
func remembering(c Config) Config {
	c.History = changes.New(filepath.Join(c.Dir, "history"), changes.Retention{})
	return c
}

func (s *started) makes(t *testing.T, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		if err := s.command(t.Context(), iam.CreateGroup{Group: iam.Group{Account: s.View().Store().Account, Name: fmt.Sprint("g", i), Path: "/", ID: iam.UniqueID(fmt.Sprint("AGPA", i))}}); err != nil {
			t.Fatal(err)
		}
	}
}

// remembers returns how many groups the history of a node has, from the newest to the first.
func (s *started) remembers(t *testing.T) (count int) {
	t.Helper()
	for e, err := range s.History().Backward(^iam.Index(0)) {
		if err != nil {
			t.Fatal(err)
		}
		if e.Changed[0].Is.Group != nil {
			count++
		}
	}
	return count
}

// TestANodeThatGetsASnapshotFetchesTheHistory has a node join that is sent no log entries with changes, and restarts it.
func TestANodeThatGetsASnapshotFetchesTheHistory(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	c := remembering(w.config(0))
	c.Raft.TrailingLogs = 1
	first, _ := newStore(t, c)
	first.makes(t, 0, 20)
	if err := first.raft.TakeSnapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	first.makes(t, 20, 25)
	second := start(t, remembering(w.config(1)))
	if err := second.Join(t.Context(), []string{first.Address()}); err != nil {
		t.Fatal(err)
	}
	first.makes(t, 25, 30)
	w.until("the second node has the history", func() bool { return second.remembers(t) == 30 })

	second.stop(t)
	first.makes(t, 30, 31)
	second = start(t, remembering(second.cfg))
	w.until("the second node has what it missed", func() bool { return second.remembers(t) == 31 })
	first.stop(t)
	first = start(t, remembering(first.cfg))
	first.makes(t, 31, 32)
	w.until("both have the last change", func() bool { return first.remembers(t) == 32 && second.remembers(t) == 32 })
}

// TestANodeThatWasOffForgetsToo has one of two nodes miss that a deleted user is to be forgotten, and the log that says so.
func TestANodeThatWasOffForgetsToo(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	c := remembering(w.config(0))
	c.Raft.TrailingLogs = 1
	first, _ := newStore(t, c)
	second := start(t, remembering(w.config(1)))
	if err := second.Join(t.Context(), []string{first.Address()}); err != nil {
		t.Fatal(err)
	}
	alice := iam.Ref{Account: first.View().Store().Account, Kind: iam.KindUser, Name: "alice"}
	do := func(commands ...iam.Command) {
		t.Helper()
		for _, command := range commands {
			if err := first.command(t.Context(), command); err != nil {
				t.Fatal(err)
			}
		}
	}
	do(iam.CreateUser{User: iam.User{Account: alice.Account, Name: "alice", Path: "/", ID: "AIDA1"}}, iam.DeleteUser{User: alice})
	first.makes(t, 0, 3)
	knows := func(s *started) (users int) {
		for e, err := range s.History().Backward(^iam.Index(0)) {
			if err != nil {
				t.Fatal(err)
			}
			if e.Changed[0].Was.User != nil || e.Changed[0].Is.User != nil {
				users++
			}
		}
		return users
	}
	w.until("the second node has the history", func() bool { return second.remembers(t) == 3 && knows(second) == 2 })
	second.stop(t)
	do(iam.Forget{Gone: []iam.Forgotten{{Account: alice.Account, Digest: iam.DigestOf("AIDA1")}}})
	first.makes(t, 3, 6)
	if err := first.raft.TakeSnapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	first.makes(t, 6, 9)
	w.until("the first node has forgotten her", func() bool { return knows(first) == 0 })
	second = start(t, remembering(second.cfg))
	w.until("the second node has forgotten her, and has the rest", func() bool { return knows(second) == 0 && second.remembers(t) == 9 })
}

// TestAStoreFromBeforeBeginsItsHistory starts a node with data that has no history.
func TestAStoreFromBeforeBeginsItsHistory(t *testing.T) {
	t.Parallel()
	c := fast(t, t.TempDir())
	c.Raft.TrailingLogs, c.ReconcileEvery = 1, c.RecordUsesEvery/6000
	s, _ := newStore(t, c)
	s.makes(t, 0, 5)
	if err := s.raft.TakeSnapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.stop(t)
	s = start(t, remembering(c))
	w, n := &town{t: t}, 5
	w.until("the history begins", func() bool { s.makes(t, n, n+1); n++; return s.remembers(t) > 0 })
	had := s.remembers(t)
	s.makes(t, n, n+3)
	if got := s.remembers(t); got != had+3 {
		t.Errorf("%d changes, want %d", got, had+3)
	}
}

// TestDeletedSecretsAreEncryptedAnew deletes an access key, and gives the node another encryption key.
func TestDeletedSecretsAreEncryptedAnew(t *testing.T) {
	t.Parallel()
	c := remembering(fast(t, t.TempDir()))
	c.ReconcileEvery = c.RecordUsesEvery / 6000
	s, _ := newStore(t, c)
	secret, err := s.SealSecret("AKIA1", []byte("deleted"))
	if err != nil {
		t.Fatal(err)
	}
	owner := iam.Ref{Account: s.View().Store().Account, Kind: iam.KindUser, Name: "alice"}
	for _, command := range []iam.Command{
		iam.CreateUser{User: iam.User{Account: owner.Account, Name: "alice", Path: "/", ID: "AIDA1"}},
		iam.CreateAccessKey{Key: iam.AccessKey{ID: "AKIA1", Secret: secret, Owner: owner}},
		iam.DeleteAccessKey{Owner: owner, Key: "AKIA1"},
	} {
		if err := s.command(t.Context(), command); err != nil {
			t.Fatal(err)
		}
	}
	s.stop(t)
	former := c.Root
	c.Former, c.Root.File = []seal.Source{former}, former.File+"2"
	if _, err := seal.CreateRootFile(c.Root.File); err != nil {
		t.Fatal(err)
	}
	s = start(t, remembering(c))
	w := &town{t: t}
	w.until("the node has read its log", s.Informed)
	w.until("the secret is encrypted with the new key", func() bool {
		stale, found := 0, 0
		for e, err := range s.History().Backward(^iam.Index(0)) {
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range e.Changed {
				for _, k := range []*iam.AccessKey{r.Was.AccessKey, r.Is.AccessKey} {
					if k != nil && k.ID == "AKIA1" {
						found++
						if text, err := s.OpenSecret(k.ID, k.Secret); err != nil || string(text) != "deleted" || s.keys.Load().seal.Stale(k.Secret) {
							stale++
						}
					}
				}
			}
		}
		return found == 2 && stale == 0
	})
}

// TestARecoveryKeepsTheHistory recovers a node whose log has changes that its history lacks, as when it never heard that they were
// committed. No other node could tell it of them.
func TestARecoveryKeepsTheHistory(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	first, _ := newStore(t, remembering(w.config(0)))
	tenant := tenanttest.Start(t, first.forTenant())
	first.makes(t, 0, 3)
	applied := first.View().Index()
	first.makes(t, 3, 5)
	if err := first.History().TruncateAfter(applied); err != nil {
		t.Fatal(err)
	}
	first.stop(t)
	c := remembering(first.cfg)
	if _, _, err := Recover(c); err != nil {
		t.Fatal(err)
	}
	first = start(t, c)
	first.makes(t, 5, 6)
	tenant.Check(first.forTenant())
	if got := first.remembers(t); got != 6 {
		t.Errorf("the history has %d of 6 changes", got)
	}
}
