//go:build linux

package shared

import (
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/modeltest"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// serviceID is the uid and gid of the servers of a network.
const serviceID = 900

var snapshotFolders = []string{".snap", ".snapshot", ".snapshots", ".zfs"}

// network is a file system that a script in testdata has mounted.
type network struct {
	kind   string // nfs3, nfs4 or cephfs
	shell  string // a path at which root has access
	mounts []string
}

// joinNetwork makes the whole process access files as the servers' account, until the test ends.
func joinNetwork(t *testing.T) *network {
	words := strings.Fields(os.Getenv("DOORWARD_NETWORK"))
	if len(words) == 0 {
		t.Skip("the suite nfs runs this test")
	}
	setIDs := func(id uintptr) {
		for _, call := range []uintptr{unix.SYS_SETFSGID, unix.SYS_SETFSUID} {
			if _, _, errno := syscall.AllThreadsSyscall(call, id, 0, 0); errno != 0 {
				t.Fatal(errno)
			}
		}
	}
	setIDs(serviceID)
	t.Cleanup(func() { setIDs(0) })
	umask := unix.Umask(0o027)
	t.Cleanup(func() { unix.Umask(umask) })
	return &network{words[0], words[1], words[2:]}
}

// enterShell makes the calling goroutine root.
func enterShell(t *testing.T) {
	runtime.LockOSThread()
	must(t, identity{}.assume())
	t.Cleanup(func() {
		must(t, identity{uid: serviceID, gid: serviceID}.assume())
		runtime.UnlockOSThread()
	})
}

func (n *network) open(t *testing.T, disk durable.Syncer, log io.Writer) (hosts [2]fileserver.Backend, dir string) {
	dir, err := os.MkdirTemp(n.shell, "")
	must(t, err)
	must(t, os.Chmod(dir, 0o777))
	own := identity{uid: serviceID, gid: serviceID}
	for i, mount := range n.mounts {
		config := Config{Dir: filepath.Join(mount, filepath.Base(dir)), MinUID: 1000, SnapshotFolders: snapshotFolders, Disk: disk, Log: servertest.NewLogger(log)}
		s := &server{Config: config, own: own, anonymous: own, assume: identity.assume}
		for _, uid := range []int{alice, bob, colleague} { // an emulated machine is slow to start a program
			s.groups.store(uid, nil, nil, time.Now().Add(time.Hour))
		}
		must(t, s.openFiles())
		hosts[i] = s
	}
	return hosts, dir
}

// serve returns a site of alice on each mount, without a bucket.
func (n *network) serve(t *testing.T) (a, b *site) {
	hosts, dir := n.open(t, nil, io.Discard)
	start := func(files fileserver.Backend) *site {
		config := servertest.NewConfig(servertest.NewSocket(t))
		config.KeepAlive = time.Hour // on a slow machine, errors would otherwise follow the status 200
		client, _ := servertest.Serve(t, files, config)
		return &site{Client: client.As(alice, users), server: files.(*server), folder: dir + "/bucket"}
	}
	return start(hosts[0]), start(hosts[1])
}

func TestNetworkConformance(t *testing.T) {
	n := joinNetwork(t)
	suite := servertest.Network{Open: n.open, EnterShell: enterShell, UID: alice, GID: users, IsNFS: n.kind != "cephfs"}
	suite.Conformance(t)
}

func TestNetworkModel(t *testing.T) {
	a, b := joinNetwork(t).serve(t)
	modeltest.Run(t, modeltest.Server{Client: servertest.Alternate(a.Client, b.Client)})
}

func TestNetworkHazards(t *testing.T) {
	n := joinNetwork(t)
	for _, test := range []struct {
		name, kind string // the prefix of the kinds that have the hazard
		run        func(t *testing.T, a, b *site)
	}{
		{"a request sees the names that another host has changed", "", testChangedNames},
		{"a condition sees the writes of another host", "", testForeignWrites},
		{"a listing has the date that another host has renewed", "nfs", testForeignRenewal},
		{"a completion copies parts as their owner", "", testCopiedParts},
		{"a deleted file that is open has no key", "", testOpenDeletedFile},
		{"writes continue after a purge of the lock file", "", testPurgedLocks},
		{"a read waits for an overwrite that has moved the file away", "nfs", testReadBetweenRenames},
		{"a state directory that cannot be created is explained", "nfs", testSquashedRoot},
		{"an overwrite keeps the ACL or is denied", "nfs4", testNFS4ACLs},
		{"no request reaches a real snapshot", "cephfs", testCephSnapshots},
	} {
		if !strings.HasPrefix(n.kind, test.kind) {
			continue
		}
		t.Run(test.name, func(t *testing.T) {
			a, b := n.serve(t)
			must(t, a.MakeBucket())
			enterShell(t)
			must(t, os.Chmod(a.folder, 0o777))
			test.run(t, a, b)
		})
	}
}
