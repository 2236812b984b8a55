package backends

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/wait"
)

// remoteMount is a file system whose daemon can stop responding, as an NFS server can. Because it forwards locks, closing a file waits too.
type remoteMount struct {
	source, point string
	daemon        *process.Process
}

func newRemoteMount(t *testing.T) *remoteMount {
	stage.Require(t, "bindfs")
	m := &remoteMount{source: newSharedDir(t, ""), point: newSharedDir(t, "")}
	m.mount(t)
	t.Cleanup(func() { m.unmount(t) })
	return m
}

func (m *remoteMount) mount(t *testing.T) {
	var err error
	m.daemon, err = process.Start(context.Background(), m.point+".log", nil, "bindfs", "-f", "--multithreaded", "--enable-lock-forwarding", m.source, m.point)
	must(t, err)
	wait.Until(t, "bindfs has mounted", func() bool { return strings.Contains(readFile(t, "/proc/self/mountinfo"), " "+m.point+" ") })
}

func (m *remoteMount) unmount(t *testing.T) {
	_ = m.daemon.Kill()
	must(t, syscall.Unmount(m.point, syscall.MNT_DETACH))
}

func (m *remoteMount) hang(t *testing.T) (resume func()) {
	must(t, syscall.Kill(m.daemon.ID(), syscall.SIGSTOP))
	resume = func() { _ = syscall.Kill(m.daemon.ID(), syscall.SIGCONT) }
	t.Cleanup(resume)
	wait.Until(t, "bindfs has stopped", func() bool {
		return strings.Contains(readFile(t, fmt.Sprintf("/proc/%d/status", m.daemon.ID())), "(stopped)")
	})
	return resume
}

func readFile(t *testing.T, name string) string {
	content, err := os.ReadFile(name)
	must(t, err)
	return string(content)
}

// serveMounts serves the bucket lab from the first mount, and maps the others as the guide does.
func serveMounts(t *testing.T) (*sharedSite, map[string]*remoteMount) {
	mounts := map[string]*remoteMount{"lab": newRemoteMount(t), "scans": newRemoteMount(t), "models": newRemoteMount(t)}
	lines := ""
	for bucket, m := range mounts {
		(&sharedSite{site: &site{objects: m.source}, t: t}).shell(0, "install -d -m 700 .doorward; install -d -g 100 -m 770 "+bucket)
		if bucket != "lab" {
			lines += fmt.Sprintf("%s %s/%[1]s state=%[2]s/.doorward\n", bucket, m.point)
		}
	}
	file := filepath.Join(shortTempDir(t), "buckets")
	must(t, os.WriteFile(file, []byte(lines), 0o644))
	s := serveShared(t, mounts["lab"].point, "--s3-buckets", file)
	s.alice = s.addUser("alice", aliceUID, usersGID)
	return s, mounts
}

// useBucket sends each kind of request that needs a lock, an upload or a setting, and checks the files in dir.
func useBucket(t *testing.T, as endpoint, bucket, dir string) {
	t.Helper()
	large := strings.Repeat("v", 250)
	tags := ""
	for n := range 10 {
		tags += fmt.Sprint("&", n, strings.Repeat("k", 100), "=", large)
	}
	as.do(t, object("PUT", bucket+"/a", "first", "If-None-Match", "*", "X-Amz-Tagging", tags[1:]))
	as.want(t, object("GET", bucket+"/a", "").with("tagging", ""), 200, large)
	as.do(t, object("PUT", bucket+"/b", "", "X-Amz-Copy-Source", bucket+"/a"))
	uploadInParts(t, bucket+"/c", []string{"parts"}, as)
	as.do(t, object("DELETE", bucket+"/a", ""))
	as.do(t, object("GET", bucket, "").with("uploads", ""))
	as.want(t, object("GET", bucket, "").with("list-type", "2"), 200, "<Key>b</Key>", "<Key>c</Key>")
	as.do(t, object("PUT", bucket, "<Tagging><TagSet><Tag><Key>cost</Key><Value>physics</Value></Tag></TagSet></Tagging>").with("tagging", ""))
	as.want(t, object("GET", bucket, "").with("tagging", ""), 200, "physics")
	if got := readFile(t, dir+"/b") + readFile(t, dir+"/c"); got != "firstparts" {
		t.Errorf("the files of %s have %q", bucket, got)
	}
}

func TestAHungMountAffectsOnlyItsOwnBuckets(t *testing.T) {
	t.Parallel()
	for name, hung := range map[string]string{"the served directory": "lab", "a mapped directory": "scans"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, mounts := serveMounts(t)
			open := s.alice.do(t, object("POST", hung+"/open", "").with("uploads", "")).element("UploadId")
			resume := mounts[hung].hang(t)

			bob := s.addUser("bob", bobUID, usersGID) // whose groups the server must still look up
			for bucket, m := range mounts {
				if bucket != hung {
					useBucket(t, bob, bucket, m.source+"/"+bucket)
				}
			}
			s.awaitOutput(t, "does not respond", "status")
			bob.want(t, object("PUT", hung+"/a", "x"), 503)
			bob.want(t, object("GET", "", ""), 200, "<Name>lab<", "<Name>scans<", "<Name>models<")
			s.doorward(t, s.gateway, "bucket", "assign", "models", "000000000000")
			s.doorward(t, s.gateway, "bucket", "limit", "models", "--storage", "1000")
			s.awaitOutput(t, `"measured"`, "bucket", "show", "models", "--output", "json")

			resume()
			awaitStatus(t, s.alice, object("PUT", hung+"/open", "part").with("uploadId", open, "partNumber", "1"), 200)
			useBucket(t, bob, hung, mounts[hung].source+"/"+hung)
		})
	}
}

func TestAMappedBucketReturnsWithItsMount(t *testing.T) {
	t.Parallel()
	s, mounts := serveMounts(t)
	m := mounts["scans"]
	open := s.alice.do(t, object("POST", "scans/open", "").with("uploads", "")).element("UploadId")
	m.unmount(t)
	must(t, os.Mkdir(m.point+"/scans", 0o777))
	s.awaitOutput(t, "does not exist: mount its file system", "status")
	s.alice.want(t, object("PUT", "scans/a", "below the mount point"), 503)
	must(t, os.Remove(m.point+"/scans"))
	m.mount(t)
	awaitStatus(t, s.alice, object("PUT", "scans/open", "part").with("uploadId", open, "partNumber", "1"), 200)
	useBucket(t, s.alice, "scans", m.source+"/scans")
}

func awaitStatus(t *testing.T, as endpoint, r request, status int) {
	t.Helper()
	wait.For(t, func() error {
		if got := as.try(t, r); got.status != status {
			return fmt.Errorf("%v: %d %.500s, want %d", r, got.status, got.body, status)
		}
		return nil
	})
}
