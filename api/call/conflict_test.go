package call

import (
	"context"
	"testing"
	"testing/synctest"
)

func TestWhenAConflictRepeatsTheCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		canceled, cancel := context.WithCancel(t.Context())
		cancel()
		for name, row := range map[string]struct {
			prepare func(*Call)
			want    bool
		}{
			"before the first commit": {func(*Call) {}, true},
			"after the first commit":  {func(c *Call) { c.Index = 7 }, false},
			"after the last attempt":  {func(c *Call) { c.conflicts = callAttempts - 1 }, false},
			"after the timeout":       {func(c *Call) { c.Context, c.conflicts = canceled, 10 }, false},
		} {
			c := new(Call)
			c.Context = t.Context()
			row.prepare(c)
			if got := c.ShouldRetry(Conflict()); got != row.want {
				t.Errorf("%s: the call is repeated: %v, want %v", name, got, row.want)
			}
		}
	})
}
