// Package multipart checks the completion of a multipart upload, and computes the ETag and checksum of its object.
package multipart

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// MaxParts is S3's highest part number.
const MaxParts = 10000

// Content describes a part, or the object that parts form. Its field names are a stored format.
type Content struct {
	ETag     string
	Checksum checksum.Sum
	Size     int64
}

// Check compares the parts that a completion lists with the stored ones, and describes the object. kind has the algorithm
// and type with which the upload was created. load is called for each part in order, and returns [fs.ErrNotExist] for a
// missing part.
func Check(in *s3.CompleteMultipartUploadInput, kind checksum.Sum, load func(number int32) (Content, error)) (object Content, _ error) {
	parts, err := loadParts(in, load)
	if err != nil {
		return object, err
	}
	for _, p := range parts {
		object.Size += p.Size
	}
	if in.MpuObjectSize != nil && *in.MpuObjectSize != object.Size {
		return object, s3err.GetIncorrectMpObjectSizeErr(object.Size, *in.MpuObjectSize)
	}
	if in.ChecksumType != "" && string(in.ChecksumType) != kind.Type {
		return object, s3err.GetChecksumTypeMismatchOnMpErr(types.ChecksumType(kind.Type))
	}
	given := checksum.In(in)
	if given.Value != "" && kind.Algorithm == "" {
		return object, errUnannounced
	}
	object.ETag, err = backend.ComputeMultipartETagFromPartETags(in.MultipartUpload.Parts)
	if err != nil || kind.Algorithm == "" {
		return object, err
	}
	object.Checksum, err = Combine(kind, parts)
	if err != nil {
		return object, err
	}
	if computed := object.Checksum.Value; given.Value != "" && given.Value != computed && fmt.Sprint(given.Value, "-", len(parts)) != computed {
		return object, s3err.GetChecksumBadDigestErr(types.ChecksumAlgorithm(kind.Algorithm))
	}
	return object, nil
}

var errUnannounced = s3err.APIError{
	Code: "InvalidRequest", HTTPStatusCode: http.StatusBadRequest,
	Description: "The checksum cannot be verified. Name its algorithm when you create the upload, and send that checksum with each part.",
}

func loadParts(in *s3.CompleteMultipartUploadInput, load func(number int32) (Content, error)) (parts []Content, _ error) {
	if err := checkList(in.MultipartUpload); err != nil {
		return nil, err
	}
	for i, listed := range in.MultipartUpload.Parts {
		p, err := load(*listed.PartNumber)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		sum := checksum.In(&listed).Value
		if err != nil || !backend.AreEtagsSame(p.ETag, *listed.ETag) || sum != "" && sum != p.Checksum.Value {
			return nil, s3err.GetInvalidPartErr(*in.UploadId, *listed.PartNumber, *listed.ETag)
		}
		if i < len(in.MultipartUpload.Parts)-1 && p.Size < backend.MinPartSize {
			return nil, s3err.GetEntityTooSmallErr(p.Size, backend.MinPartSize)
		}
		parts = append(parts, p)
	}
	return parts, nil
}

func checkList(list *types.CompletedMultipartUpload) error {
	if list == nil || len(list.Parts) == 0 {
		return s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	var previous int32
	for _, listed := range list.Parts {
		switch {
		case listed.PartNumber == nil || listed.ETag == nil:
			return s3err.GetAPIError(s3err.ErrMalformedXML)
		case *listed.PartNumber < 1:
			return s3err.GetInvalidArgumentErr(s3err.InvalidArgCompleteMpPartNumber, fmt.Sprint(*listed.PartNumber))
		case *listed.PartNumber <= previous:
			return s3err.GetAPIError(s3err.ErrInvalidPartOrder)
		}
		previous = *listed.PartNumber
	}
	return nil
}

// Combine returns the checksum of the given algorithm and type for the concatenation of parts.
func Combine(kind checksum.Sum, parts []Content) (_ checksum.Sum, err error) {
	if kind.Type == string(types.ChecksumTypeFullObject) {
		kind.Value = parts[0].Checksum.Value
		for i := 1; i < len(parts) && err == nil; i++ {
			kind.Value, err = utils.AddCRCChecksum(types.ChecksumAlgorithm(kind.Algorithm), kind.Value, parts[i].Checksum.Value, parts[i].Size)
		}
		return kind, err
	}
	composite, err := utils.NewCompositeChecksumReader(utils.HashType(strings.ToLower(kind.Algorithm)))
	for i := 0; i < len(parts) && err == nil; i++ {
		err = composite.Process(parts[i].Checksum.Value)
	}
	if err != nil {
		return kind, err
	}
	kind.Value = fmt.Sprint(composite.Sum(), "-", len(parts))
	return kind, nil
}

// IsRetry reports whether a completion has already created the object that has this upload ID and ETag.
func IsRetry(in *s3.CompleteMultipartUploadInput, uploadID, etag string) bool {
	if uploadID == "" || uploadID != *in.UploadId || checkList(in.MultipartUpload) != nil {
		return false
	}
	listed, err := backend.ComputeMultipartETagFromPartETags(in.MultipartUpload.Parts)
	return err == nil && listed == etag
}

// NewResult returns the response to a completion.
func NewResult(in *s3.CompleteMultipartUploadInput, object Content) s3response.CompleteMultipartUploadResult {
	out := s3response.CompleteMultipartUploadResult{Bucket: in.Bucket, Key: in.Key, ETag: &object.ETag}
	if object.Checksum.Value != "" {
		object.Checksum.CopyTo(&out)
		out.ChecksumType = new(types.ChecksumType(object.Checksum.Type))
	}
	return out
}
