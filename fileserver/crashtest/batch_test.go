//go:build linux

package crashtest

import (
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// removeBatch deletes a key with versions, one that is already deleted, and one that has no folder of versions yet.
func (w *worker) removeBatch() change {
	w.do(w.put("a", false))
	w.do(w.remove(w.existingKey("dir/c")))
	for len(w.acknowledged.objects["dir/d"]) > 0 {
		w.do(w.removeVersionOf("dir/d", 0))
	}
	w.do(w.put("dir/d", true))
	batch := []types.ObjectIdentifier{{Key: new("a")}, {Key: new("dir/c")}, {Key: new("dir/d")}}
	return change{
		send: func() error {
			out, err := w.DeleteObjects(w.T.Context(), &s3.DeleteObjectsInput{Bucket: w.Bucket, Delete: &types.Delete{Objects: batch}})
			if err == nil && len(out.Errors) > 0 {
				return fmt.Errorf("%s: %s", *out.Errors[0].Key, *out.Errors[0].Code)
			}
			return err
		},
		apply: func(s state) {
			for _, entry := range batch {
				s.delete(*entry.Key)
			}
		},
	}
}

func TestABatchSurvivesACutAtEachStep(t *testing.T) {
	forEachVersionSetup(t, func(t *testing.T, h *host, w *worker) {
		batch := operation{"batch", (*worker).removeBatch}
		h.cutAtEachSync(w, batch, w.check)
		must(t, h.playRoundWith(w, batch))
	})
}

// playRoundWith cuts the power after the response, so that only what was synced survives.
func (h *host) playRoundWith(w *worker, op operation) error {
	if err := w.run(op, func() {}); err != nil {
		return err
	}
	h.server.kill()
	h.restart(afterResponse)
	return w.check()
}
