//go:build linux

package shared

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/backend"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver"
)

// stateDir holds locks, the descriptions of unfinished uploads, the settings of buckets and the records that do not fit into extended
// attributes. It is private to the server's account, and all servers of a directory share it.
const stateDir = ".doorward"

type server struct {
	backend.BackendUnsupported
	Config
	top   folder
	state *os.Root
	locks locks

	realDir     string // Dir without symbolic links
	mapped      mapping
	topVolume   *volume
	stateVolume *volume
	volumes     atomic.Pointer[volumes]
	stalls      stalls
	expiring    sync.Map // the buckets whose uploads are being expired

	names          nameCache
	failedRemovals fileserver.FailedRemovals // by their folders in [stateDir]

	own              identity // of this process
	anonymous        identity // of callers without IDs
	groups           groupCache
	firstPartTimeout time.Duration        // for [upload.awaitSlotSize]
	probeTimeout     time.Duration        // for [volume.check]
	windowBytes      int                  // for [window.trim]
	assume           func(identity) error // changes the identity of the calling thread
}

// Open checks the process, the kernel and the file system, and returns the backend. It drops all capabilities of the
// process except CAP_SETUID and CAP_SETGID.
func Open(config Config) (_ fileserver.Backend, err error) {
	s := &server{Config: config, assume: identity.assume, firstPartTimeout: time.Second, probeTimeout: defaultProbeTimeout, windowBytes: defaultWindowBytes}
	for _, name := range []*string{&s.Dir, &s.Buckets, &s.State} {
		if *name != "" {
			*name, err = filepath.Abs(*name)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, step := range []func() error{s.checkProcess, s.openState, dropCapabilities, startLookupShells, s.checkIdentities, s.checkFileSystem, s.openBuckets, s.logFindings} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (s *server) String() string { return "shared directory" }

// CheckRequest accepts every request, because each operation resolves its own paths.
func (s *server) CheckRequest(fiber.Ctx) error { return nil }

func (s *server) checkProcess() error {
	if s.MinUID == 0 {
		return errors.New("the lowest uid is 0, which belongs to root: choose at least 1")
	}
	if !hasSetIDCapabilities() {
		return errors.New("a shared directory needs the capabilities CAP_SETUID and CAP_SETGID: run as root, or use the unit doorward-s3@.service")
	}
	if _, err := os.Stat(descriptors); err != nil {
		return fmt.Errorf("%w: mount /proc", err)
	}
	groups, err := unix.Getgroups()
	s.own = identity{os.Geteuid(), os.Getegid(), groups}
	if s.anonymous = (identity{uid: s.own.uid, gid: s.own.gid}); s.own.uid == 0 || s.own.gid == 0 {
		s.anonymous = identity{uid: nobody, gid: nobody}
	}
	return err
}

func (s *server) openState() (err error) {
	if s.top.fd, err = unix.Open(s.Dir, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0); err != nil {
		return fmt.Errorf("open %s: %w: specify an existing directory, whose subdirectories are the buckets", s.Dir, err)
	}
	dir := s.locateState("")
	if err := os.Mkdir(dir, 0o700); errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("%w: to serve a read-only directory, specify a writable one for the server's own files with --state", err)
	}
	named, err := os.Lstat(dir)
	if err == nil {
		s.state, err = os.OpenRoot(dir)
	}
	if err == nil {
		err = s.checkState(named)
	}
	if err != nil {
		return fmt.Errorf("the server needs a private directory for unfinished uploads (%w). Run: install -d -o %d -m 700 %s", err, s.own.uid, quote(dir))
	}
	return nil
}

// locateState returns the path for a shell of a name in [stateDir].
func (s *server) locateState(name string) string {
	return filepath.Join(cmp.Or(s.State, filepath.Join(s.Dir, stateDir)), name)
}

func (s *server) openBuckets() error {
	if err := s.loadMapping(); err != nil {
		return err
	}
	s.stalls.timeout = s.probeTimeout
	s.stalls.limit = maxStalled
	s.topVolume = s.newVolume(s.Dir, func() (folder, error) { return s.top.enter(".", unix.O_PATH) })
	s.stateVolume = s.newVolume(s.locateState(""), s.reopenState)
	return s.findVolumes()
}

func (s *server) checkState(named fs.FileInfo) error {
	opened, err := s.state.Stat(".")
	if err != nil {
		return err
	}
	if owner := int(opened.Sys().(*syscall.Stat_t).Uid); !os.SameFile(named, opened) || owner != s.own.uid || opened.Mode().Perm() != 0o700 {
		return fmt.Errorf("%s has the owner %d and the mode %v", stateDir, owner, named.Mode())
	}
	return nil
}

func (s *server) checkIdentities() error {
	for _, id := range []identity{s.anonymous, {uid: int(s.MinUID), gid: int(s.MinUID)}} {
		if err := s.during(id, s.own, func() error { return nil }); err != nil {
			return fmt.Errorf("%w: run outside user namespaces, and allow the system calls setfsuid, setfsgid and setgroups", err)
		}
	}
	return nil
}

// checkFileSystem tries locks, hard links and extended attributes.
func (s *server) checkFileSystem() (err error) {
	dir := s.locateState("")
	if s.locks.file, err = s.state.OpenFile(lockFile, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return fmt.Errorf("cannot write to %s: %w: give everything in it to uid %d, or specify a writable directory with --state", dir, err, s.own.uid)
	}
	if err := s.locks.during("", func() error { return nil }); err != nil {
		return fmt.Errorf("%s does not support locks: %w: mount Lustre with the option flock, and run rpc.statd for NFSv3", dir, err)
	}
	probe := newTempName()
	if err := cmp.Or(s.state.Link(lockFile, probe), s.state.Remove(probe)); err != nil {
		return fmt.Errorf("%s does not support hard links, which conditional uploads need: %w: serve another file system", dir, err)
	}
	if _, err := unix.Fgetxattr(int(s.locks.file.Fd()), recordAttribute, nil); err == unix.ENOTSUP && s.State == "" {
		fmt.Fprintf(s.Log, "doorward-s3: %s has no extended attributes, so ETags, tags and metadata are stored in %s. A file that is renamed in a shell loses them\n", s.Dir, stateDir)
	}
	return nil
}
