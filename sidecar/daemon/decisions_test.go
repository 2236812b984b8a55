package daemon

import (
	"io"
	"testing"
	"testing/synctest"

	"github.com/doorward/doorward/sidecar"
)

func TestABlockedDecisionLogDoesNotPreventTheExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unread, out := io.Pipe()
		defer unread.Close()
		d, err := OpenDecisions("-", out, 1)
		if err != nil {
			t.Fatal(err)
		}
		d.Log.Record(new(sidecar.Decision))
		if err := d.Stop(); err != nil || d.Log.Written() != 0 {
			t.Errorf("%v, after %d lines", err, d.Log.Written())
		}
	})
}
