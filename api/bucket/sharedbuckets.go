package bucket

import (
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// EndSharedBuckets assigns all unowned buckets to the operator. It applies to stores whose tenants still share
// buckets from before bucket ownership was enforced everywhere.
func EndSharedBuckets(c *call.Call) (*v1.Done, error) {
	if !c.View.Has(iam.FlagSharedBuckets) {
		return nil, nil
	}
	return nil, c.Propose(iam.EndSharedBuckets{})
}
