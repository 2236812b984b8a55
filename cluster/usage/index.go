package usage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/usagerows"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/platform"
)

// The file of a day that can no longer change has an index, so that a query reads only the rows of its account, or only sums.
// The index also has a checksum of each frame, which the day's file lacks. It is therefore rebuilt only if it is missing, if its values
// are damaged, or if the day's file has another size. A writer of that file removes the index first.
//
// It begins with big-endian uint64 values: a header, one entry for each account and one for all accounts, and the end and checksum of
// each frame. The sums follow, as frames of the same format as the day's file. Their offsets continue those of the day's file. The
// checksum of the values comes last, and the header's size does not count it.

// indexDir is the directory of the indexes, next to the files of the days.
const indexDir = "index"

// The values of the header.
const (
	sourceSize = iota
	indexSize
	entryCount
	frameCount
	headerValues
)

// The sections of an entry. The entry is the hash of the account, and then the start and end offset of each section.
const (
	detailSection  = iota // in the day's file; in older files, its frames may also have rows of other accounts
	bucketSection         // sums by bucket
	accountSection        // sums by account
	sections
	entryValues = 1 + 2*sections
)

// span is a range of bytes. The zero value is empty.
type span struct{ from, to uint64 }

func (s span) join(other span) span {
	if s.to == 0 {
		return other
	}
	return span{min(s.from, other.from), max(s.to, other.to)}
}

// frameSum is the end of a frame, and its checksum. The frame starts at the end of the previous one.
type frameSum struct{ End, Checksum uint64 }

// dayIndex is an open index.
type dayIndex struct {
	source, sums *io.SectionReader
	entries      []uint64
	frames       []frameSum
}

// read returns the intact frames of a span, and whether those are all.
func (x *dayIndex) read(at span) (intact []byte, isWhole bool, err error) {
	from, offset := x.source, int64(at.from)
	if offset >= x.source.Size() {
		from, offset = x.sums, offset-x.source.Size()
	}
	content := make([]byte, at.to-at.from)
	if n, err := from.ReadAt(content, offset); n < len(content) {
		return nil, false, err
	}
	intact = content[:0]
	next, _ := slices.BinarySearchFunc(x.frames, at.from+1, func(f frameSum, offset uint64) int { return cmp.Compare(f.End, offset) })
	for start := at.from; start < at.to; next++ {
		f := x.frames[next]
		if frame := content[start-at.from : f.End-at.from]; xxhash.Sum64(frame) == f.Checksum {
			intact = append(intact, frame...)
		}
		start = f.End
	}
	return intact, len(intact) == len(content), nil
}

// find returns a section of an account, or of all accounts if account is empty. Accounts with the same hash share an entry.
func (x *dayIndex) find(account iam.AccountID, section int) span {
	hash := xxhash.Sum64String(string(account))
	for entry := range slices.Chunk(x.entries, entryValues) {
		if entry[0] == hash {
			return span{entry[1+2*section], entry[2+2*section]}
		}
	}
	return span{}
}

// chooseSection returns the smallest section that has the data for a query.
func chooseSection(d iam.Day, q *iam.UsageOf) int {
	switch {
	case q.By == "", q.Per == iam.PerHour, q.From > d.Time().Hour(), q.To < (d + 1).Time().Hour():
		return detailSection
	case q.By == iam.ByAccount && q.Bucket == "":
		return accountSection
	}
	return bucketSection
}

// addDayFile adds the matching rows of a day's file to sum, except those of damaged frames. The file need not exist.
func (t *Table) addDayFile(sum fileSums, d iam.Day, q *iam.UsageOf) error {
	return t.withIndex(d, func(x *dayIndex) error {
		section := chooseSection(d, q)
		content, isWhole, err := x.read(x.find(q.Account, section))
		if err == nil && !isWhole && section != detailSection { // only the sums are damaged
			content, isWhole, err = x.read(x.find(q.Account, detailSection))
		}
		if err != nil {
			return err
		}
		if !isWhole {
			t.onDamage(d)
		}
		return eachFrame(content, func(part wire.Usage) {
			for i := range part.Rows {
				one := &part.Rows[i]
				if (q.Account == "" || one.Account == q.Account) && one.Hour >= q.From && one.Hour < q.To && usagerows.Fold(q, one) {
					sum.add(q.Floor(one.Hour), one)
				}
			}
		})
	})
}

