package backends

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
)

// mountDisk returns the directory of a new ext4 of 2 GiB, whose image is sparse.
func mountDisk(t *testing.T) string {
	dir := newSharedDir(t, "")
	stage.Require(t, "mkfs.ext4")
	const script = `truncate -s 2G "$0.img" && mkfs.ext4 -q -m 0 "$0.img" && mount -o loop "$0.img" "$0"`
	if out, err := exec.Command("sh", "-c", script, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Cleanup(func() { must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	return dir
}

// fillDisk creates a file that leaves that many bytes free.
func fillDisk(t *testing.T, name string, free int64) {
	filler, err := os.Create(name)
	must(t, err)
	defer filler.Close()
	var disk syscall.Statfs_t
	must(t, syscall.Statfs(name, &disk))
	must(t, syscall.Fallocate(int(filler.Fd()), 0, 0, int64(disk.Bavail)*disk.Bsize-free))
}

func TestAFullDiskThatTheStoreSharesStopsOnlyUploads(t *testing.T) {
	t.Parallel()
	const reserve = 256 << 20
	dir := mountDisk(t)
	s := &sharedSite{site: startSite(t, "--s3", "--data", filepath.Join(dir, "d")), t: t}
	const policy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}`
	uploader, reader := s.createUser(t, "uploader", policy), s.createUser(t, "reader", policy)
	s.gateway.do(t, object("PUT", "dumps", ""))
	uploader.do(t, object("PUT", "dumps/first", "content"))
	large := object("PUT", "dumps/large", strings.Repeat("x", 64<<20))

	filler := filepath.Join(dir, "filler")
	fillDisk(t, filler, reserve+8<<20)
	uploader.want(t, large, 507, "too full")
	fillDisk(t, filler+"2", reserve-8<<20)
	for range 5 { // the response races with the rest of the body
		uploader.want(t, large, 507, "too full")
	}
	uploader.want(t, object("PUT", "dumps/small", "x"), 507, "too full")
	s.awaitOutput(t, `"object_disk_full"`, "status", "--output", "json")
	s.awaitOutput(t, " MB free;", "status")
	s.awaitOutput(t, "full disk", "status", "--output", "table")

	s.doorward(t, s.gateway, "user", "disable", "uploader")
	uploader.want(t, object("GET", "dumps/first", ""), 403)
	session := s.newKey(reader, "sts", "assume-role")
	session.want(t, object("GET", "dumps/first", ""), 200, "content")
	session.do(t, object("DELETE", "dumps/first", ""))

	must(t, os.Remove(filler))
	awaitStatus(t, reader, object("PUT", "dumps/small", "x"), 200)
}
