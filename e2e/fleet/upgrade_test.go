package fleet

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/releases"
)

// TestAStoreIsUpgradedAndTakenBackNodeByNode runs the previous release beside this build: as long as one node runs it, every change
// and every answer is in a form that both know, and so the way back is open.
func TestAStoreIsUpgradedAndTakenBackNodeByNode(t *testing.T) {
	before, now := releases.Doorward(t), binary(t, "doorward")
	t.Parallel() // it waits for elections most of the time
	f, dir := openWith(t, before)
	ctx := t.Context()
	secret := t.TempDir() + "/secret"
	if err := os.WriteFile(secret, []byte("Correct-Horse-1"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Doorward(ctx, 0, "user", "create", "alice", "--secret-key-file", secret, "--policy", "readwrite"); err != nil {
		t.Fatal(err)
	}
	alice := client(f, "alice", "Correct-Horse-1")
	if _, err := alice.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: aws.String("pics")}); err != nil {
		t.Fatal(err)
	}

	var users []string
	// works writes at every node, and has the sidecar hear of it.
	works := func(when string) {
		t.Helper()
		for node := range 3 {
			name := fmt.Sprintf("user-%d", len(users))
			until(t, func() error {
				_, err := f.Doorward(ctx, node, "user", "create", name, "--policy", "readonly")
				return err
			})
			users = append(users, name)
		}
		recorded(t, now, dir, users)
		if _, err := alice.PutObject(ctx, &s3.PutObjectInput{Bucket: aws.String("pics"), Key: aws.String(when), Body: strings.NewReader(when)}); err != nil {
			t.Fatalf("%s: %v", when, err)
		}
		out, err := f.Doorward(ctx, 0, "user", "detach", users[len(users)-1], "readonly")
		if err != nil || !strings.Contains(out, "applied 1/1") {
			t.Errorf("%s: detach: %s, %v", when, out, err)
		}
	}
	replace := func(node int, binary string) {
		t.Helper()
		replaced := make(chan struct{})
		var traffic sync.WaitGroup
		defer func() { close(replaced); traffic.Wait() }()
		during := func(ask func()) {
			traffic.Go(func() {
				for {
					select {
					case <-replaced:
						return
					default:
						ask()
					}
				}
			})
		}
		during(func() {
			if _, err := alice.PutObject(ctx, &s3.PutObjectInput{Bucket: aws.String("pics"), Key: aws.String("a"), Body: strings.NewReader("a")}); err != nil {
				t.Errorf("while node %d is replaced: %v", node, err)
			}
		})
		tried := 0
		during(func() {
			tried++
			name := fmt.Sprintf("during-%d-%d", len(users), tried)
			if _, err := f.Doorward(ctx, (node+1)%3, "user", "create", name); err == nil { // an election may be under way
				users = append(users, name)
			}
		})
		if err := f.ReplaceNode(ctx, node, binary); err != nil {
			t.Fatal(err)
		}
		if _, err := f.Doorward(ctx, node, "cluster", "wait", "--voters", "3"); err != nil {
			t.Fatal(err)
		}
	}
	works("before")

	replace(0, now)
	replace(1, now)
	works("two-nodes-upgraded")
	if err := f.ReplaceSidecar(ctx, now); err != nil {
		t.Fatal(err)
	}
	works("sidecar-upgraded")

	replace(0, before)
	replace(1, before)
	works("taken-back-beside-a-newer-sidecar")
	if err := f.ReplaceSidecar(ctx, before); err != nil {
		t.Fatal(err)
	}
	works("all-taken-back")

	for node := range 3 {
		replace(node, now)
	}
	works("upgraded-beside-an-older-sidecar")
	if err := f.ReplaceSidecar(ctx, now); err != nil {
		t.Fatal(err)
	}
	works("all-upgraded")
	ofOneHistory(t, f, dir)

	for node := range 3 {
		listed, err := f.Doorward(ctx, node, "user", "list", "--output", "json")
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range users {
			if !strings.Contains(listed, `"`+name+`"`) {
				t.Errorf("node %d lacks %s, which was acknowledged", node, name)
			}
		}
	}
}

// ofOneHistory waits until each node knows the id of its store's history, and none warns of another.
func ofOneHistory(t *testing.T, f *stage.Fleet, dir string) {
	t.Helper()
	var all [3]uint64
	for node := range all {
		until(t, func() error {
			var history struct{ Epoch uint64 }
			text, err := os.ReadFile(filepath.Join(dir, fmt.Sprint("node", node), "history.json"))
			if err == nil {
				err = json.Unmarshal(text, &history)
			}
			if all[node] = history.Epoch; err == nil && history.Epoch == 0 {
				err = fmt.Errorf("node %d does not know its history", node)
			}
			return err
		})
	}
	if all[0] != all[1] || all[1] != all[2] {
		t.Errorf("the nodes have the histories %d", all)
	}
	if out, err := f.Doorward(t.Context(), 0, "cluster", "status"); err != nil || strings.Contains(out, "Warning") {
		t.Errorf("after the upgrade: %s, %v", out, err)
	}
}

func auditDir(dir string, node int) string {
	return filepath.Join(dir, fmt.Sprint("node", node), "audit")
}

// recorded asks for a record of each user that was created, and for logs that verify.
func recorded(t *testing.T, doorward, dir string, users []string) {
	t.Helper()
	all := map[string]bool{}
	for node := range 3 {
		log := auditDir(dir, node)
		if out, err := exec.CommandContext(t.Context(), doorward, "audit", "verify", log).CombinedOutput(); err != nil {
			t.Errorf("node %d: %v: %s", node, err, out)
		}
		maps.Copy(all, logged(t, audit.StoreDir(log)))
	}
	for _, name := range users {
		if !all[name] {
			t.Errorf("no audit log has the creation of %s", name)
		}
	}
}

// logged returns the names of the users whose creation a log has.
func logged(t *testing.T, log string) map[string]bool {
	t.Helper()
	entries, err := audit.Read(log, 0, 1<<20)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	names := map[string]bool{}
	for _, e := range entries {
		var r audit.Record
		if err := json.Unmarshal(e.Record, &r); err != nil {
			t.Fatal(err)
		}
		if r.Action == "POST /v1/users" && r.Outcome == "ok" {
			names[r.Parameters["name"]] = true
		}
	}
	return names
}
