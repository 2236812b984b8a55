package audit

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// ErrMissing: a node has kept a log of which there is no file any more.
var ErrMissing = errors.New("the files of the log are missing")

func isThere(name string) bool {
	_, err := os.Lstat(name)
	return !errors.Is(err, fs.ErrNotExist)
}

// Summary is what a log holds.
type Summary struct {
	Records     uint64 `json:"records"`
	First, Last string `json:",omitempty"` // times
	// FirstSequence is the sequence number of the oldest record. Above 1, earlier records were deleted or never copied.
	FirstSequence uint64 `json:"first_sequence"`
	// Head is the hash of the last record: kept elsewhere, it proves later that
	// nothing up to here was changed.
	Head Hash `json:"-"`
	// Cut is how many bytes of an incomplete last line a crash left.
	Cut int `json:"cut"`
	// Earlier is how many records this node kept by itself, before the store had a log.
	Earlier uint64 `json:"earlier_records,omitempty"`
}

// Verify reads the log in a directory from the oldest record on and checks the chain. The
// error names the file and line that breaks it. If one of the known hashes is not in the
// chain, that is an error too: the log was cut short or written anew. The summary is that of
// the store's log, if there is one; what the node kept by itself is checked as well.
func Verify(dir string, known ...Hash) (s Summary, err error) {
	missing, found := slices.Clone(known), false
	for _, one := range []struct {
		dir    string
		traces []string
	}{
		{dir, []string{filepath.Join(dir, beginningFile)}},
		{StoreDir(dir), []string{StoreDir(dir), filepath.Join(dir, storeMark)}},
	} {
		names, err := segments(one.dir)
		if err != nil {
			return s, err
		}
		if len(names) == 0 {
			// A node never removes the newest file of a log, so one that has left a trace has files.
			if slices.ContainsFunc(one.traces, isThere) {
				return s, fmt.Errorf("audit: %w: expected in %s", ErrMissing, one.dir)
			}
			continue
		}
		earlier := s.Records
		if s, err = verify(one.dir, names, &missing); err != nil {
			return s, err
		}
		s.Earlier, found = earlier, true
	}
	if !found {
		return s, fmt.Errorf("audit: there is no log in %s", dir)
	}
	if len(missing) > 0 {
		return s, fmt.Errorf("audit: hash %s is not in the log: the log was truncated or rewritten, or the record is older than the oldest retained record", missing[0])
	}
	return s, nil
}

// verify checks the files of one log, and takes the hashes that it finds off missing.
func verify(dir string, names []string, missing *[]Hash) (Summary, error) {
	begins, head, err := readBeginning(dir)
	if err != nil {
		return Summary{}, err
	}
	seen := func(h Hash) { *missing = slices.DeleteFunc(*missing, func(k Hash) bool { return k == h }) }
	seen(head)
	c := chain{sequence: begins.Sequence, summary: Summary{Head: head}, seen: seen}
	for i, name := range names {
		first, err := firstOf(name)
		if err != nil {
			return c.summary, err
		}
		if first != c.sequence+1 {
			return c.summary, fmt.Errorf("audit: %s begins with record %d, expected record %d: a file is missing", name, first, c.sequence+1)
		}
		if err := c.file(name, i == len(names)-1); err != nil {
			return c.summary, err
		}
	}
	return c.summary, nil
}

// chain follows a log from its beginning.
type chain struct {
	sequence uint64
	summary  Summary
	seen     func(Hash)
}

// file checks the lines of one file. Only the last file may end within a line.
func (c *chain) file(name string, last bool) error {
	f, err := os.Open(name)
	if err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	defer f.Close()
	return c.read(f, name, last)
}

func (c *chain) read(r io.Reader, name string, last bool) error {
	number := 0
	cut, err := lines(r, func(text []byte) error {
		number++
		if err := c.link(text); err != nil {
			return fmt.Errorf("audit: %s line %d: %w", name, number, err)
		}
		return nil
	})
	if err == nil && cut > 0 && !last {
		err = fmt.Errorf("audit: %s ends with an incomplete line", name)
	}
	c.summary.Cut = cut
	return err
}

