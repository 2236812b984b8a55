package fleet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

// shortage takes something from the node that leads, and gives it back.
type shortage struct {
	name       string
	take, give func(t *testing.T, f *stage.Fleet, dir string, node int)
	says       string // what `doorward status --ready` then says of the node; empty: it need not notice
}

// TestAFleetServesThoughItsLeaderRunsOut takes from the leader, one after the other, what a
// machine can run out of. Objects are written all the while, and so are users, at the other
// nodes; in the end every node has all that were acknowledged.
func TestAFleetServesThoughItsLeaderRunsOut(t *testing.T) {
	tier.Long(t, tier.Fleet)
	if os.Getuid() != 0 {
		t.Skip("NOT TESTED: this needs root, for disks of its own")
	}
	f, dir := openOn(t, "doorward", smallDisks)
	ctx := t.Context()
	alice := writer(t, f)
	var users []string
	for _, s := range []shortage{
		{"space", remount("size=20m"), remount("size=512m"), "no space left on device"},
		{"inodes", remount("nr_inodes=80"), remount("nr_inodes=10000"), "no space for more files"},
		{"file descriptors", noMoreFiles, moreFiles, ""},
		{"memory", noMoreMemory, startAgain, ""},
	} {
		t.Run(s.name, func(t *testing.T) {
			var leader int
			until(t, func() (err error) {
				leader, err = f.Leader(ctx, 0)
				return err
			})
			stop := write(t, alice)
			s.take(t, f, dir, leader)
			for i := range 6 {
				name := fmt.Sprintf("without-%s-%d", strings.ReplaceAll(s.name, " ", "-"), i)
				until(t, func() error {
					_, err := f.Doorward(ctx, (leader+1+i%2)%3, "user", "create", name)
					if err != nil && strings.Contains(err.Error(), "EntityAlreadyExists") {
						return nil // an attempt before has had effect
					}
					return err
				})
				users = append(users, name)
			}
			if s.says != "" {
				if _, err := f.Doorward(ctx, leader, "status", "--ready"); err == nil || !strings.Contains(err.Error(), s.says) {
					t.Errorf("health of the node: %v, want %q", err, s.says)
				}
			}
			s.give(t, f, dir, leader)
			stop()
			until(t, func() error { return has(ctx, f, leader, users) })
			if _, err := f.Doorward(ctx, leader, "status", "--ready", "--wait", "30s"); err != nil {
				t.Error(err)
			}
		})
	}
	for node := range 3 {
		if err := has(ctx, f, node, users); err != nil {
			t.Error(err)
		}
	}
}

// TestASidecarThatRunsOutOfMemoryComesBack, and decides as before.
func TestASidecarThatRunsOutOfMemoryComesBack(t *testing.T) {
	tier.Long(t, tier.Fleet)
	f, _ := open(t)
	alice := writer(t, f)
	confine(t, f.SidecarProcess())
	flood(t, f.SidecarProcess(), f.SidecarHTTP()+"/auth/nginx/path-style")
	if got := put(t.Context(), alice); got == "" {
		t.Error("a request was allowed without a sidecar")
	}
	if err := f.StartSidecar(t.Context()); err != nil {
		t.Fatal(err)
	}
	until(t, func() error {
		if got := put(t.Context(), alice); got != "" {
			return errors.New(got)
		}
		return nil
	})
}

// writer makes a user who may write, and a bucket.
func writer(t *testing.T, f *stage.Fleet) *s3.Client {
	t.Helper()
	if _, err := f.Doorward(t.Context(), 0, "user", "create", "alice", "--secret-key-file", secretFile(t), "--policy", "readwrite"); err != nil {
		t.Fatal(err)
	}
	alice := client(f, "alice", "Correct-Horse-1")
	bucket(t, alice)
	return alice
}

func secretFile(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(file, []byte("Correct-Horse-1"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func bucket(t *testing.T, c *s3.Client) {
	t.Helper()
	if _, err := c.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("pics")}); err != nil {
		t.Fatal(err)
	}
}

func put(ctx context.Context, c *s3.Client) string {
	_, err := c.PutObject(ctx, &s3.PutObjectInput{Bucket: aws.String("pics"), Key: aws.String("a"), Body: strings.NewReader("hello")})
	return code(err)
}

// write writes objects until it is stopped. None may be refused.
func write(t *testing.T, c *s3.Client) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var writes sync.WaitGroup
	writes.Go(func() {
		for ctx.Err() == nil {
			if got := put(t.Context(), c); got != "" {
				t.Errorf("put: %s", got)
				return
			}
		}
	})
	stop = func() { cancel(); writes.Wait() }
	t.Cleanup(stop)
	return stop
}

