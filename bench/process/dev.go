package process

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// Dev is a running `doorward dev`, with the fields of its ready file.
type Dev struct {
	*Process
	Endpoint, HTTP, Gateway      string // URLs of the API, the sidecar and the gateway
	Frames, Data                 string // paths of the sidecar's socket and the data directory
	AccessKeyID, SecretAccessKey string // may be empty if the data directory was not new
}

// StartDev runs `doorward dev` on free ports, with its data and log in dir, and waits until it serves. flags can override these choices.
func StartDev(ctx context.Context, program, dir string, flags ...string) (*Dev, error) {
	ready := filepath.Join(dir, "ready.json")
	if err := os.RemoveAll(ready); err != nil {
		return nil, err
	}
	args := []string{"dev", "--data", filepath.Join(dir, "data"), "--ready-file", ready, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"}
	p, err := Start(ctx, filepath.Join(dir, "doorward.log"), nil, program, KeepLast(append(args, flags...), "--data", "--listen", "--http", "--gateway")...)
	if err != nil {
		return nil, err
	}
	dev := &Dev{Process: p}
	err = p.Until(ctx, func() error {
		text, err := os.ReadFile(ready)
		if err != nil {
			return err
		}
		return json.Unmarshal(text, dev)
	})
	if err != nil {
		return nil, errors.Join(err, p.Stop())
	}
	return dev, nil
}

// Test is a part of testing.TB, which the product must not link.
type Test interface {
	Cleanup(func())
	Failed() bool
	Fatalf(string, ...any)
	Logf(string, ...any)
}

// StartDevFor is [StartDev] until the end of a test. If the test fails, it shows the end of the log.
func StartDevFor(t Test, program, dir string, flags ...string) *Dev {
	dev, err := StartDev(context.Background(), program, dir, flags...)
	if err != nil {
		t.Fatalf("%v (make builds the programs)", err)
	}
	t.Cleanup(func() {
		if err := dev.Stop(); err != nil || t.Failed() {
			t.Logf("doorward dev has stopped (error: %v). Its log ends with:\n%s", err, dev.Tail())
		}
	})
	return dev
}

// KeepLast returns the arguments with only the last value of each named flag, because doorward rejects a repetition.
func KeepLast(args []string, names ...string) (kept []string) {
	for i := 0; i < len(args); i++ {
		if slices.Contains(names, args[i]) && slices.Contains(args[i+1:], args[i]) {
			i++
			continue
		}
		kept = append(kept, args[i])
	}
	return kept
}
