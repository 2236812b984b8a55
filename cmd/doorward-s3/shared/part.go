//go:build linux

package shared

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/cmd/doorward-s3/internal/checksum"
)

// part describes a part of an upload. The part's file has the content, and then this description in partTrailer bytes.
type part struct {
	ETag     string
	Checksum checksum.Sum
	Size     int64
	Modified time.Time
}

const partTrailer = 512

func (u *upload) partName(number int32) string { return path.Join(u.dir(), strconv.Itoa(int(number))) }

func (u *upload) storePart(number int32, body content) (p part, err error) {
	temp := path.Join(u.dir(), newTempName())
	defer u.request.state.Remove(temp)
	p, err = u.writePart(temp, body)
	if err == nil {
		err = u.request.state.Rename(temp, u.partName(number))
	}
	if err == nil {
		err = u.request.syncState(u.dir())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return p, s3err.GetNoSuchUploadErr(u.id)
	}
	return p, u.request.explain(err)
}

func (u *upload) writePart(name string, body content) (p part, _ error) {
	f, err := u.request.state.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return p, err
	}
	defer f.Close()
	var sums record
	if err := body.writeTo(f, &sums); err != nil {
		return p, err
	}
	p = part{sums.ETag, sums.Checksum, body.size, time.Now()}
	trailer, err := json.Marshal(p)
	if err != nil {
		return p, err
	}
	if _, err := f.Write(append(trailer, slices.Repeat([]byte{' '}, partTrailer-len(trailer))...)); err != nil {
		return p, err
	}
	return p, u.request.Disk.SyncFile(f)
}

// readPart calls use with the description and the file of a part.
func (u *upload) readPart(number int32, use func(part, *os.File) error) error {
	f, err := u.request.state.Open(u.partName(number))
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	var p part
	trailer := make([]byte, partTrailer)
	_, err = f.ReadAt(trailer, info.Size()-partTrailer)
	if err := cmp.Or(err, json.Unmarshal(trailer, &p)); err != nil {
		return err
	}
	return use(p, f)
}

func (s *server) UploadPart(ctx context.Context, in *s3.UploadPartInput) (*s3.UploadPartOutput, error) {
	u, err := s.openUpload(ctx, *in.Bucket, *in.Key, *in.UploadId)
	if err != nil {
		return nil, err
	}
	wanted := u.Record.Checksum.Algorithm
	body := newContent(in.Body, in.ContentLength, in, cmp.Or(string(in.ChecksumAlgorithm), wanted))
	if wanted != "" && body.checksum.Algorithm != wanted {
		return nil, s3err.GetChecksumTypeMismatchErr(types.ChecksumAlgorithm(wanted), types.ChecksumAlgorithm(body.checksum.Algorithm))
	}
	p, err := u.storePart(*in.PartNumber, body)
	if err != nil {
		return nil, err
	}
	out := &s3.UploadPartOutput{ETag: &p.ETag}
	p.Checksum.CopyTo(out)
	return out, nil
}

// partNumbers returns the numbers of the parts after a marker, in order.
func (u *upload) partNumbers(after int) (numbers []int, _ error) {
	entries, err := fs.ReadDir(u.request.state.FS(), u.dir())
	for _, e := range entries {
		if n, err := strconv.Atoi(e.Name()); err == nil && n > after {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers, err
}

func (s *server) ListParts(ctx context.Context, in *s3.ListPartsInput) (out s3response.ListPartsResult, _ error) {
	u, err := s.openUpload(ctx, *in.Bucket, *in.Key, *in.UploadId)
	if err != nil {
		return out, err
	}
	marker, _ := strconv.Atoi(aws.ToString(in.PartNumberMarker)) // versitygw has checked it
	out = s3response.ListPartsResult{Bucket: *in.Bucket, Key: u.Key, UploadID: u.id, PartNumberMarker: marker, MaxParts: int(aws.ToInt32(in.MaxParts)),
		StorageClass: types.StorageClassStandard, ChecksumAlgorithm: types.ChecksumAlgorithm(u.Record.Checksum.Algorithm), ChecksumType: types.ChecksumType(u.Record.Checksum.Type)}
	numbers, err := u.partNumbers(marker)
	out.IsTruncated = len(numbers) > out.MaxParts
	for _, n := range numbers[:min(len(numbers), out.MaxParts)] {
		err = cmp.Or(err, u.readPart(int32(n), func(p part, _ *os.File) error {
			listed := s3response.Part{PartNumber: n, ETag: p.ETag, Size: p.Size, LastModified: p.Modified}
			p.Checksum.CopyTo(&listed)
			out.Parts, out.NextPartNumberMarker = append(out.Parts, listed), n
			return nil
		}))
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = s3err.GetNoSuchUploadErr(u.id)
	}
	return out, err
}
