package fleet

import (
	"bytes"
	"flag"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/wait"
)

// testdata has the data directory of one node of each release, with its test keys, and with the snapshot that the release itself
// returned. oldestCluster has those of three nodes, and a backup with its passphrase.
const oldestCluster = "testdata/cluster-4e45eb7.tar.gz"

var archive = flag.Bool("archive", false, "create the archive of the previous release in testdata, with the program of `make latest-release`")

func TestArchivedDataOfEveryReleaseOpens(t *testing.T) {
	if *archive {
		createArchive(t)
	}
	manifests, err := os.ReadDir("../../iam/wire/testdata/released")
	if err != nil {
		t.Fatal(err)
	}
	for _, manifest := range manifests {
		release := strings.TrimPrefix(manifest.Name(), "level-")
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			s, before := openArchive(t, "testdata/"+release+".tar.gz")
			s.startNodes(0)
			s.checkNodeRetains(0, before)
		})
	}
}

func TestAnArchivedClusterOpens(t *testing.T) {
	t.Parallel()
	s, before := openArchive(t, oldestCluster)
	s.startNodes(0, 1, 2)
	for node := range 3 {
		s.checkNodeRetains(node, before)
	}
}

// openArchive returns the stopped store of an archive, and the state that the release returned.
func openArchive(t *testing.T, file string) (*filled, *state.View) {
	return openArchiveWith(t, binary(t, "doorward"), file)
}

func openArchiveWith(t *testing.T, program, file string) (*filled, *state.View) {
	dir, err := os.MkdirTemp("", "archive") // short, for the sockets in it
	s := &filled{t: t, dir: dir}
	s.must(err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	stage.Unpack(t, file, dir)
	before, err := wire.ReadSnapshot(bytes.NewReader(s.readFile("snapshot")), state.InTurn)
	s.must(err)
	s.Fleet, err = stage.Resume(stage.Config{Doorward: program, Dir: dir})
	s.must(err)
	t.Cleanup(s.close)
	s.AccessKey, s.SecretKey, _ = strings.Cut(string(s.readFile("access.key")), ":")
	return s, before.View
}

func (s *filled) startNodes(nodes ...int) {
	s.t.Helper()
	for _, node := range nodes {
		s.must(s.StartNode(s.t.Context(), node))
	}
}

func createArchive(t *testing.T) {
	s := openFilled(t, releases.Doorward(t), iam.MinimumLevel, 1)
	backup, err := s.snapshot(0)
	s.must(err)
	s.restore(backup)
	until(t, s.createUserInLog)
	var snapshot bytes.Buffer
	s.must(s.client(0).SaveSnapshot(t.Context(), &snapshot, true))
	s.must(s.KillNode(0)) // a node that stops may move its log into a snapshot
	s.must(os.WriteFile(filepath.Join(s.dir, "snapshot"), snapshot.Bytes(), 0o600))
	s.must(os.WriteFile(filepath.Join(s.dir, "access.key"), []byte(s.AccessKey+":"+s.SecretKey), 0o600))
	file := fmt.Sprintf("testdata/%d-%s.tar.gz", iam.MinimumLevel, releases.Commit(t))
	stage.Pack(t, file, s.dir, "node0", "root.key", "access.key", "snapshot")
}

func (s *filled) readFile(name string) []byte {
	content, err := os.ReadFile(filepath.Join(s.dir, name))
	s.must(err)
	return content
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
