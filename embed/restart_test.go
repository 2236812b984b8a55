package embed

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// runOnce opens a host and stops it in order.
func runOnce(t *testing.T, config Config) (*Host, error) {
	h, err := Open(t.Context(), config)
	if err != nil {
		return nil, err
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	return h, h.Run(stopped)
}

func TestOnlyAnOrderlyStopIsRecorded(t *testing.T) {
	config := Config{Nodes: []string{"127.0.0.1:1"}, Name: "s3-1", State: t.TempDir(), Plain: true}
	first, err := runOnce(t, config)
	if err != nil {
		t.Fatal(err)
	}
	running, err := Open(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer running.lock.Close()
	if got := running.loadStopped(); !slices.Equal(got, []uint64{first.source.Instance()}) {
		t.Errorf("the stopped processes are %v", got)
	}
}

func TestOnlyTheOwnKeyIsRepairedAfterFSGroup(t *testing.T) {
	for name, isRepaired := range map[string]bool{"snapshot.key": true, "operators.key": false} {
		config := Config{Nodes: []string{"127.0.0.1:1"}, Name: "s3-1", State: t.TempDir(), Plain: true}
		config.SnapshotKey.File = filepath.Join(config.State, name)
		if _, err := runOnce(t, config); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(config.SnapshotKey.File, 0o660); err != nil {
			t.Fatal(err)
		}
		if _, err := runOnce(t, config); (err == nil) != isRepaired {
			t.Errorf("%s: %v", name, err)
		}
	}
}
