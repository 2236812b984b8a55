package backends

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/wait"
)

func TestABucketMovesToPrivateFilesAndBack(t *testing.T) {
	t.Parallel()
	stage.Require(t, "/usr/bin/rclone")
	dir, socket, key := newSharedDir(t, ""), filepath.Join(shortTempDir(t), "s"), newBackendKey()
	files := exec.CommandContext(t.Context(), program(t, "doorward-s3"), "--shared", "--key-file", writeKey(t, key), socket, dir)
	must(t, files.Start())
	t.Cleanup(func() { _ = files.Wait() }) // the context has killed it
	wait.For(t, func() error {
		_, err := os.Stat(socket)
		return err
	})
	first, _ := startServer(t)
	m := startMoveBetween(t, first, endpoint{"unix://" + socket, key})
	plant(t, first, "photos", "content")
	first.do(t, object("PUT", "photos/folder/old", "content", "X-Amz-Meta-Mtime", "1000"))
	m.command(t, "backend add ceph")
	m.command(t, "bucket assign photos 000000000000 --backend main")
	m.command(t, "user create alice --secret-key %s --policy readwrite --posix-uid 1001 --posix-gid 1001", alice.Secret)
	gateway := m.startRestartable(t, m.both...)
	m.awaitReports(t, 2)
	run := func(commands string) {
		t.Helper()
		if out, err := m.runShell(t, "cd "+dir+"\n"+commands); err != nil {
			t.Fatalf("%s: %v: %s", commands, err, out)
		}
	}
	wantSwitch := func(target, accepted string) {
		t.Helper()
		if out := m.command(t, "bucket switch photos %s --accept %s", target, accepted); strings.Count(out, "compared by the complete listing") != 1 {
			t.Errorf("the switch to %s printed %s", target, out)
		}
		wantObject(t, gateway.as(alice), "photos", "content")
	}

	const copyAsOwner = "setpriv --reuid 1001 --regid 1001 --clear-groups rclone copy --config /dev/null --local-no-set-modtime minio:photos photos"
	m.command(t, "bucket freeze photos")
	run("install -d -o 1001 -g 1001 -m 750 photos\n" + copyAsOwner + " --exclude list")
	m.wantFailure(t, m.gateway.key, "bucket switch photos ceph", "the copy lacks: 1\n  list")
	run(copyAsOwner)
	first.do(t, object("PUT", "photos/empty/", ""))
	m.wantFailure(t, m.gateway.key, "bucket switch photos ceph --accept tags", "--accept folder")
	wantSwitch("ceph", "tags,folder")

	gateway.as(alice).do(t, object("PUT", "photos/folder/new/", ""))
	m.command(t, "bucket freeze photos")
	run("rclone sync --ignore-times photos minio:photos")
	wantSwitch("main", "tags")
	first.want(t, object("GET", "photos/folder/new/", ""), 200)
}
