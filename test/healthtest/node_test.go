//go:build linux

package healthtest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/clustertest"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/seal"
)

var nodeRows = []row{{
	name: "a new node has not joined",
	cause: func(s *site) func() {
		s.observed = s.add()
		return func() {
			s.Join(s.Node(1))
			s.observed = 0
		}
	},
	harm:     changeAt(1),
	want:     conditions{health.NodeNotJoined},
	isSilent: true,
	unready:  []string{"node1"},
}, {
	name: "one node starts after a power failure", nodes: 3,
	cause: func(s *site) func() {
		s.stop(0, 1, 2)
		s.start(0)
		return func() { s.start(1, 2) }
	},
	harm:     (*site).change,
	want:     conditions{health.NodeStarting},
	may:      conditions{health.NodeNotJoined, health.NoLeader, health.NodeUnreachable},
	isSilent: true,
	unready:  []string{"node0"},
}, {
	name: "a node is cut off for longer than max_staleness", nodes: 3,
	cause: func(s *site) func() {
		s.administer("PATCH /v1/settings", map[string]int{"max_staleness": 20}, nil)
		s.observed = 2
		s.Isolate(s.Node(2))
		return s.Heal
	},
	harm:    func(s *site) error { return s.callIAM(s.api(2), "ListUsers") },
	want:    conditions{health.NodeStale, health.NoLeader, health.NodeUnreachable},
	may:     conditions{health.HostDisconnected, health.NoHostServes},
	unready: []string{"node2"},
}, {
	name: "the link between a follower and the leader breaks", nodes: 3,
	cause: func(s *site) func() {
		s.observed = 1
		s.Cut(s.Node(0), s.Node(2))
		return s.Heal
	},
	harm:    changeAt(2),
	want:    conditions{health.NodeCutOff, health.VoterUnhealthy},
	unready: []string{"node2"},
}, {
	name: "a node rejects a change because of a transient fault in its memory", nodes: 3,
	cause: func(s *site) func() {
		former := s.Node(2).ID()
		s.Node(2).MustCreate("bob")
		s.Node(2).DamageUser("bob")
		time.Sleep(100 * time.Millisecond) // until the leader has the user
		s.Node(0).DisableUser("bob")
		s.Node(2).MustCreate("later")
		s.Node(2).DamageUser("bob")
		return func() {
			s.stop(2)
			s.remove(former)
			s.replace(2)
		}
	},
	harm:    changeAt(2),
	want:    conditions{health.NodeDiverged, health.VoterUnhealthy},
	unready: []string{"node2"},
}, {
	name: "the state of the only node fails its first verification", tune: clustertest.ShortLogs,
	cause: func(s *site) func() {
		s.Node(0).AwaitSnapshot()
		s.stop(0)
		openRecords(s.Node(0).Config())
		s.Node(0).Restart()
		s.Node(0).DamageUser("ann")
		s.serve(0)
		return func() { s.restart(0) }
	},
	harm: func(s *site) error {
		var backup bytes.Buffer
		s.must(s.Node(0).WriteSnapshot(s.t.Context(), &backup, true))
		_, err := wire.VerifySnapshot(&backup, state.InTurn)
		return err
	},
	want: conditions{health.StateDamaged},
}, {
	name: "a node restarts without the previous encryption key", nodes: 3,
	cause: func(s *site) func() {
		rotated, previous := s.newEncryptionKey(), s.Node(0).Config().Root
		for node := range 3 {
			s.setKeys(node, rotated, previous)
		}
		s.await("a secret is encrypted with the new key", time.Minute, func() error { return s.callIAM(s.api(0), "CreateAccessKey", "UserName", "ann") })
		s.setKeys(2, rotated)
		return func() { s.setKeys(2, rotated, previous) }
	},
	harm:    changeAt(2),
	want:    conditions{health.PreviousKeyMissing, health.VoterUnhealthy},
	unready: []string{"node2"},
}, {
	name: "a node restarts with its settings from before a rotation of the encryption key", nodes: 3,
	cause: func(s *site) func() {
		rotated, previous := s.newEncryptionKey(), s.Node(0).Config().Root
		for node := range 3 {
			s.setKeys(node, rotated, previous)
		}
		s.await("the secrets are encrypted with the new key", time.Minute, func() error {
			_, err := s.Node(0).Reseal(s.t.Context(), 100)
			return err
		})
		s.setKeys(2, previous)
		return func() { s.setKeys(2, rotated, previous) }
	},
	harm:    changeAt(2),
	want:    conditions{health.EncryptionKeyMissing, health.VoterUnhealthy},
	unready: []string{"node2"},
}, {
	name: "the disk of one of three nodes is full", nodes: 3,
	cause: func(s *site) func() {
		s.Node(2).FillDisk(0)
		return func() { s.Node(2).FillDisk(plentyOfRoom) }
	},
	want:    conditions{health.DiskFull, health.VoterUnhealthy},
	unready: []string{"node2"},
}, {
	name: "the disk of a node's audit log is full", nodes: 3,
	cause: func(s *site) func() {
		free := s.fillFile(filepath.Join(s.Node(2).Config().Dir, "audit"), ".jsonl")
		s.must(s.change())
		return func() {
			free()
			s.restart(2) // a failed sync is not retried
		}
	},
	harm:    changeAt(2),
	want:    conditions{health.AuditLogUnwritable, health.VoterUnhealthy},
	unready: []string{"node2"},
}, {
	name: "the audit directory of a running node is deleted", nodes: 3,
	cause: func(s *site) func() {
		s.must(os.RemoveAll(filepath.Join(s.Node(2).Config().Dir, "audit")))
		return func() { s.restart(2) }
	},
	want:    conditions{health.AuditLogUnwritable, health.VoterUnhealthy},
	unready: []string{"node2"},
}, {
	name: "large packets do not reach a follower", nodes: 3,
	cause: func(s *site) func() {
		s.Network().LimitPackets(s.Node(2).Host(), 2500)
		s.must(s.callIAM(s.api(0), "CreatePolicy", "PolicyName", "large", "PolicyDocument",
			fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::data/%s"}]}`, strings.Repeat("k", 1900))))
		return s.Heal
	},
	harm:    changeAt(2),
	want:    conditions{health.NodeLagging, health.VoterUnhealthy},
	unready: []string{"node2"},
}, {
	name: "a node cannot write its new certificate",
	cause: func(s *site) func() {
		s.stop(0)
		dir := cluster.TLSDir(s.Node(0).Config().Dir)
		s.must(os.RemoveAll(dir))
		s.must(os.Symlink(filepath.Join(s.t.TempDir(), "unmounted", "tls"), dir))
		s.start(0)
		return func() { s.must(os.Remove(dir)) }
	},
	harm:    (*site).onboard,
	want:    conditions{health.NodeWithoutCertificate},
	may:     conditions{health.HostDisconnected, health.NoHostServes},
	unready: []string{"node0"},
}, {
	name: "the clock of a node is an hour ahead", nodes: 3,
	cause: func(s *site) func() {
		s.Node(2).SetClock(time.Hour)
		return func() { s.Node(2).SetClock(0) }
	},
	want:    conditions{health.NodeClockWrong, health.VoterUnhealthy},
	unready: []string{"node2"},
}}

func (s *site) newEncryptionKey() seal.Source {
	file := filepath.Join(s.t.TempDir(), "encryption.key")
	_, err := seal.CreateRootFile(file)
	s.must(err)
	return seal.Source{File: file}
}

func (s *site) setKeys(node int, key seal.Source, previous ...seal.Source) {
	s.stop(node)
	c := s.Node(node).Config()
	c.Root, c.Former = key, previous
	s.start(node)
	time.Sleep(5 * time.Second)
}

// fillFile makes the writes to an open file, which is below dir and has an extension, fail as on a full disk.
func (s *site) fillFile(dir, extension string) (free func()) {
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	s.must(err)
	defer full.Close()
	links, err := filepath.Glob("/proc/self/fd/*")
	s.must(err)
	for _, link := range links {
		if path, _ := os.Readlink(link); strings.HasPrefix(path, dir) && filepath.Ext(path) == extension {
			fd, _ := strconv.Atoi(filepath.Base(link))
			saved, err := unix.Dup(fd)
			s.must(err)
			s.must(unix.Dup2(int(full.Fd()), fd))
			return func() { s.must(errors.Join(unix.Dup2(saved, fd), unix.Close(saved))) }
		}
	}
	s.t.Fatalf("no file in %s is open", dir)
	return nil
}
