//go:build linux

package shared

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"strconv"
	"time"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/multipart"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

// part describes a part of an upload. Its file in the [state] has only this description, in less than partTrailer bytes, so
// release c7902439 rejects the file. That release stored the content there, and then the description in partTrailer bytes.
type part struct {
	multipart.Content
	Modified time.Time
	File     string `json:",omitempty"` // in the staging folder; empty for a part of that release
	Offset   int64  `json:",omitempty"`

	number int32
}

const partTrailer = 512

func (u *upload) partName(number int32) string { return path.Join(u.dir(), strconv.Itoa(int(number))) }

// storePart stores the content of a part, and then its description.
func (u *upload) storePart(number int32, body payload.Body) (p part, _ error) {
	r := u.request
	locks, err := u.openLocks()
	if err != nil {
		return p, err
	}
	defer locks.Close()
	if err := locks.beginTransfer(); err != nil {
		return p, err
	}
	u.awaitSlotSize(number, body.Size)
	f, err := u.createPartFile(number, body.Size, locks.trySlot(number) && !u.hasPart(number))
	if err != nil {
		return p, err
	}
	defer f.close()
	var sums record
	err = sums.receive(body, watchedWriter{r, &boundedWriter{io.NewOffsetWriter(f.file, f.offset), body.Size}})
	if err == nil {
		err = r.watch(func() error { return r.Disk.SyncFile(f.file) })
	}
	if err != nil {
		u.removePartFile(f.dir, f.name)
		return p, r.explain(err)
	}
	p = part{Content: multipart.Content{ETag: sums.ETag, Checksum: sums.Checksum, Size: body.Size}, Modified: time.Now(), File: f.name, Offset: f.offset}
	if err := locks.excludeEnd(); err != nil { // a running completion needs the part that this one replaces
		return p, err
	}
	replaced, _ := u.readPart(number)
	if err := u.describePart(number, p); err != nil {
		return p, r.explain(err)
	}
	u.removePartFile(f.dir, replaced.File)
	return p, nil
}

// boundedWriter keeps a body that is longer than announced out of the next slot.
type boundedWriter struct {
	io.Writer
	left int64
}

func (w *boundedWriter) Write(p []byte) (int, error) {
	w.left -= int64(len(p))
	if w.left < 0 {
		return 0, fault.ErrWrongLength
	}
	return w.Writer.Write(p)
}

// hasPart also reports true if the state cannot be read.
func (u *upload) hasPart(number int32) bool {
	_, err := u.request.state.Stat(u.partName(number))
	return !errors.Is(err, fs.ErrNotExist)
}

func (u *upload) describePart(number int32, p part) error {
	data, err := json.Marshal(p)
	if err == nil {
		err = u.request.state.replace(u.partName(number), data)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fault.NoSuchUpload(u.id)
	}
	return err
}

func (u *upload) readPart(number int32) (p part, _ error) {
	f, err := u.request.state.Open(u.partName(number))
	if err != nil {
		return p, err
	}
	defer f.Close()
	p, err = readDescription(f)
	p.number = number
	return p, err
}

func readDescription(f *os.File) (p part, _ error) {
	info, err := f.Stat()
	if err != nil {
		return p, err
	}
	trailer := make([]byte, min(partTrailer, info.Size()))
	if _, err := f.ReadAt(trailer, info.Size()-int64(len(trailer))); err != nil {
		return p, err
	}
	err = json.Unmarshal(trailer, &p)
	return p, err
}

func (s *server) PutPart(in *call.Request, number int32, body payload.Body) (multipart.Content, error) {
	u, err := s.openUpload(in)
	if err != nil {
		return multipart.Content{}, err
	}
	if err := body.Require(u.Record.Checksum.Algorithm); err != nil {
		return multipart.Content{}, err
	}
	p, err := u.storePart(number, body)
	return p.Content, err
}

func (s *server) OpenParts(in *call.Request) (multipart.Parts, error) {
	u, err := s.openUpload(in)
	if err != nil {
		return multipart.Parts{}, err
	}
	load := func(number int32) (multipart.Content, time.Time, error) {
		p, err := u.readPart(number)
		return p.Content, p.Modified, err
	}
	return multipart.Parts{Kind: u.Record.Checksum, Files: u.request.state.FS(), Dir: u.dir(), Load: load}, nil
}
