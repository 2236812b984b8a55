package servertest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/internal/wait"
)

// Disk is a file system on a loop device, whose image is in memory.
type Disk struct {
	Dir        string
	t          testing.TB
	fileSystem string
	device     string
}

// diskSize is more than XFS needs. The image is sparse.
const diskSize = 1 << 30

// NewDisk mounts a new ext4 or XFS at dir until the test ends.
func NewDisk(t testing.TB, fileSystem, dir string) *Disk {
	t.Helper()
	RequireRoot(t)
	if _, err := exec.LookPath("mkfs." + fileSystem); err != nil {
		if os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
			t.Fatal(err)
		}
		t.Skipf("NOT TESTED: mkfs.%s is not installed", fileSystem)
	}
	memory := t.TempDir()
	Must(t, unix.Mount("tmpfs", memory, "tmpfs", 0, ""))
	t.Cleanup(func() { Must(t, unix.Unmount(memory, unix.MNT_DETACH)) })
	image := filepath.Join(memory, "image")
	Must(t, os.WriteFile(image, nil, 0o600))
	Must(t, os.Truncate(image, diskSize))
	d := &Disk{Dir: dir, t: t, fileSystem: fileSystem}
	args := []string{"-q", image}
	if fileSystem == "ext4" { // otherwise the kernel initializes the disk in the background, which [Disk.Written] would count
		args = append(args, "-E", "lazy_itable_init=0")
	}
	d.run("mkfs."+fileSystem, args...)
	d.device = d.run("losetup", "--find", "--show", image)
	t.Cleanup(func() {
		_ = unix.Unmount(dir, unix.MNT_DETACH) // a failed test can end between Unmount and Mount
		d.run("losetup", "--detach", d.device)
	})
	Must(t, os.MkdirAll(dir, 0o755))
	d.Mount()
	Must(t, os.RemoveAll(filepath.Join(dir, "lost+found")))
	return d
}

// MountIgnoringCase mounts a new exFAT at dir until the test ends.
func MountIgnoringCase(t testing.TB, dir string) {
	RequireRoot(t)
	if _, err := exec.LookPath("mount.exfat-fuse"); err != nil && os.Getenv("DOORWARD_REQUIRE_CLIENTS") == "" {
		t.Skip("NOT TESTED: exfat-fuse is not installed")
	}
	d, image := &Disk{t: t}, filepath.Join(t.TempDir(), "image")
	d.run("truncate", "--size", "16M", image)
	d.run("mkfs.exfat", image)
	device := d.run("losetup", "--find", "--show", image)
	t.Cleanup(func() { d.run("losetup", "--detach", device) })
	d.run("mount.exfat-fuse", device, dir)
	t.Cleanup(func() { d.run("umount", "--lazy", dir) })
}

func (d *Disk) run(program string, args ...string) string {
	d.t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		d.t.Fatalf("%s %q: %v: %s", program, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// Mount mounts the disk, which replays its journal.
func (d *Disk) Mount() {
	d.t.Helper()
	Must(d.t, unix.Mount(d.device, d.Dir, d.fileSystem, 0, ""))
}

// Unmount waits until no process uses the disk. A process that another test is starting can have a copy of a descriptor.
func (d *Disk) Unmount() {
	d.t.Helper()
	wait.For(d.t, func() error { return unix.Unmount(d.Dir, 0) })
}

// The request FS_IOC_SHUTDOWN of ext4 and XFS, and its arguments.
const (
	shutdown          = 0x8004587d
	commitJournalOnly = 1
	writeNothing      = 2
)

// CutPower discards all data that has not been written. With commitsJournal, the changes of names and attributes survive,
// as if another program had just synced a file.
func (d *Disk) CutPower(commitsJournal bool) {
	d.t.Helper()
	how := writeNothing
	if commitsJournal {
		how = commitJournalOnly
	}
	d.use(func(fd int) error { return unix.IoctlSetPointerInt(fd, shutdown, how) })
}

// Freeze makes all writes hang, until thaw is called or the test ends.
func (d *Disk) Freeze() (thaw func()) {
	d.run("fsfreeze", "--freeze", d.Dir)
	thaw = sync.OnceFunc(func() { d.run("fsfreeze", "--unfreeze", d.Dir) })
	d.t.Cleanup(thaw)
	return thaw
}

// Sync writes all changes.
func (d *Disk) Sync() { d.use(unix.Syncfs) }

func (d *Disk) use(call func(fd int) error) {
	d.t.Helper()
	f, err := os.Open(d.Dir)
	Must(d.t, err)
	defer f.Close()
	Must(d.t, call(int(f.Fd())))
}

// Written returns how many bytes the device has received, after a sync.
func (d *Disk) Written() int64 {
	const sectorsWritten, sectorSize = 6, 512
	d.Sync()
	counters, err := os.ReadFile(fmt.Sprintf("/sys/block/%s/stat", filepath.Base(d.device)))
	Must(d.t, err)
	sectors, err := strconv.ParseInt(strings.Fields(string(counters))[sectorsWritten], 10, 64)
	Must(d.t, err)
	return sectors * sectorSize
}