// has reports which of the users a node lacks.
func has(ctx context.Context, f *stage.Fleet, node int, users []string) error {
	listed, err := f.Doorward(ctx, node, "user", "list", "--output", "json")
	if err != nil {
		return err
	}
	for _, name := range users {
		if !strings.Contains(listed, `"`+name+`"`) {
			return fmt.Errorf("node %d lacks %s, which was acknowledged", node, name)
		}
	}
	return nil
}

func disk(dir string, node int) string { return filepath.Join(dir, fmt.Sprint("node", node)) }

// smallDisks gives each node a disk of its own.
func smallDisks(t *testing.T, dir string) {
	for node := range 3 {
		at := disk(dir, node)
		if err := os.Mkdir(at, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := syscall.Mount("tmpfs", at, "tmpfs", 0, "size=512m,nr_inodes=10000,mode=700"); err != nil {
			t.Skipf("NOT TESTED: no disk can be made here: %v", err)
		}
		t.Cleanup(func() { _ = syscall.Unmount(at, syscall.MNT_DETACH) })
	}
}

func remount(options string) func(*testing.T, *stage.Fleet, string, int) {
	return func(t *testing.T, _ *stage.Fleet, dir string, node int) {
		if err := syscall.Mount("tmpfs", disk(dir, node), "tmpfs", syscall.MS_REMOUNT, options); err != nil {
			t.Fatal(err)
		}
	}
}

func limit(t *testing.T, process, what int, soft uint64) {
	t.Helper()
	var now unix.Rlimit
	if err := unix.Prlimit(process, what, nil, &now); err != nil {
		t.Fatal(err)
	}
	now.Cur = min(soft, now.Max)
	if err := unix.Prlimit(process, what, &now, nil); err != nil {
		t.Fatal(err)
	}
}

func noMoreFiles(t *testing.T, f *stage.Fleet, _ string, node int) {
	open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", f.NodeProcess(node)))
	if err != nil {
		t.Fatal(err)
	}
	limit(t, f.NodeProcess(node), unix.RLIMIT_NOFILE, uint64(len(open)))
}

func moreFiles(t *testing.T, f *stage.Fleet, _ string, node int) {
	limit(t, f.NodeProcess(node), unix.RLIMIT_NOFILE, 65536)
}

func noMoreMemory(t *testing.T, f *stage.Fleet, _ string, node int) {
	limit(t, f.NodeProcess(node), unix.RLIMIT_AS, 1<<20)
	flood(t, f.NodeProcess(node), f.API(node)+"/v1/import")
}

func startAgain(t *testing.T, f *stage.Fleet, _ string, node int) {
	if err := f.StartNode(context.Background(), node); err != nil {
		t.Fatal(err)
	}
}

// confine lets a process have no more memory, as a container does: it gets what it asks for, and
// the kernel ends it when it uses that.
func confine(t *testing.T, process int) {
	t.Helper()
	group := fmt.Sprintf("/sys/fs/cgroup/memory/doorward-%d", process)
	if err := os.Mkdir(group, 0o700); err != nil {
		t.Logf("NOT TESTED with a limit of the kernel: %v", err)
		limit(t, process, unix.RLIMIT_AS, 1<<20)
		return
	}
	t.Cleanup(func() { _ = os.Remove(group) })
	for _, set := range [][2]string{{"memory.limit_in_bytes", "1M"}, {"cgroup.procs", fmt.Sprint(process)}} {
		if err := os.WriteFile(filepath.Join(group, set[0]), []byte(set[1]), 0); err != nil {
			t.Fatal(err)
		}
	}
}

// flood sends a process large requests until it ends.
func flood(t *testing.T, process int, url string) {
	t.Helper()
	var requests sync.WaitGroup
	defer requests.Wait()
	body := bytes.Repeat([]byte(" "), 2<<20)
	until(t, func() error {
		if errors.Is(syscall.Kill(process, 0), syscall.ESRCH) {
			return nil
		}
		for range 8 {
			requests.Go(func() {
				r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, bytes.NewReader(body))
				if err != nil {
					t.Error(err)
					return
				}
				for name, value := range map[string]string{"X-Original-Method": "POST", "X-Original-URI": "/pics?delete", "X-Original-Scheme": "http", "X-Real-IP": "127.0.0.1"} {
					r.Header.Set(name, value)
				}
				if answer, err := http.DefaultClient.Do(r); err == nil {
					_ = answer.Body.Close()
				}
			})
		}
		return errors.New("the process is still there")
	})
}
