package raft

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// A killed process loses nothing that it has written, so only a power cut reveals a missing sync.
func TestAPowerCutLosesNothingAcknowledged(t *testing.T) {
	tier.Long(t, tier.Files)
	eachLog(t, func(t *testing.T, kind string) {
		disk := newLoopDisk(t)
		dir := filepath.Join(disk.dir, "raft")
		var acked []string
		for round, count := range []int{1, 10, 30, 60, 100, 200, 400, 5} { // before and after snapshots and new segments
			got := crash(t, dir, round, func(n int) bool { return n >= count }, "DOORWARD_CRASH_LOG="+kind)
			if len(got) < count {
				t.Fatalf("round %d acknowledged %d commands, want %d", round, len(got), count)
			}
			acked = append(acked, got...)
			disk.cutPower()
			verify(t, dir, acked)
		}
	})
}

// loopDisk is an ext4 file system on a loop device.
type loopDisk struct {
	t           *testing.T
	dir, device string
}

func newLoopDisk(t *testing.T) *loopDisk {
	if os.Getuid() != 0 {
		t.Skip("NOT TESTED: this needs root")
	}
	d := &loopDisk{t: t, dir: t.TempDir()}
	image := filepath.Join(t.TempDir(), "image")
	d.run("mkfs.ext4", "-q", image, "512M")
	d.device = d.run("losetup", "--find", "--show", image)
	t.Cleanup(func() {
		_ = unix.Unmount(d.dir, unix.MNT_DETACH) // a failed test can leave it unmounted
		d.run("losetup", "--detach", d.device)
	})
	d.mount()
	return d
}

func (d *loopDisk) run(program string, args ...string) string {
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		d.t.Fatalf("%s %q: %v: %s", program, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// mount disables the implicit flush with which ext4 protects programs that rename a file without a sync.
func (d *loopDisk) mount() { d.run("mount", "-o", "noauto_da_alloc", d.device, d.dir) }

// cutPower discards everything that has not reached the device, and mounts the disk again.
func (d *loopDisk) cutPower() {
	const shutdown, writeNothing = 0x8004587d, 2 // FS_IOC_SHUTDOWN and its argument
	root, err := os.Open(d.dir)
	if err != nil {
		d.t.Fatal(err)
	}
	err = unix.IoctlSetPointerInt(int(root.Fd()), shutdown, writeNothing)
	root.Close()
	if err != nil {
		d.t.Fatal(err)
	}
	wait.For(d.t, func() error { return unix.Unmount(d.dir, 0) })
	d.mount()
}
