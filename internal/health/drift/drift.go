// Package drift detects that a process no longer matches its files: its binary was replaced, or it has rejected changed settings.
package drift

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/internal/health"
)

// interval is the time between two looks at the files.
const interval = 2 * time.Second

// Monitor holds the conditions of one process. It reads files only in [Monitor.Run], so that a disk that hangs does not block the status.
type Monitor struct {
	subject string
	checks  []func()
	others  []func() []health.Finding

	mu       sync.Mutex
	findings map[string]health.Finding // by file or kind of settings
}

// New returns a monitor of the binary at a path, which this process has just started from. The subject is the name of the
// process in a sentence, such as "the gateway". The functions return other conditions of the process, and must not block.
func New(subject, binary string, others ...func() []health.Finding) *Monitor {
	m := &Monitor{subject: subject, others: others, findings: map[string]health.Finding{}}
	started, err := os.Stat(binary)
	if err != nil { // the process cannot see its binary, so it cannot see a replacement either
		return m
	}
	m.checks = append(m.checks, func() {
		now, err := os.Stat(binary)
		isReplaced := errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(started, now)
		m.set(binary, isReplaced, health.BinaryReplaced.New("%s was replaced or removed after %s started", binary, subject))
	})
	return m
}

// FindBinary returns the path by which this process was started. Symbolic links stay unresolved, because an upgrade may redirect one.
// It must be called before the working directory changes.
func FindBinary() string {
	path, err := exec.LookPath(os.Args[0])
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		path, _ = os.Executable() // New accepts an empty path
	}
	return path
}

// WatchSettings calls isValid after each change of a settings file. It is for a process without a reload, which would otherwise
// find an error only at its next start. It must be called before [Monitor.Run].
func (m *Monitor) WatchSettings(path string, isValid func() bool) {
	last, err := os.Stat(path)
	if err != nil || !last.Mode().IsRegular() { // a pipe can be read only once
		return
	}
	m.checks = append(m.checks, func() {
		now, err := os.Stat(path)
		if err == nil && isChanged(last, now) {
			last = now
			m.SetRejected("the changed file "+path, !isValid())
		}
	})
}

// WatchFiles calls check at each look. It is for files that the process reads again while it runs, and whose previous content it
// retains after an error. It calls report when check begins to fail, and must be called before [Monitor.Run].
func (m *Monitor) WatchFiles(what string, check func() error, report func(error)) {
	wasRejected := false
	m.checks = append(m.checks, func() {
		err := check()
		if err != nil && !wasRejected {
			report(err)
		}
		wasRejected = err != nil
		m.SetRejected(what, wasRejected)
	})
}

func isChanged(before, now fs.FileInfo) bool {
	return !os.SameFile(before, now) || !before.ModTime().Equal(now.ModTime()) || before.Size() != now.Size() || before.Mode() != now.Mode()
}

// SetRejected records whether the process has rejected something, such as "a reload". The error stays in the log, because it
// can quote a secret.
func (m *Monitor) SetRejected(what string, isRejected bool) {
	m.set(what, isRejected, health.SettingsRejected.New("%s has rejected %s", m.subject, what))
}

func (m *Monitor) set(key string, holds bool, f health.Finding) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if holds {
		m.findings[key] = f
	} else {
		delete(m.findings, key)
	}
}

// Run watches the files until ctx is done.
func (m *Monitor) Run(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		for _, check := range m.checks {
			check()
		}
	}
}

// Findings returns the conditions that hold. A nil monitor has none.
func (m *Monitor) Findings() (all []health.Finding) {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(m.findings)) {
		all = append(all, m.findings[key])
	}
	for _, find := range m.others {
		all = append(all, find()...)
	}
	return all
}