// fileSums adds up the rows of files. Unlike [rows] it interns nothing, which would cost more than decoding a row.
type fileSums map[fileKey]*iam.Usage

type fileKey struct {
	hour      iam.Hour
	account   iam.AccountID
	bucket    string
	principal iam.ARN
	kind      iam.UsageKind
}

func (s fileSums) add(hour iam.Hour, one *iam.Usage) {
	key := fileKey{hour, one.Account, one.Bucket, one.Principal, one.Kind}
	sum := s[key]
	if sum == nil {
		sum = &iam.Usage{Hour: hour, Account: one.Account, Bucket: one.Bucket, Principal: one.Principal, Kind: one.Kind}
		s[key] = sum
	}
	sum.Requests, sum.Successes = sum.Requests+one.Requests, sum.Successes+one.Successes
	sum.Received, sum.Sent = sum.Received+one.Received, sum.Sent+one.Sent
}

func indexPath(path string) string {
	return filepath.Join(filepath.Dir(path), indexDir, filepath.Base(path))
}

// withIndex calls use with the current index of a day's file, unless the file does not exist.
func (t *Table) withIndex(d iam.Day, use func(*dayIndex) error) error {
	t.files.RLock()
	defer t.files.RUnlock()
	path := t.file(d)
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	source := io.NewSectionReader(file, 0, info.Size())
	var x *dayIndex
	switch saved, err := os.Open(indexPath(path)); {
	case err == nil:
		defer saved.Close()
		x = readIndex(saved, source)
	case platform.IsShortage(err): // a new index would accept a damaged file
		return err
	}
	if x == nil {
		x, err = rebuildIndex(path, source)
	}
	if err == nil {
		err = use(x)
	}
	if err != nil {
		return fmt.Errorf("usage of %s: %w", filepath.Base(path), err)
	}
	return nil
}

// errDamaged is the error of a day's file that does not match the checksums in its index.
var errDamaged = errors.New("the file is damaged")

// readFile returns the content of a day's file, or errDamaged. It builds no index, because the day may still change.
func (t *Table) readFile(d iam.Day) ([]byte, error) {
	t.files.RLock()
	defer t.files.RUnlock()
	content, err := os.ReadFile(t.file(d))
	if err != nil {
		return nil, err
	}
	saved, err := os.ReadFile(indexPath(t.file(d)))
	if platform.IsShortage(err) {
		return nil, err
	}
	x := readIndex(bytes.NewReader(saved), io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content))))
	if x == nil {
		return content, nil
	}
	if _, isWhole, _ := x.read(span{0, uint64(len(content))}); !isWhole { // reading from memory cannot fail
		t.onDamage(d)
		return nil, fmt.Errorf("usage of %s: %w", filepath.Base(t.file(d)), errDamaged)
	}
	return content, nil
}

// readIndex returns nil if content is not a complete index of the source file with intact values.
func readIndex(content io.ReaderAt, source *io.SectionReader) *dayIndex {
	header := make([]uint64, headerValues)
	if binary.Read(io.NewSectionReader(content, 0, 8*headerValues), binary.BigEndian, header) != nil || header[sourceSize] != uint64(source.Size()) ||
		header[entryCount] > header[indexSize]/(8*entryValues) || header[frameCount] > header[indexSize]/16 {
		return nil
	}
	checksum := make([]byte, 8)
	if n, _ := content.ReadAt(checksum, int64(header[indexSize])); n < len(checksum) {
		return nil
	}
	x := &dayIndex{source: source, entries: make([]uint64, header[entryCount]*entryValues), frames: make([]frameSum, header[frameCount])}
	values := make([]byte, 8*(headerValues+len(x.entries))+16*len(x.frames))
	if _, err := content.ReadAt(values, 0); err != nil || xxhash.Sum64(values) != binary.BigEndian.Uint64(checksum) {
		return nil
	}
	n, err := binary.Decode(values[8*headerValues:], binary.BigEndian, x.entries)
	if err != nil {
		return nil
	}
	for i := range x.frames {
		pair := values[8*headerValues+n+16*i:]
		x.frames[i] = frameSum{binary.BigEndian.Uint64(pair), binary.BigEndian.Uint64(pair[8:])}
	}
	x.sums = io.NewSectionReader(content, int64(len(values)), int64(header[indexSize])-int64(len(values)))
	return x
}

