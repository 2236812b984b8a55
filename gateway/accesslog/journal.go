package accesslog

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/filelock"
)

// The journal has a file ID.ACCOUNT.TYPE with the lines of each batch that is not stored yet. Only its own goroutine uses the disk.

const (
	journalFolder   = "access-log-" // and the gateway's address, because gateways can share a state directory
	journalInterval = time.Second
	maxJournal      = 64 << 20
)

type journal struct {
	dir     string
	buffer  *buffer
	written map[string]int // the bytes of each file, by name
	total   int
}

func (b *batch) fileName() string { return b.id + "." + string(b.account) + "." + b.kind }

// startJournal restores the batches of an earlier process, and then saves the buffer. stop saves it once more, and waits briefly.
func (l *Log) startJournal() (stop func()) {
	if l.config.State == "" {
		return func() {}
	}
	stopping, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		if err := l.runJournal(stopping); err != nil {
			l.logger.Info("a crash would lose the access log's buffer, because the state directory cannot be used", "reason", err)
		}
	}()
	return func() {
		close(stopping)
		select {
		case <-done:
		case <-time.After(journalInterval):
		}
	}
}

func (l *Log) runJournal(stopping <-chan struct{}) error {
	j := journal{dir: filepath.Join(l.config.State, journalFolder+strings.Map(toKeyRune, l.config.Address)), buffer: l.buffer, written: map[string]int{}}
	if err := os.Mkdir(j.dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	lock, err := filelock.Try(filepath.Join(j.dir, "lock"))
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := j.restore(); err != nil {
		return err
	}
	receipts := receiptFile{path: j.dir + ".json", log: l}
	receipts.load()
	l.wakeWriter()
	for isLast, hasFailed := false, false; !isLast; {
		select {
		case <-stopping:
			isLast = true
		case <-time.After(journalInterval):
		}
		err := errors.Join(j.save(), receipts.save())
		if err != nil && !hasFailed {
			l.logger.Warn("cannot save the access log's buffer", "reason", err)
		}
		hasFailed = err != nil
	}
	return nil
}

// save appends the new lines of each batch, and deletes the files of the batches that have left the buffer.
func (j *journal) save() (err error) {
	batches := j.buffer.copyBatches()
	for name, size := range j.written {
		if _, isBuffered := batches[name]; !isBuffered {
			err = cmp.Or(err, ignoreMissing(os.Remove(filepath.Join(j.dir, name)))) // a file that remains is not stored twice
			j.total -= size
			delete(j.written, name)
		}
	}
	for name, b := range batches {
		if added := b.length - j.written[name]; added > 0 && j.total+added <= maxJournal {
			err = cmp.Or(err, j.append(name, &b))
		}
	}
	return err
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (j *journal) append(name string, b *batch) error {
	var lines io.Reader = new(net.Buffers(b.chunks))
	if b.compressed {
		lines, _ = gzip.NewReader(lines) // it was written in memory
	}
	if _, err := io.CopyN(io.Discard, lines, int64(j.written[name])); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(j.dir, name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	n, err := io.Copy(f, lines)
	j.written[name] += int(n)
	j.total += int(n)
	return errors.Join(err, f.Close())
}

func (j *journal) restore() error {
	entries, err := os.ReadDir(j.dir)
	for _, entry := range entries {
		parts := strings.Split(entry.Name(), ".")
		if len(parts) != 3 {
			continue
		}
		text, err := os.ReadFile(filepath.Join(j.dir, entry.Name()))
		if err != nil {
			return err
		}
		j.written[entry.Name()] = len(text)
		j.total += len(text)
		if b := parseJournal(text); b.length > 0 {
			b.id, b.partition = parts[0], partitionOf(iam.AccountID(parts[1]), parts[2], b.newest)
			j.buffer.restore(b)
		}
	}
	return err
}

// parseJournal returns a batch with the lines that precede the first incomplete or damaged one.
func parseJournal(text []byte) *batch {
	b := &batch{isRestored: true}
	for line := range bytes.Lines(text) {
		var times struct{ Time, To time.Time } // of an event, and of a gap
		if !bytes.HasSuffix(line, []byte("\n")) || json.Unmarshal(line, &times) != nil {
			break
		}
		at := cmp.Or(times.Time, times.To)
		if b.length == 0 {
			b.oldest, b.newest = at, at
		}
		b.extendTo(at)
		b.length += len(line)
	}
	b.chunks = [][]byte{text[:b.length]}
	return b
}

// isStored reports whether the process that has written a restored batch has also stored it, possibly with further lines.
func (l *Log) isStored(ctx context.Context, b *batch) (bool, error) {
	if !b.isRestored {
		return false, nil
	}
	keys, err := l.objects.List(ctx, datePrefix(b.account, b.kind, b.newest.UTC().Format(time.DateOnly)), false)
	return slices.ContainsFunc(keys, func(key string) bool { return strings.Contains(key, "-"+b.id+"-") }), err
}
