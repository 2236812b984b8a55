package store_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/store/storetest"
)

const secret = "MARKER-of-a-long-secret"

// logLine has the attributes of the messages that a damaged node logs.
type logLine struct {
	Msg, Change, Account, Caller, Call, Reason string
	Effects                                    []string
}

// verifiedStore is a store that has passed its first verification. The next one is that of a snapshot.
type verifiedStore struct {
	*storetest.Store
	t   *testing.T
	mu  sync.Mutex
	log bytes.Buffer
}

func newVerifiedStore(t *testing.T, change func(*cluster.Config)) *verifiedStore {
	s := &verifiedStore{t: t}
	var err error
	s.Store, err = storetest.Open(storetest.Config{Node: func(c *cluster.Config) {
		c.Logger = slog.New(slog.NewJSONHandler(s, nil))
		c.CompareEvery *= 1000
		change(c)
	}})
	if err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the first verification", func() bool { return len(s.find("the state matches its checksums")) > 0 })
	return s
}

func (s *verifiedStore) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Write(p)
}

func (s *verifiedStore) find(message string) (all []logLine) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for text := range strings.Lines(s.log.String()) {
		var line logLine
		if json.Unmarshal([]byte(text), &line) == nil && strings.HasPrefix(line.Msg, message) {
			all = append(all, line)
		}
	}
	return all
}

func (s *verifiedStore) call(method, path string, body map[string]any) {
	s.t.Helper()
	if _, err := s.Admin.JSON(s.t.Context(), method, path, body, new(map[string]any)); err != nil {
		s.t.Fatal(err)
	}
}

// damageAndClose flips a bit in a record that no call reads, and makes a snapshot due with commands that change nothing.
func (s *verifiedStore) damageAndClose() {
	p, _ := s.Cluster.View().PolicyNamed(iam.FirstAccount, "writeonly")
	p.Created ^= 1
	rejected := iam.DeleteUser{User: iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: strings.Repeat("x", 100_000)}}
	for range 20 {
		_, _ = s.Cluster.Propose(s.t.Context(), iam.Envelope{Command: rejected}) // fails once the node has stopped
	}
	wait.Until(s.t, "the node stops", func() bool { return len(s.find("a change may be lost"))+len(s.find("the list of changes")) > 0 })
	if err := s.Close(); !errors.Is(err, cluster.ErrDamaged) || !strings.Contains(err.Error(), "changed in place") {
		s.t.Errorf("Close returns %v", err)
	}
}

func TestADamagedNodeLogsItsUnverifiedChangesAsTheHistoryShowsThem(t *testing.T) {
	t.Parallel()
	s := newVerifiedStore(t, func(*cluster.Config) {})
	s.call("POST", "/v1/users", map[string]any{"name": "bob", "secret_key": secret})
	s.call("PATCH", "/v1/users/bob", map[string]any{"status": "Inactive"})
	s.call("PATCH", "/v1/settings", map[string]any{"keys_per_user": 3})
	if _, err := s.Admin.PutInline(t.Context(), client.UserNamed("bob"), "p", `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"s3:*","Resource":"*"}]}`); err != nil {
		t.Fatal(err)
	}
	shown, _, err := s.Admin.History(t.Context(), client.HistoryQuery{Limit: 4})
	if err != nil {
		t.Fatal(err)
	}
	slices.Reverse(shown)
	s.call("POST", "/v1/accounts", map[string]any{"name": "physics", "id": "111111111111"})
	s.damageAndClose()

	logged := s.find("a change may be lost")
	if len(logged) != 5 || len(s.find("the list of changes")) > 0 || strings.Contains(s.log.String(), secret) {
		t.Fatalf("the log is:\n%s", &s.log)
	}
	for i, x := range shown {
		if got := logged[i]; got.Change != x.ID || got.Caller != string(x.Caller) || got.Call != x.Action || !slices.Equal(got.Effects, linesOf(x)) {
			t.Errorf("the log has %+v, and the history %+v", got, x)
		}
	}
	if logged[0].Account != string(iam.FirstAccount) || logged[4].Account != "111111111111" {
		t.Errorf("the accounts are %s and %s", logged[0].Account, logged[4].Account)
	}
	for i, want := range []string{"+ user/bob", "~ user/bob status: Active → Inactive", "keys_per_user: 2 → 3", `+ {"Effect":"Deny"`, "+ account/"} {
		if got := strings.Join(logged[i].Effects, "\n"); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func linesOf(x v1.PastChange) (lines []string) {
	for _, e := range x.Effects {
		lines = append(lines, e.Lines()...)
	}
	return lines
}

func TestADamagedNodeReportsTheChangesThatItDoesNotLog(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*cluster.Config)
		logged int
		reason string
	}{
		"there are too many":      {func(*cluster.Config) {}, 100, "only the newest"},
		"the node has no history": {func(c *cluster.Config) { c.History = nil }, 0, "no history"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newVerifiedStore(t, c.change)
			for i := range 101 {
				if _, _, err := s.Admin.CreateGroup(t.Context(), fmt.Sprint("group", i), "/"); err != nil {
					t.Fatal(err)
				}
			}
			s.damageAndClose()
			logged, notices := s.find("a change may be lost"), s.find("the list of changes")
			if len(logged) != c.logged || len(notices) != 1 || !strings.Contains(notices[0].Reason, c.reason) {
				t.Fatalf("%d changes are logged, with the notices %+v", len(logged), notices)
			}
			if c.logged > 0 && !slices.Equal(logged[0].Effects, []string{"+ group/group1"}) {
				t.Errorf("the oldest logged change is %+v", logged[0])
			}
		})
	}
}
