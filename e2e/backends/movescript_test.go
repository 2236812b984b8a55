package backends

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
)

// hookedDoorward logs each command of the script, and runs $HOOK after those that start with $AFTER.
const hookedDoorward = `#!/bin/sh
PATH=${PATH#*:}
echo "$*" >>calls
doorward "$@" || exit
case "$*" in "${AFTER:-none}"*) eval "$HOOK" ;; esac
`

func TestTheScriptMovesBucketsSafely(t *testing.T) {
	t.Parallel()
	stage.Require(t, "/usr/bin/rclone")
	first, _ := startServer(t)
	m := startMove(t, first)
	m.command(t, "backend add ceph")
	gateway := m.startRestartable(t, m.both...).endpoint
	m.awaitReports(t, 2)
	must(t, os.Mkdir(filepath.Join(m.dir, "backends"), 0o700))
	for file, e := range map[string]endpoint{"gateway.yaml": first, "backends/ceph.yaml": m.second} {
		must(t, os.WriteFile(filepath.Join(m.dir, file), fmt.Appendf(nil, "backend: %q # comment\nbackend_key_file: %s\n", e.url, writeKey(t, e.key)), 0o600))
	}
	must(t, os.WriteFile(filepath.Join(m.dir, "hooked"), []byte(hookedDoorward), 0o600))
	must(t, os.Symlink("/usr/bin/rclone", filepath.Join(m.dir, "rclone"))) // bin/rclone, which is on the PATH, is only a server
	script, err := filepath.Abs("../../deploy/move-buckets")
	must(t, err)
	run := func(prefix, args string, succeeds bool, want string) {
		t.Helper()
		out, err := m.runShell(t, "install hooked doorward\nPATH=$PWD:$PATH MOVE_SETTINGS=. MOVE_STATE=state "+prefix+" "+script+" "+args)
		if (err == nil) != succeeds || !strings.Contains(out, want) {
			t.Fatalf("%s %s: %v, want %q:\n%s", prefix, args, err, want, out)
		}
	}
	for _, bucket := range []string{"papers", "photos", "versioned"} {
		plant(t, first, bucket, "original")
		m.command(t, "bucket assign %s 000000000000", bucket)
	}
	first.do(t, object("PUT", "versioned", versioningEnabled).with("versioning", ""))

	t.Log("wrong arguments and a concurrent run change nothing")
	run("", "main ceph --force", false, "no flags")
	run("", "main other", false, "no S3 server other")
	run("", "main ceph papers typo", false, "typo")
	run("flock state/lock", "main ceph", false, "another run")

	t.Log("another bucket of that name is not overwritten")
	plant(t, m.second, "papers", "theirs")
	for range 2 {
		run("", "main ceph", false, "already has a bucket of this name")
	}
	wantObject(t, m.second, "papers", "theirs")
	m.second.do(t, object("DELETE", "papers/list", ""))

	t.Log("a failure or a signal stops the run, and ends only its own freeze")
	for _, fault := range []string{
		`AFTER='bucket freeze' HOOK='exit 1'`,
		`AFTER='bucket freeze' HOOK='kill $PPID'`,
		`AFTER='bucket compare' HOOK='echo list' RCLONE_MAX_AGE=1h`, // rclone rejects that filter
	} {
		run(fault, "main ceph", false, "unfrozen")
		m.wantPlacement(t, "papers", "main false")
	}
	m.second.do(t, object("PUT", "papers/extra", ""))
	run(`RCLONE_DRY_RUN=true AFTER='bucket freeze' HOOK='kill -9 $PPID'`, "main ceph", false, "")
	m.wantPlacement(t, "papers", "main true")
	run("RCLONE_DRY_RUN=true", "main ceph", false, "unfrozen")
	m.wantPlacement(t, "papers", "main false")
	m.command(t, "bucket freeze papers")
	run("RCLONE_DRY_RUN=true", "main ceph", false, "the copy differs")
	m.wantPlacement(t, "papers", "main true")
	wantObject(t, m.second, "photos", "404")

	t.Log("a bucket that is switched during the run is not overwritten")
	run(`AFTER='bucket prepare photos' HOOK='doorward bucket switch photos ceph --force --accept missing'`, "main ceph", false, "already served from ceph")
	wantObject(t, m.second, "photos", "404")
	m.wantPlacement(t, "papers", "ceph false")
	wantObject(t, gateway, "papers", "original")

	t.Log("later runs skip switched buckets, and versioned ones unless they are named")
	gateway.do(t, object("PUT", "papers/list", "newer"))
	run("", "main ceph", true, "still at main: versioned\n")
	first.do(t, object("PUT", "versioned/list", "original"))
	run("", "--accept cors main ceph versioned", false, "needs --accept versions")
	wantObject(t, m.second, "versioned", "404")
	run("", "--accept versions main ceph papers versioned", true, "still at main: none\n")
	wantObject(t, m.second, "versioned", "original")
	plant(t, first, "forgotten", "original")
	run("", "main ceph", false, "assign`: forgotten")

	t.Log("a restored record does not lead to a copy over newer objects")
	m.place(t, "papers", "main")
	run("", "main ceph", false, "already has a bucket of this name")
	wantObject(t, m.second, "papers", "newer")

	for _, bucket := range []string{"papers", "photos", "versioned"} {
		wantObject(t, first, bucket, "original")
	}
	calls, err := os.ReadFile(filepath.Join(m.dir, "calls"))
	must(t, err)
	if strings.Count(string(calls), "--accept") != 1 || strings.Contains(string(calls), "--force") {
		t.Errorf("the script ran:\n%s", calls)
	}
}
