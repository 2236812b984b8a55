//go:build linux

package crashtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func TestAValueOutlivesADeletionThatAPowerFailureUndoes(t *testing.T) {
	t.Parallel()
	h := newHost(t, setup{fileSystem: "xfs", hasTwoDisks: true}, 1, "")
	w, bucket := h.workers[0], filepath.Join(h.config.Dir, "s3/plain")
	w.do(w.put("a", true))
	must(t, exec.Command("cp", "-a", bucket+"/a", bucket+"/copy").Run())
	h.disks[0].Sync()
	w.do(w.remove("a"))
	must(t, os.Remove(bucket+"/copy")) // unsynced, as the deletions of a sweep are
	must(t, h.server.send(jobsCommand))
	h.server.kill()
	h.disks[1].Sync()
	h.restart(afterResponse)
	if values, _ := filepath.Glob(h.config.Dir + "/backend/large-values/[A-Z0-9]*"); values != nil {
		t.Errorf("the values %q remain", values)
	}
	if _, err := os.Stat(bucket + "/copy"); err == nil {
		t.Error("the copy has returned without its values")
	}
}

func TestLargeValuesSurviveACutAtEachStepOfTheirRemoval(t *testing.T) {
	forEachVersionSetup(t, func(t *testing.T, h *host, _ *worker) {
		w := h.workers[0]
		h.cutAtEachSync(w, operation{"removal of released values", func(w *worker) change {
			w.do(w.put("a", true))
			w.do(w.put("a", true))
			return change{send: func() error { return h.server.send(jobsCommand) }, apply: func(state) {}}
		}}, w.check)
	})
}

func TestNoCutLeavesAVersionedBucketWithoutItsProof(t *testing.T) {
	forEachVersionSetup(t, func(t *testing.T, h *host, w *worker) {
		var c *servertest.Client
		var count int
		for _, hasLock := range []bool{true, false} {
			create := func() error {
				_, err := c.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: c.Bucket, ObjectLockEnabledForBucket: &hasLock})
				return err
			}
			enable := func() error {
				_, err := c.PutBucketVersioning(t.Context(), &s3.PutBucketVersioningInput{Bucket: c.Bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: "Enabled"}})
				return err
			}
			h.cutAtEachSync(w, operation{"binding", func(w *worker) change {
				count++
				c = w.In(fmt.Sprint("new-", count))
				if hasLock {
					return change{send: create, apply: func(state) {}}
				}
				must(t, create())
				return change{send: enable, apply: func(state) {}}
			}}, func() error {
				if err := c.Put("a", "one"); servertest.Code(err) == "NoSuchBucket" {
					return nil
				}
				return c.Put("a", "two")
			})
		}
	})
}
