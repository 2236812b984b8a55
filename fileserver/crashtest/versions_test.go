//go:build linux

package crashtest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"
)

// checkHistory fails for a version whose date has changed, or that lacks the default retention.
func (w *worker) checkHistory(object *s3.GetObjectOutput, content string) error {
	id := aws.ToString(object.VersionId)
	if date, ok := w.dates[id]; ok && id != "" && id != "null" && !date.Equal(*object.LastModified) {
		return fmt.Errorf("the date %v has become %v", date, object.LastModified)
	}
	w.dates[id] = *object.LastModified
	if w.hasLock && (object.ObjectLockMode == "" || *object.ETag != etagOf(content)) {
		return fmt.Errorf("the retention is %q, and the ETag %s", object.ObjectLockMode, *object.ETag)
	}
	return nil
}

// forEachVersionSetup runs a test with the worker of a bucket that has versioning. Versions are links on one disk, and copies on two.
func forEachVersionSetup(t *testing.T, test func(*testing.T, *host, *worker)) {
	for _, s := range []setup{
		{name: "ext4", fileSystem: "ext4"},
		{name: "XFS without extended attributes", fileSystem: "xfs", hasAttributeFiles: true},
		{name: "two XFS", fileSystem: "xfs", hasTwoDisks: true},
	} {
		t.Run(s.name, func(t *testing.T) {
			s.selectTier(t)
			t.Parallel()
			h := newHost(t, s, 1, "")
			test(t, h, h.workers[1])
		})
	}
}

// cutAtEachSync repeats an operation, and cuts the power one sync later each time, until the operation succeeds.
func (h *host) cutAtEachSync(w *worker, op operation, check func() error) {
	const maxSyncs = 60
	for sync := 1; sync <= maxSyncs; sync++ {
		interrupted := w.run(op, func() { h.server.endAtSync(sync) })
		h.server.kill()
		h.restart(beforeSync)
		if err := check(); err != nil {
			h.t.Fatalf("%s, cut at sync %d: %v", op.name, sync, err)
		}
		if interrupted == nil && sync > 1 {
			return
		}
	}
	h.t.Fatalf("%s never succeeds", op.name)
}

func TestVersionsSurviveACutAtEachStep(t *testing.T) {
	forEachVersionSetup(t, func(t *testing.T, h *host, w *worker) {
		must(t, w.SetDefaultRetention("GOVERNANCE", 30))
		w.hasLock = true
		for _, op := range []operation{
			{"overwrite", func(w *worker) change { return w.put(w.existingKey("a"), false) }},
			{"deletion", func(w *worker) change { return w.remove(w.existingKey("dir/c")) }},
			{"restoration", func(w *worker) change {
				w.do(w.remove(w.existingKey("a")))
				return w.removeVersionOf("a", 0)
			}},
		} {
			h.cutAtEachSync(w, op, w.check)
		}
	})
}

// checkExpiry permits any part of an expiry: only the oldest entries of a key are missing, and never a current object.
func (w *worker) checkExpiry() error {
	observed, err := w.observe()
	if err != nil {
		return err
	}
	for key, before := range w.acknowledged.objects {
		got := observed.objects[key]
		_, isCurrent := w.acknowledged.current(key)
		isFinished := w.pending == nil
		if len(got) > len(before) || !slices.Equal(got, before[:len(got)]) || isCurrent && len(got) == 0 || isFinished && len(got) > 1 {
			return fmt.Errorf("%s has %+v, and had %+v", key, got, before)
		}
	}
	w.acknowledged = observed
	return nil
}

// convertToRelease gives the noncurrent versions the form in which earlier releases retained them.
func (h *host) convertToRelease() {
	files, err := filepath.Glob(filepath.Join(h.config.Dir, "backend/versions/versioned/??/??/??/*/*"))
	must(h.t, err)
	for _, name := range files {
		if unix.Removexattr(name, "user.doorward-replaced") == nil {
			_ = unix.Removexattr(name, "user.doorward-stamp") // a delete marker has none
			must(h.t, os.Chtimes(name, time.Time{}, time.Now()))
		}
	}
	for _, d := range h.disks {
		d.Sync()
	}
}

func TestAnInterruptedExpiryRevivesAndLosesNoObject(t *testing.T) {
	forEachVersionSetup(t, func(t *testing.T, h *host, w *worker) {
		expiry := change{send: func() error { return h.server.send(expiryCommand) }, apply: func(state) {}}
		h.cutAtEachSync(w, operation{"expiry", func(w *worker) change {
			w.do(expiry)
			must(t, w.checkExpiry())
			w.do(w.put(w.existingKey("dir/c"), false))
			h.convertToRelease()
			w.do(w.remove("dir/c"))
			w.do(w.put(w.existingKey("a"), false))
			return expiry
		}}, w.checkExpiry)
	})
}
