//go:build linux

package shared

import (
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

// nobody is the uid and gid of callers without IDs, if the server runs as root.
const nobody = 65534

// identity is what the kernel checks file access against.
type identity struct {
	uid, gid int
	groups   []int
}

// assume makes the calling thread, which must be locked, access files as id.
func (id identity) assume() error {
	if err := unix.Setgroups(id.groups); err != nil { // syscall.Setgroups would change all threads
		return fmt.Errorf("cannot assume the groups of uid %d: %v", id.uid, err)
	}
	_, _ = unix.SetfsgidRetGid(id.gid)
	_, _ = unix.SetfsuidRetUid(id.uid)
	gid, _ := unix.SetfsgidRetGid(-1) // these calls report no errors
	if uid, _ := unix.SetfsuidRetUid(-1); uid != id.uid || gid != id.gid {
		return fmt.Errorf("cannot assume uid %d and gid %d", id.uid, id.gid)
	}
	return nil
}

// during runs f as id, and then returns to previous. f must not access files from other goroutines.
func (s *server) during(id, previous identity, f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer func() {
		if err := s.assume(previous); err != nil { // the thread must not serve another request
			slog.Error("cannot return to the previous identity", "reason", err) // unbuffered, because the process ends
			os.Exit(1)
		}
	}()
	if err := s.assume(id); err != nil {
		return err
	}
	return f()
}

// isCaller reports whether the calling thread accesses files with this uid.
func isCaller(uid uint32) bool {
	current, _ := unix.SetfsuidRetUid(-1)
	return int(uid) == current
}

// parseOwner parses UID:GID.
func parseOwner(text string) (id identity, ok bool) {
	user, group, _ := strings.Cut(text, ":")
	uid, badUID := strconv.ParseUint(user, 10, 32)
	gid, badGID := strconv.ParseUint(group, 10, 32)
	return identity{uid: int(uid), gid: int(gid)}, badUID == nil && badGID == nil
}

// unchanged is the ID with which the kernel's calls change nothing.
const unchanged = 1<<32 - 1

func (s *server) allowsUID(uid int) bool {
	return uint32(uid) >= s.MinUID && uint32(uid) != unchanged && uid != s.own.uid && uid != s.anonymous.uid
}

func (s *server) allowsGID(gid int) bool {
	listed := uint32(gid) >= s.MinUID || slices.Contains(s.GIDs, uint32(gid))
	return listed && gid != 0 && uint32(gid) != unchanged && gid != s.own.gid && gid != s.anonymous.gid
}

// identify returns the identity for the value of [call.Request.Owner].
func (s *server) identify(owner string) (id identity, err error) {
	if owner == "" {
		return s.anonymous, nil
	}
	id, ok := parseOwner(owner)
	if !ok || !s.allowsUID(id.uid) || !s.allowsGID(id.gid) {
		return id, fault.AccessDenied(fmt.Sprintf("The file server does not apply your POSIX IDs %.21s. It applies IDs from %d, except its own, and the gids %v. "+
			"An administrator can assign other IDs, or change the server's options --min-uid and --allow-gids.", owner, s.MinUID, s.GIDs))
	}
	id.groups, err = s.groups.get(id.uid, s.allowsGID)
	return id, err
}

const setIDCapabilities = 1<<unix.CAP_SETUID | 1<<unix.CAP_SETGID

func hasSetIDCapabilities() bool {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return err == nil && sets[0].Permitted&setIDCapabilities == setIDCapabilities
}

// dropCapabilities keeps only those that [identity.assume] needs. Another one would let callers pass permission checks
// or disk quotas.
func dropCapabilities() error {
	header := &unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	sets := &[2]unix.CapUserData{{Effective: setIDCapabilities, Permitted: setIDCapabilities}}
	if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_CAPSET, uintptr(unsafe.Pointer(header)), uintptr(unsafe.Pointer(sets)), 0); errno != 0 {
		return fmt.Errorf("cannot drop capabilities: %w: allow the system call capset, and build with CGO_ENABLED=0", errno)
	}
	return nil
}
