package multipart

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/s3response"
)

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
