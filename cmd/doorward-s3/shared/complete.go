//go:build linux

package shared

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/cmd/doorward-s3/internal/checksum"
)

func (s *server) CompleteMultipartUpload(ctx context.Context, in *s3.CompleteMultipartUploadInput) (out s3response.CompleteMultipartUploadResult, _ string, _ error) {
	u, err := s.openUpload(ctx, *in.Bucket, *in.Key, *in.UploadId)
	var e *entry
	if err == nil {
		e, err = u.complete(in)
	}
	if err != nil {
		if e, _ = s.describeObject(ctx, *in.Bucket, *in.Key, ""); e == nil || e.record.Upload == "" || e.record.Upload != *in.UploadId {
			return out, "", err
		} // otherwise this is a retry
	}
	out.Bucket, out.Key, out.ETag = in.Bucket, in.Key, &e.record.ETag
	if c := e.record.Checksum; c.Value != "" {
		c.CopyTo(&out)
		out.ChecksumType = new(types.ChecksumType(c.Type))
	}
	return out, "", nil
}

func (u *upload) complete(in *s3.CompleteMultipartUploadInput) (*entry, error) {
	stored, err := u.describeResult(in)
	if err != nil {
		return nil, err
	}
	e, err := u.request.publish(writeConditions{in.IfMatch, in.IfNoneMatch}, func(to *os.File) (record, error) {
		return stored, u.forEachPart(in.MultipartUpload.Parts, func(p part, from *os.File) error {
			_, err := io.CopyN(to, from, p.Size)
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	return e, u.remove()
}

// forEachPart calls use with each listed part, after it has checked that the part is the one that the client names.
func (u *upload) forEachPart(listed []types.CompletedPart, use func(part, *os.File) error) error {
	var previous int32
	for i, named := range listed {
		if named.PartNumber == nil || named.ETag == nil {
			return s3err.GetAPIError(s3err.ErrMalformedXML)
		}
		if *named.PartNumber <= previous {
			return s3err.GetAPIError(s3err.ErrInvalidPartOrder)
		}
		previous = *named.PartNumber
		invalid := s3err.GetInvalidPartErr(u.id, previous, *named.ETag)
		err := u.readPart(previous, func(p part, f *os.File) error {
			if sum := checksum.In(&named); !backend.AreEtagsSame(p.ETag, *named.ETag) || sum.Value != "" && sum.Value != p.Checksum.Value {
				return invalid
			}
			if i < len(listed)-1 && p.Size < backend.MinPartSize {
				return s3err.GetEntityTooSmallErr(p.Size, backend.MinPartSize)
			}
			return use(p, f)
		})
		if errors.Is(err, fs.ErrNotExist) {
			return invalid
		} else if err != nil {
			return err
		}
	}
	return nil
}

// describeResult checks the request, and returns the record of the object.
func (u *upload) describeResult(in *s3.CompleteMultipartUploadInput) (stored record, err error) {
	if in.MultipartUpload == nil || len(in.MultipartUpload.Parts) == 0 {
		return stored, s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	var parts []part
	var size int64
	err = u.forEachPart(in.MultipartUpload.Parts, func(p part, _ *os.File) error {
		parts, size = append(parts, p), size+p.Size
		return nil
	})
	if err != nil {
		return stored, err
	}
	if in.MpuObjectSize != nil && *in.MpuObjectSize != size {
		return stored, s3err.GetIncorrectMpObjectSizeErr(size, *in.MpuObjectSize)
	}
	stored = u.Record
	stored.Upload = u.id
	if stored.ETag, err = backend.ComputeMultipartETagFromPartETags(in.MultipartUpload.Parts); err != nil {
		return stored, err
	}
	sum := &stored.Checksum
	if in.ChecksumType != "" && string(in.ChecksumType) != sum.Type {
		return stored, s3err.GetChecksumTypeMismatchOnMpErr(types.ChecksumType(sum.Type))
	}
	if sum.Algorithm == "" {
		return stored, nil
	}
	sum.Value, err = combineChecksums(*sum, parts)
	if given := checksum.In(in).Value; err == nil && given != "" && given != sum.Value && fmt.Sprint(given, "-", len(parts)) != sum.Value {
		err = s3err.GetChecksumBadDigestErr(types.ChecksumAlgorithm(sum.Algorithm))
	}
	return stored, err
}

func combineChecksums(kind checksum.Sum, parts []part) (sum string, err error) {
	if kind.Type == string(types.ChecksumTypeFullObject) {
		sum = parts[0].Checksum.Value
		for i := 1; i < len(parts) && err == nil; i++ {
			sum, err = utils.AddCRCChecksum(types.ChecksumAlgorithm(kind.Algorithm), sum, parts[i].Checksum.Value, parts[i].Size)
		}
		return sum, err
	}
	composite, err := utils.NewCompositeChecksumReader(utils.HashType(strings.ToLower(kind.Algorithm)))
	for i := 0; i < len(parts) && err == nil; i++ {
		err = composite.Process(parts[i].Checksum.Value)
	}
	if err != nil {
		return "", err
	}
	return fmt.Sprint(composite.Sum(), "-", len(parts)), nil
}
