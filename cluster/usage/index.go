package usage

import (
	"bytes"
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
)

// The file of a day that can no longer change has an index, so that a query reads only the rows of its account, or only sums.
// An index is derived data: it is rebuilt if it is missing, if its values are damaged, or if the day's file has changed.
//
// It begins with big-endian uint64 values: a header, and one entry for each account and one for all accounts. The sums follow,
// as frames of the same format as the day's file. The checksum of the values comes last, and the header's size does not count it.

// indexDir is the directory of the indexes, next to the files of the days.
const indexDir = "index"

// The values of the header.
const (
	sourceSize = iota
	sourceModified
	indexSize
	entryCount
	headerValues
)

// The sections of an entry. The entry is the hash of the account, and then the start and end offset of each section.
const (
	detailSection  = iota // in the day's file; in older files, its frames may also have rows of other accounts
	bucketSection         // sums by bucket, relative to the end of the entries
	accountSection        // sums by account, likewise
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

// dayIndex is an open index.
type dayIndex struct {
	content io.ReaderAt
	entries []uint64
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

// addDayFile adds the matching rows of a day's file to sum. The file need not exist.
func addDayFile(sum fileSums, path string, d iam.Day, q *iam.UsageOf) error {
	section := chooseSection(d, q)
	return withIndex(path, func(source *os.File, x *dayIndex) error {
		from, base := io.ReaderAt(source), uint64(0)
		if section != detailSection {
			from, base = x.content, uint64(8*(headerValues+len(x.entries)))
		}
		at := x.find(q.Account, section)
		return scanFrames(io.NewSectionReader(from, int64(base+at.from), int64(at.to-at.from)), func(all []iam.Usage, _ span) {
			for i := range all {
				one := &all[i]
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

// scanFrames calls take with the rows and the position of each frame.
func scanFrames(from *io.SectionReader, take func([]iam.Usage, span)) error {
	in := wire.NewFrameReader(from)
	for start := uint64(0); ; {
		frame, err := in.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		part, ok := frame.(wire.Usage)
		if !ok {
			return fmt.Errorf("unexpected frame %T; expected usage data", frame)
		}
		read, err := from.Seek(0, io.SeekCurrent)
		if err != nil {
			return err
		}
		end := uint64(read) - uint64(in.Buffered())
		take(part.Rows, span{start, end})
		start = end
	}
}

func indexPath(path string) string {
	return filepath.Join(filepath.Dir(path), indexDir, filepath.Base(path))
}

// withIndex calls use with a day's file and its current index, unless the file does not exist.
func withIndex(path string, use func(*os.File, *dayIndex) error) error {
	source, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return err
	}
	var x *dayIndex
	if saved, err := os.Open(indexPath(path)); err == nil {
		defer saved.Close()
		x = readIndex(saved, info)
	}
	if x == nil {
		x, err = rebuildIndex(source, info)
	}
	if err == nil {
		err = use(source, x)
	}
	if err != nil {
		_ = os.Remove(indexPath(path)) // the index may be the corrupt file
		return fmt.Errorf("usage of %s: %w", filepath.Base(path), err)
	}
	return nil
}

// readIndex returns nil if content is not a complete index of the source file with intact values.
func readIndex(content io.ReaderAt, source fs.FileInfo) *dayIndex {
	header := make([]uint64, headerValues)
	if binary.Read(io.NewSectionReader(content, 0, 8*headerValues), binary.BigEndian, header) != nil ||
		header[sourceSize] != uint64(source.Size()) || header[sourceModified] != uint64(source.ModTime().UnixNano()) ||
		header[entryCount] > header[indexSize]/(8*entryValues) {
		return nil
	}
	checksum := make([]byte, 8)
	if n, _ := content.ReadAt(checksum, int64(header[indexSize])); n < len(checksum) {
		return nil
	}
	x := &dayIndex{content, make([]uint64, header[entryCount]*entryValues)}
	values := make([]byte, 8*(headerValues+len(x.entries)))
	if _, err := content.ReadAt(values, 0); err != nil || xxhash.Sum64(values) != binary.BigEndian.Uint64(checksum) {
		return nil
	}
	if _, err := binary.Decode(values[8*headerValues:], binary.BigEndian, x.entries); err != nil {
		return nil
	}
	return x
}

// indexing lets one index be built at a time, which bounds the memory for it.
var indexing sync.Mutex

// rebuildIndex builds and saves the index of a file. A full disk does not fail the query.
func rebuildIndex(source *os.File, info fs.FileInfo) (*dayIndex, error) {
	indexing.Lock()
	defer indexing.Unlock()
	content, err := buildIndex(source, info)
	if err != nil {
		return nil, err
	}
	if path := indexPath(source.Name()); os.MkdirAll(filepath.Dir(path), 0o700) == nil {
		_ = durable.Write(path, content)
	}
	return readIndex(bytes.NewReader(content), info), nil
}

func buildIndex(source io.ReaderAt, info fs.FileInfo) ([]byte, error) {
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
	err := scanFrames(io.NewSectionReader(source, 0, info.Size()), func(all []iam.Usage, at span) {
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
				if frames, err = wire.AppendFrame(frames, wire.Usage{Rows: part}); err != nil {
					return nil, err
				}
			}
			note(account, bucketSection+i, span{uint64(start), uint64(len(frames))})
		}
	}
	values := []uint64{sourceSize: uint64(info.Size()), sourceModified: uint64(info.ModTime().UnixNano()), entryCount: uint64(len(entries))}
	for _, hash := range slices.Sorted(maps.Keys(entries)) {
		values = append(values, hash)
		for _, at := range entries[hash] {
			values = append(values, at.from, at.to)
		}
	}
	values[indexSize] = uint64(8*len(values) + len(frames))
	content, err := binary.Append(nil, binary.BigEndian, values)
	checksum := xxhash.Sum64(content)
	return binary.BigEndian.AppendUint64(append(content, frames...), checksum), err
}

// maintainIndexes builds the missing indexes of the recent days that can no longer change, so that no query waits for them, and
// removes the indexes of deleted files. Errors are left to the query that needs the index.
func (t *Table) maintainIndexes(now iam.Time) {
	for d := now.Day() - hourlyRetentionDays; d+1 < now.Day(); d++ {
		_ = withIndex(t.file(d), func(*os.File, *dayIndex) error { return nil })
	}
	indexes, _ := os.ReadDir(filepath.Join(t.dir, indexDir))
	for _, index := range indexes {
		path := filepath.Join(t.dir, index.Name())
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) && filepath.Ext(path) == "" {
			_ = os.Remove(indexPath(path))
		}
	}
}
