package multipart

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// NewUpload returns an entry for [List]. kind has the algorithm and type with which the upload was created.
func NewUpload(key, id string, initiated time.Time, kind checksum.Sum) s3response.Upload {
	return s3response.Upload{Key: key, UploadID: id, Initiated: initiated, StorageClass: types.StorageClassStandard,
		ChecksumAlgorithm: types.ChecksumAlgorithm(kind.Algorithm), ChecksumType: types.ChecksumType(kind.Type)}
}

// List returns the page of a bucket's uploads that a request selects. It replaces versitygw's function, which rejects its
// own markers. Pages follow the order of IDs within a key, so a marker stays valid when its upload ends.
func List(in *s3.ListMultipartUploadsInput, all []s3response.Upload) s3response.ListMultipartUploadsResult {
	page := s3response.ListMultipartUploadsResult{Bucket: *in.Bucket, Prefix: aws.ToString(in.Prefix), Delimiter: aws.ToString(in.Delimiter),
		KeyMarker: aws.ToString(in.KeyMarker), UploadIDMarker: aws.ToString(in.UploadIdMarker), MaxUploads: int(aws.ToInt32(in.MaxUploads))}
	slices.SortFunc(all, func(a, b s3response.Upload) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.UploadID, b.UploadID))
	})
	lastKey, lastID := page.KeyMarker, page.UploadIDMarker
	for _, u := range all {
		rest, hasPrefix := strings.CutPrefix(u.Key, page.Prefix)
		key, id := u.Key, u.UploadID
		if folder, _, found := strings.Cut(rest, page.Delimiter); found && page.Delimiter != "" {
			key, id = page.Prefix+folder+page.Delimiter, ""
		}
		if !hasPrefix || key < lastKey || key == lastKey && (lastID == "" || id <= lastID) {
			continue
		}
		if len(page.Uploads)+len(page.CommonPrefixes) == page.MaxUploads {
			page.IsTruncated = page.MaxUploads > 0
			break
		}
		if id == "" {
			page.CommonPrefixes = append(page.CommonPrefixes, s3response.CommonPrefix{Prefix: key})
		} else {
			page.Uploads = append(page.Uploads, u)
		}
		lastKey, lastID = key, id
	}
	if page.IsTruncated {
		page.NextKeyMarker, page.NextUploadIDMarker = lastKey, lastID
	}
	slices.SortStableFunc(page.Uploads, func(a, b s3response.Upload) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), a.Initiated.Compare(b.Initiated))
	})
	return page
}

// ReadNumbers returns the sorted numbers above after that name a file in the folder of an upload.
func ReadNumbers(files fs.FS, dir string, after int) (numbers []int, _ error) {
	entries, err := fs.ReadDir(files, dir)
	for _, e := range entries {
		if n, err := strconv.Atoi(e.Name()); err == nil && n > after {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers, err
}

// ListParts returns the page of the parts in dir that a request selects. load describes a part, and returns the time of its upload.
func ListParts(in *s3.ListPartsInput, kind checksum.Sum, files fs.FS, dir string, load func(number int32) (Content, time.Time, error)) (s3response.ListPartsResult, error) {
	marker, _ := strconv.Atoi(aws.ToString(in.PartNumberMarker)) // versitygw has checked it
	out := s3response.ListPartsResult{Bucket: *in.Bucket, Key: *in.Key, UploadID: *in.UploadId, PartNumberMarker: marker, MaxParts: int(aws.ToInt32(in.MaxParts)),
		StorageClass: types.StorageClassStandard, ChecksumAlgorithm: types.ChecksumAlgorithm(kind.Algorithm), ChecksumType: types.ChecksumType(kind.Type)}
	numbers, err := ReadNumbers(files, dir, marker)
	out.IsTruncated = len(numbers) > out.MaxParts
	for _, n := range numbers[:min(len(numbers), out.MaxParts)] {
		p, modified, failed := load(int32(n))
		err = cmp.Or(err, failed)
		listed := s3response.Part{PartNumber: n, ETag: p.ETag, Size: p.Size, LastModified: modified}
		p.Checksum.CopyTo(&listed)
		out.Parts = append(out.Parts, listed)
		out.NextPartNumberMarker = n
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = s3err.GetNoSuchUploadErr(*in.UploadId)
	}
	return out, err
}
