package embed

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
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

func TestUnsentUsageOutlastsAStopAndIsNeverQueuedTwice(t *testing.T) {
	config := Config{Nodes: []string{"127.0.0.1:1"}, Name: "s3-1", State: t.TempDir(), Plain: true}
	rows := []iam.Usage{{Hour: 500_000, Account: iam.FirstAccount, Bucket: "b", Principal: "arn:aws:iam::0:user/a", Kind: iam.UsageWrite, Requests: 3, Sent: 1 << 60}}
	open := func() *Host {
		h, err := Open(t.Context(), config)
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	for _, used := range [][]iam.Usage{rows, nil} {
		h := open()
		h.authorizer.UsageUnsent(used)
		if err := h.Run(stopped); err != nil {
			t.Fatal(err)
		}
	}
	for _, want := range [][]iam.Usage{rows, nil} { // each process crashes
		h := open()
		h.restoreUsage()
		if got := h.authorizer.Usage(10); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		_ = h.lock.Close()
	}
}
