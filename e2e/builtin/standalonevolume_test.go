package builtin

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/process"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

func TestStandaloneServesVirtualHostsAndNamesMinIOsVariables(t *testing.T) {
	s := newStandalone(t)
	s.start("DOORWARD_BUCKETS=app,logs", "DOORWARD_DOMAIN=minio", "MINIO_DOMAIN=minio", "MINIO_ROOT_PASSWORD=hidden", "MINIO_BROWSER=off", "MINIO_PORT_9000_TCP=x")
	s.expect("200 OK", s.send("s3", "PUT", "app.minio@"+s.s3+"/logs/x", "line"))
	s.expect("200 OK line", s.send("s3", "GET", s.s3+"/app/logs/x", ""))
	s.expect("404", s.send("s3", "GET", s.s3+"/logs/x", ""))
	s.expect("200 OK", s.send("s3", "PUT", "third.minio@"+s.s3+"/", ""))
	s.expect("third", s.run("bucket list"))
	log := s.readLog()
	for _, want := range []string{"MINIO_DOMAIN is ignored: set DOORWARD_DOMAIN", "set DOORWARD_ADMIN_SECRET", "MINIO_BROWSER is ignored"} {
		s.expect(want, log)
	}
	if strings.Contains(log, "hidden") || strings.Contains(log, "MINIO_PORT") {
		t.Errorf("the log has a value, or a variable of Kubernetes: %s", log)
	}
}

func TestStandaloneAdvisesNoSettingThatItLacks(t *testing.T) {
	s := newStandalone(t)
	s.start("DOORWARD_BUCKETS=app", "DOORWARD_EXPIRE_VERSIONS=30d")
	for _, target := range []string{"/app?lifecycle", "/app?notification", "/app/a//b"} {
		if got := s.send("s3", "PUT", s.s3+target, "<a/>"); !strings.Contains(got, "<Message>") || strings.Contains(got, "operator") {
			t.Errorf("%s: %s", target, got)
		}
	}
	s.expect("days=30", s.readLog())
	s.expect("a number of days", s.failToStart("DOORWARD_EXPIRE_VERSIONS=30"))
}

func TestStandaloneStartsAgainAfterFSGroup(t *testing.T) {
	s := newStandalone(t)
	s.start("DOORWARD_BUCKETS=app")
	s.expect("200 OK", s.send("s3", "PUT", s.s3+"/app/a", "kept"))
	_, err := os.Stat(filepath.Join(s.dir, "sidecar.sock"))
	s.must(err)
	s.stop()
	s.must(exec.Command("chmod", "-R", "g+rwX", s.dir).Run())
	s.start()
	s.expect("200 OK kept", s.send("s3", "GET", s.s3+"/app/a", ""))

	s.stop()
	s.must(os.Chmod(filepath.Join(s.dir, "root.key"), 0o644))
	s.expect("chmod 600", s.failToStart())
}

// withoutSockets uses Landlock to allow new sockets only in TMPDIR, and then runs its arguments.
const withoutSockets = `import ctypes, os, struct, sys
libc, make_socket, refer = ctypes.CDLL(None), 1 << 9, 1 << 13
rules = libc.syscall(444, struct.pack("Q", make_socket | refer), 8, 0)
for path, rights in ("/", refer), (os.environ["TMPDIR"], make_socket):
    assert libc.syscall(445, rules, 1, struct.pack("=Qi", rights, os.open(path, os.O_PATH)), 0) == 0
assert libc.prctl(38, 1, 0, 0, 0) == 0 and libc.syscall(446, rules, 0) == 0
os.execv(sys.argv[1], sys.argv[1:])`

func TestStandaloneWorksOnAVolumeWithoutSockets(t *testing.T) {
	tier.CI(t)
	stage.Require(t, "/usr/bin/python3")
	s := newStandalone(t)
	temp := t.TempDir()
	probe := exec.Command("/usr/bin/python3", "-c", withoutSockets, "/bin/true")
	probe.Env = []string{"TMPDIR=" + temp}
	if err := probe.Run(); err != nil {
		t.Skip("NOT TESTED: the kernel has no Landlock")
	}
	s.command = []string{"/usr/bin/python3", "-c", withoutSockets, "../../bin/doorward"}
	s.start("DOORWARD_BUCKETS=app", "TMPDIR="+temp)
	s.expect("200 OK", s.send("s3", "PUT", s.s3+"/app/a", "kept"))

	second := exec.Command(s.running.Path, process.KeepLast(append(s.running.Args[1:], "--listen", "127.0.0.1:0", "--gateway", "127.0.0.1:0"), "--listen", "--gateway")...)
	second.Env = s.running.Env
	if out, err := second.CombinedOutput(); err == nil {
		t.Errorf("a second process has used the volume: %s", out)
	}
	s.expect("200 OK kept", s.send("s3", "GET", s.s3+"/app/a", ""))
	s.stop()
	if left, _ := filepath.Glob(temp + "/doorward-*/*.sock"); len(left) > 0 {
		t.Errorf("sockets remain: %q", left)
	}
}