// link checks one line.
func (c *chain) link(text []byte) error {
	e, r, err := parse(text)
	if err != nil {
		return err
	}
	want := c.summary.Head.next(e.Record)
	switch {
	case r.Sequence != c.sequence+1:
		return fmt.Errorf("found record %d, expected record %d", r.Sequence, c.sequence+1)
	case e.Hash != want.String():
		return fmt.Errorf("record %d or an earlier record was changed: its hash is %s, but the hash chain yields %s", r.Sequence, e.Hash, want)
	}
	c.sequence, c.summary.Head = r.Sequence, want
	c.summary.Records++
	c.summary.Last = r.Time
	if c.summary.Records == 1 {
		c.summary.FirstSequence = r.Sequence
	}
	if c.summary.First == "" {
		c.summary.First = r.Time
	}
	c.seen(want)
	return nil
}

// parse reads a line.
func parse(text []byte) (e Entry, r Record, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&e); err != nil {
		return e, r, fmt.Errorf("the line is not an entry: %w", err)
	}
	if err := json.Unmarshal(e.Record, &r); err != nil {
		return e, r, fmt.Errorf("the record cannot be read: %w", err)
	}
	return e, r, nil
}

// lines calls f with each line of a file, without its end, and returns how many bytes
// of an incomplete one follow.
func lines(r io.Reader, f func([]byte) error) (cut int, err error) {
	in := bufio.NewReaderSize(r, 64<<10)
	var long []byte
	for {
		part, err := in.ReadSlice('\n')
		switch {
		case err == nil:
			if err := f(append(long, part[:len(part)-1]...)); err != nil {
				return 0, err
			}
			long = nil
		case errors.Is(err, bufio.ErrBufferFull) && len(long) < maxLine:
			long = append(long, part...)
		case errors.Is(err, bufio.ErrBufferFull):
			return 0, fmt.Errorf("audit: a line is longer than %d bytes", maxLine)
		case errors.Is(err, io.EOF):
			return len(long) + len(part), nil
		default:
			return 0, fmt.Errorf("audit: %w", err)
		}
	}
}

// tail is where a file ends.
type tail struct {
	sequence uint64 // of the last record, zero if there is none
	hash     Hash
	size     int64 // of the complete lines
	line     int64 // of the last of them
}

// errNoEntry: the last line of a file is no entry.
var errNoEntry = errors.New("to start a new hash chain, move the file elsewhere and retain it")

// readTail reads the last complete line of a file. It does not check the chain.
func readTail(name string) (end tail, err error) {
	last, size, err := readLastLine(name)
	if err != nil {
		return end, fmt.Errorf("audit: %w", err)
	}
	if size == 0 {
		return end, nil
	}
	end.size, end.line = size, int64(len(last))+1
	e, r, err := parse(last)
	if err != nil {
		return end, fmt.Errorf("audit: the last line of %s: %w; %w", name, err, errNoEntry)
	}
	end.sequence = r.Sequence
	end.hash, err = ParseHash(e.Hash)
	return end, err
}

// readLastLine returns the last complete line of a file without its line feed, and the size of all complete lines.
func readLastLine(name string) (line []byte, size int64, err error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	for window := int64(64 << 10); window <= 4*maxLine; window *= 4 { // an incomplete line can follow the last one
		start := max(0, info.Size()-window)
		text := make([]byte, info.Size()-start)
		if _, err := f.ReadAt(text, start); err != nil {
			return nil, 0, err
		}
		complete := bytes.LastIndexByte(text, '\n') + 1
		text = text[:max(0, complete-1)]
		if begin := bytes.LastIndexByte(text, '\n') + 1; begin > 0 || start == 0 {
			return text[begin:], start + int64(complete), nil
		}
	}
	return nil, 0, fmt.Errorf("a line of %s is longer than %d bytes", name, maxLine)
}
