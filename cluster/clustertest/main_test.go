package clustertest

import (
	"runtime"
	"testing"

	"github.com/doorward/doorward/internal/race"
)

// Go's race detector crashes if two threads fire timers of one synctest bubble at once (go.dev/issue/78156). It also finds races
// on one thread, because it checks the happens-before order.
func TestMain(m *testing.M) {
	if race.Enabled {
		runtime.GOMAXPROCS(1)
	}
	m.Run()
}
