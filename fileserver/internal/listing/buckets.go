package listing

import (
	"strings"
	"time"

	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/durable"
)

// Buckets returns the page of the sorted names that a request selects. It omits only the buckets that were deleted meanwhile.
func Buckets(in s3response.ListBucketsInput, names []string, readCreationTime func(string) (time.Time, error)) (out s3response.ListAllMyBucketsResult, _ error) {
	out.Owner.ID = in.Owner
	out.Prefix = in.Prefix
	for _, name := range names {
		if name <= in.ContinuationToken || !strings.HasPrefix(name, in.Prefix) {
			continue
		}
		if n := len(out.Buckets.Bucket); n > 0 && n == int(in.MaxBuckets) {
			out.ContinuationToken = out.Buckets.Bucket[n-1].Name
			break
		}
		created, err := readCreationTime(name)
		if err == nil {
			out.Buckets.Bucket = append(out.Buckets.Bucket, s3response.ListAllMyBucketsEntry{Name: name, CreationDate: created})
		} else if !durable.IsMissing(err) {
			return out, err
		}
	}
	return out, nil
}
