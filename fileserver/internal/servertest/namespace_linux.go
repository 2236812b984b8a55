package servertest

import (
	"log"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// EnterMountNamespace executes the test binary again in a mount namespace of its own, if it has that permission. A namespace that
// another process creates would otherwise get a copy of each mount, and keep a [Disk] mounted after [Disk.Unmount].
func EnterMountNamespace() {
	const variable = "DOORWARD_TEST_HAS_MOUNT_NAMESPACE"
	runtime.LockOSThread() // only this thread enters the namespace
	defer runtime.UnlockOSThread()
	if _, isInside := os.LookupEnv(variable); isInside || unix.Unshare(unix.CLONE_NEWNS) != nil {
		return
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		log.Fatalf("make the mounts private: %v", err)
	}
	log.Fatal(unix.Exec("/proc/self/exe", os.Args, append(os.Environ(), variable+"=1")))
}
