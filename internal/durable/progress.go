package durable

import (
	"os"
	"sync/atomic"
)

// Progress records the completed syncs of one log, so that a watchdog can distinguish several slow syncs from one that hangs. The zero value
// is ready for use.
type Progress struct{ hasSynced atomic.Bool }

// HasAdvanced reports whether a sync has returned since the last call. It does not block.
func (p *Progress) HasAdvanced() bool { return p.hasSynced.Swap(false) }

// Sync is [os.File.Sync].
func (p *Progress) Sync(f *os.File) error { return p.record(f.Sync()) }

// SyncDir is [SyncDir].
func (p *Progress) SyncDir(path string) error { return p.record(SyncDir(path)) }

// Write is [Write], which syncs twice.
func (p *Progress) Write(path string, content []byte) error {
	return p.writeWith(path, Content(content))
}

func (p *Progress) writeWith(path string, fill Fill) error {
	temporary := path + ".tmp"
	if err := p.record(write(temporary, os.O_TRUNC, fill)); err != nil {
		return err
	}
	return p.record(Rename(temporary, path))
}

func (p *Progress) record(err error) error {
	p.hasSynced.Store(true)
	return err
}
