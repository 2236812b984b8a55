//go:build linux

package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/listing"
	"github.com/doorward/doorward/fileserver/internal/spelling"
)

type server struct {
	Config
	top        folder
	topEntries atomic.Pointer[[]fs.DirEntry] // as last read

	realDir       string // Dir without symbolic links
	realState     string // the default state directory without symbolic links
	mapped        mapping
	topVolume     *volume
	defaultState  *stateVolume
	states        map[string]*stateVolume              // by their paths without symbolic links, including the default one
	moves         atomic.Pointer[map[string]stateMove] // by bucket
	volumes       atomic.Pointer[volumes]
	stalls        stalls
	withSnapshots sync.Map // the buckets for which an omitted snapshot folder has been logged
	mounted       sync.Map // the buckets that have been mount points, and whether that is saved in [mountedDir]
	expiring      sync.Map // the buckets whose uploads are being expired

	names          listing.Cache
	spellings      spelling.Cache
	failedRemovals fileserver.FailedRemovals // by the paths of their folders in a [state]

	own              identity // of this process
	anonymous        identity // of callers without IDs
	groups           groupCache
	firstPartTimeout time.Duration        // for [upload.awaitSlotSize]
	probeTimeout     time.Duration        // for [volume.check]
	assume           func(identity) error // changes the identity of the calling thread
}

// Open checks the process, the kernel and the file system, and returns the backend. It drops all capabilities of the
// process except CAP_SETUID and CAP_SETGID.
func Open(config Config) (_ fileserver.Backend, err error) {
	s := &server{Config: config, assume: identity.assume, firstPartTimeout: time.Second, probeTimeout: defaultProbeTimeout}
	for _, name := range []*string{&s.Dir, &s.Buckets, &s.State} {
		if *name != "" {
			*name, err = filepath.Abs(*name)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, step := range []func() error{s.checkProcess, s.openTop, s.openDefaultState, dropCapabilities, startLookupShells, s.checkIdentities, s.checkDefaultState, s.openBuckets, s.logFindings} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// VersionsAndRules returns nil, because a shell would bypass versions and locks.
func (s *server) VersionsAndRules() fileserver.VersionsAndRules { return nil }

// Shutdown does nothing, because several servers can share the directory.
func (s *server) Shutdown() {}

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
	s.anonymous = (identity{uid: s.own.uid, gid: s.own.gid})
	if s.own.uid == 0 || s.own.gid == 0 {
		s.anonymous = identity{uid: nobody, gid: nobody}
	}
	return err
}

func (s *server) openTop() (err error) {
	if s.top.fd, err = unix.Open(s.Dir, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0); err != nil {
		return fmt.Errorf("open %s: %w: specify an existing directory, whose subdirectories are the buckets", s.Dir, err)
	}
	return nil
}

func (s *server) openBuckets() error {
	if err := s.loadMapping(); err != nil {
		return err
	}
	s.stalls.timeout = s.probeTimeout
	s.stalls.limit = maxStalled
	s.topVolume = s.newVolume(s.Dir, func() (folder, error) { return s.top.enter(".", unix.O_PATH) })
	s.addMappedStates()
	if err := s.loadMountMarkers(); err != nil {
		return err
	}
	if err := s.findVolumes(); err != nil {
		return err
	}
	if err := s.linkStates(); err != nil {
		return err
	}
	return s.reserveNames()
}

func (s *server) checkIdentities() error {
	for _, id := range []identity{s.anonymous, {uid: int(s.MinUID), gid: int(s.MinUID)}} {
		if err := s.during(id, s.own, func() error { return nil }); err != nil {
			return fmt.Errorf("%w: run outside user namespaces, and allow the system calls setfsuid, setfsgid and setgroups", err)
		}
	}
	return nil
}
