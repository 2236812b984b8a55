// Package logwriter keeps a blocked pipe or a hung disk from stopping the server that logs to it.
package logwriter

import (
	"bytes"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/doorward/doorward/internal/health"
)

const (
	// maxWait limits how long a caller waits for its lines. It is far below the election timeout.
	maxWait = 100 * time.Millisecond
	// After a write that took slowWrite, callers do not wait. They log under a lock, so their waits would add up.
	slowWrite = 10 * time.Millisecond
	// blockedAfter is the duration of a write from which the log is reported as blocked, and the time limit of [Writer.Flush].
	blockedAfter = 2 * time.Second
	// dropsReportedFor is how long dropped lines remain a health condition.
	dropsReportedFor = time.Minute
	// maxBuffered is the number of waiting bytes from which new lines are dropped.
	maxBuffered = 8 << 20
	// maxBatch is PIPE_BUF on Linux. Larger writes could mix with those of another log on the same pipe.
	maxBatch = 4096
)

// Format is the format of a log's lines.
type Format string

// The values of the setting log_format.
const (
	Text Format = "text"
	JSON Format = "json"
)

// NewLogger returns a logger that writes this format.
func (f Format) NewLogger(to io.Writer, level slog.Level) *slog.Logger {
	options := &slog.HandlerOptions{Level: level}
	if f == JSON {
		return slog.New(slog.NewJSONHandler(to, options))
	}
	return slog.New(slog.NewTextHandler(to, options))
}

// Writer buffers the lines for one destination. It is safe for concurrent use.
type Writer struct {
	name   string
	to     io.Writer
	format Format

	mu        sync.Mutex
	buffer    bytes.Buffer
	batch     []byte        // the lines that are being written
	drained   chan struct{} // closed when all lines are written; nil if none is waiting
	began     time.Time     // of the current write; zero: there is none
	isSlow    bool          // the last write was
	dropped   int           // lines since the last notice
	droppedAt time.Time
	failure   error // of the last write that failed
	failedAt  time.Time

	// Only drain uses these.
	lost   int  // lines of failed writes since the last notice
	isTorn bool // the destination ends within a line
}

// New returns a writer to a destination, whose name appears in the status.
func New(name string, to io.Writer, format Format) *Writer {
	return &Writer{name: name, to: to, format: format}
}

// Write takes whole lines, and never fails. If the destination keeps up, Write waits for it, so that a crash loses no line.
func (w *Writer) Write(lines []byte) (int, error) {
	await(w.enqueue(lines), maxWait)
	return len(lines), nil
}

// enqueue returns the channel that the caller should wait for, or nil.
func (w *Writer) enqueue(lines []byte) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.dropped > 0 || w.buffer.Len() >= maxBuffered {
		w.dropped += bytes.Count(lines, []byte{'\n'})
		w.droppedAt = time.Now()
		return nil
	}
	w.buffer.Write(lines)
	if w.drained != nil {
		return nil
	}
	w.drained = make(chan struct{})
	go w.drain() // ends when the buffer is empty
	if w.isSlow {
		return nil
	}
	return w.drained
}

func (w *Writer) drain() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.buffer.Len() > 0 {
		w.batch = append(w.batch[:0], w.buffer.Next(measureBatch(w.buffer.Bytes()))...)
		w.began = time.Now()
		w.mu.Unlock()
		err := w.writeBatch()
		w.mu.Lock()
		if err != nil {
			w.failure, w.failedAt = err, time.Now()
		}
		w.isSlow = time.Since(w.began) >= slowWrite
		if w.dropped > 0 && w.buffer.Len() <= maxBuffered/2 { // so that a slow log has few gaps
			w.addNotice(&w.buffer, w.dropped)
			w.dropped = 0
		}
	}
	w.began = time.Time{}
	close(w.drained)
	w.drained = nil
}

// writeBatch writes the batch. After a failure, it first ends the torn line, and marks the gap.
func (w *Writer) writeBatch() error {
	var notice bytes.Buffer
	if w.isTorn {
		notice.WriteByte('\n')
	}
	if w.lost > 0 {
		w.addNotice(&notice, w.lost)
	}
	text := w.batch
	if notice.Len() > 0 {
		text = append(notice.Bytes(), w.batch...)
	}
	n, err := w.to.Write(text)
	if n > 0 {
		w.isTorn = err != nil && text[n-1] != '\n'
	}
	if n >= notice.Len() {
		w.lost = 0
	}
	w.lost += bytes.Count(text[max(n, notice.Len()):], []byte{'\n'})
	return err
}

func (w *Writer) addNotice(to io.Writer, dropped int) {
	w.format.NewLogger(to, slog.LevelWarn).Warn("log lines were dropped", "lines", dropped)
}

// measureBatch returns the size of the first lines that fit into maxBatch, or else of the first line.
func measureBatch(lines []byte) int {
	if end := bytes.LastIndexByte(lines[:min(len(lines), maxBatch)], '\n'); end >= 0 {
		return end + 1
	}
	first, _, _ := bytes.Cut(lines, []byte{'\n'})
	return min(len(first)+1, len(lines))
}

// Flush waits for the buffered lines, with a time limit. A process calls it before it exits or replaces itself. w may be nil.
func (w *Writer) Flush() {
	if w == nil {
		return
	}
	w.mu.Lock()
	drained := w.drained
	w.mu.Unlock()
	await(drained, blockedAfter)
}

func await(drained <-chan struct{}, limit time.Duration) {
	if drained == nil {
		return
	}
	select {
	case <-drained:
	case <-time.After(limit):
	}
}

// Findings reports a destination that is blocked, fails, or is too slow for its lines. w may be nil.
func (w *Writer) Findings() []health.Finding {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case !w.began.IsZero() && time.Since(w.began) >= blockedAfter:
		return health.LogBlocked.When(w.name + " has been blocked since " + w.began.UTC().Format(time.RFC3339))
	case time.Since(w.failedAt) < dropsReportedFor:
		return health.LogBlocked.When(w.name + " has lost lines in the last minute: " + w.failure.Error())
	case time.Since(w.droppedAt) < dropsReportedFor:
		return health.LogBlocked.When(w.name + " has dropped lines in the last minute")
	}
	return nil
}
