package bucket

import (
	"cmp"
	"slices"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// listLargestBuckets returns the largest measured buckets of the caller's own account that match the search, and the totals of
// all matching buckets.
func listLargestBuckets(c *call.Call) (*v1.Buckets, error) {
	type measured struct {
		*iam.Bucket
		bytes uint64
	}
	var all []measured
	total := &v1.BucketTotals{}
	for b := range withUnrecorded(c, "", c.View.BucketsWithin(c.Caller.Account, "")) {
		if err := c.Abandoned(); err != nil {
			return nil, err
		}
		if !c.Matches(b.Name) {
			continue
		}
		total.Buckets++
		if m, known := c.Node.Stored(b.Name); known && m.Account == b.Account {
			total.Measured, total.Storage, total.Objects = total.Measured+1, total.Storage+m.Bytes, total.Objects+m.Objects
			all = append(all, measured{b, m.Bytes})
		}
	}
	slices.SortFunc(all, func(a, b measured) int { return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.Name, b.Name)) })
	answer := &v1.Buckets{Buckets: []v1.Bucket{}, Total: total}
	for _, b := range all[:min(len(all), v1.MaxItems.In(c.Form, call.DefaultItems))] {
		answer.Buckets = append(answer.Buckets, *describeBucket(c, b.Bucket))
	}
	return answer, nil
}