// indexing lets one index be built at a time, which bounds the memory for it.
var indexing sync.Mutex

// rebuildIndex builds and saves the index of a file. A full disk does not fail the query.
func rebuildIndex(path string, source *io.SectionReader) (*dayIndex, error) {
	indexing.Lock()
	defer indexing.Unlock()
	rows := make([]byte, source.Size())
	if _, err := io.ReadFull(source, rows); err != nil {
		return nil, err
	}
	content, err := buildIndex(rows)
	if err != nil {
		return nil, err
	}
	if os.MkdirAll(filepath.Dir(indexPath(path)), 0o700) == nil {
		_ = durable.Write(indexPath(path), content)
	}
	return readIndex(bytes.NewReader(content), source), nil
}

func buildIndex(source []byte) ([]byte, error) {
	var checksums []uint64 // the values of each [frameSum]
	entries := map[uint64][sections]span{}
	note := func(account iam.AccountID, section int, at span) {
		for _, name := range []string{string(account), ""} {
			hash := xxhash.Sum64String(name)
			entry := entries[hash]
			entry[section] = entry[section].join(at)
			entries[hash] = entry
		}
	}
	sums, byBucket := accounts{}, iam.UsageOf{Per: iam.PerDay, By: iam.ByBucket}
	err := scanFrames(source, func(part wire.Usage, at span) {
		checksums = append(checksums, at.to, xxhash.Sum64(source[at.from:at.to]))
		all := part.Rows
		for i := range all {
			one := &all[i]
			if i == 0 || one.Account != all[i-1].Account {
				note(one.Account, detailSection, at)
			}
			usagerows.Fold(&byBucket, one)
			one.Hour = byBucket.Floor(one.Hour)
			sums.add(one)
		}
	})
	if err != nil {
		return nil, err
	}
	var frames []byte
	for i, by := range []iam.UsageBy{iam.ByBucket, iam.ByAccount} {
		for account, of := range sums {
			folded, start := rows{}, len(frames)
			folded.addMatching(of, &iam.UsageOf{To: ^iam.Hour(0), Per: iam.PerDay, By: by})
			for part := range slices.Chunk(folded.appendTo(nil), wire.MaxUses) {
				frame, err := wire.AppendFrame(nil, wire.Usage{Rows: part})
				if err != nil {
					return nil, err
				}
				frames = append(frames, frame...)
				checksums = append(checksums, uint64(len(source)+len(frames)), xxhash.Sum64(frame))
			}
			note(account, bucketSection+i, span{uint64(len(source) + start), uint64(len(source) + len(frames))})
		}
	}
	values := []uint64{sourceSize: uint64(len(source)), entryCount: uint64(len(entries)), frameCount: uint64(len(checksums) / 2)}
	for _, hash := range slices.Sorted(maps.Keys(entries)) {
		values = append(values, hash)
		for _, at := range entries[hash] {
			values = append(values, at.from, at.to)
		}
	}
	values = append(values, checksums...)
	values[indexSize] = uint64(8*len(values) + len(frames))
	content, err := binary.Append(nil, binary.BigEndian, values)
	checksum := xxhash.Sum64(content)
	return binary.BigEndian.AppendUint64(append(content, frames...), checksum), err
}

// ensureIndex builds the index of a day if it is missing. Errors are left to the query that needs the index.
func (t *Table) ensureIndex(d iam.Day) {
	_ = t.withIndex(d, func(*dayIndex) error { return nil })
}

// maintainIndexes builds the missing indexes of the recent days that can no longer change, so that no query waits for them, and
// removes the indexes of deleted files.
func (t *Table) maintainIndexes(now iam.Time) {
	for d := now.Day() - hourlyRetentionDays; d+1 < now.Day(); d++ {
		t.ensureIndex(d)
	}
	indexes, _ := os.ReadDir(filepath.Join(t.dir, indexDir))
	for _, index := range indexes {
		path := filepath.Join(t.dir, index.Name())
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) && filepath.Ext(path) == "" {
			_ = os.Remove(indexPath(path))
		}
	}
}
