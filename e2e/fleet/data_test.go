package fleet

import (
	"bytes"
	"fmt"
	"iter"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// TestDataOfEveryReleaseOpens stops a cluster of each release that holds every kind of record, and
// starts this build on its data directories.
func TestDataOfEveryReleaseOpens(t *testing.T) {
	tier.Long(t, tier.Fleet)
	for _, release := range findReleases(t) {
		t.Run(filepath.Base(release), func(t *testing.T) {
			t.Parallel()
			level, _ := strconv.Atoi(strings.Split(filepath.Base(release), "-")[1])
			s := openFilled(t, release, uint16(level), 1)
			s.must(s.createUserInLog())
			before, err := s.snapshot(0)
			s.must(err)
			for node := range 3 {
				s.must(s.StopNode(node))
			}
			for node := range 3 {
				s.must(s.ReplaceNode(t.Context(), node, binary(t, "doorward")))
			}
			for node := range 3 {
				s.checkNodeRetains(node, before.View)
			}
		})
	}
}

// createUserInLog adds a record that is only in the log. The restored records are in a snapshot.
func (s *filled) createUserInLog() error {
	_, err := s.Doorward(s.t.Context(), 0, "user", "create", "in-the-log", "--policy", "readonly")
	return err
}

func (s *filled) checkNodeRetains(node int, before *state.View) {
	var after *wire.Snapshot
	wait.Until(s.t, "the node has applied its log", func() bool {
		var err error
		after, err = s.snapshot(node)
		return err == nil && after.View.Index() >= before.Index()
	})
	checkRecordsRetained(s.t, before, after.View)
	wait.Until(s.t, "the node has verified its state", func() bool {
		return bytes.Contains(s.readFile(fmt.Sprintf("node%d.log", node)), []byte("the state matches its checksums"))
	})
}

func checkRecordsRetained(t *testing.T, before, after *state.View) {
	t.Helper()
	if _, ok := after.User(iam.FirstAccount, "in-the-log"); !ok {
		t.Error("the user in the log is missing")
	}
	if u, ok := after.User(iam.FirstAccount, "mapped-person"); before.Level() >= iam.MappingLevel && !(ok && slices.Contains(u.Groups, "mapped")) {
		t.Errorf("the SSO user is not in its mapped group: %+v", u)
	}
	for account := range before.Accounts("") {
		checkRetained(t, before.Users(account.ID, ""), after.Users(account.ID, ""))
		checkRetained(t, before.Groups(account.ID, ""), after.Groups(account.ID, ""))
		checkRetained(t, before.Roles(account.ID, ""), after.Roles(account.ID, ""))
		checkRetained(t, before.Policies(account.ID, ""), after.Policies(account.ID, ""))
		checkRetained(t, before.AccessRequests(account.ID, ""), after.AccessRequests(account.ID, ""))
		for user := range before.Users(account.ID, "") {
			owner := iam.Ref{Account: account.ID, Kind: iam.KindUser, Name: user.Name}
			checkRetained(t, before.KeysOf(owner), after.KeysOf(owner))
		}
	}
	checkRetained(t, before.Accounts(""), after.Accounts(""))
	checkRetained(t, before.ServiceAccounts(""), after.ServiceAccounts(""))
	checkRetained(t, before.Sessions(""), after.Sessions(""))
	checkRetained(t, before.Buckets(""), after.Buckets(""))
	checkRetained(t, before.AllProviders(), after.AllProviders())
	checkRetained(t, before.Limited(), after.Limited())
}

func checkRetained[R any](t *testing.T, before, after iter.Seq[*R]) {
	t.Helper()
	retained := slices.Collect(after)
	for record := range before {
		if !slices.ContainsFunc(retained, func(other *R) bool { return reflect.DeepEqual(record, other) }) {
			t.Errorf("%T is missing or has changed: %+v", record, record)
		}
	}
}
