package entity

import (
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// EndSharedBuckets gives the operator all buckets that nobody owns, in a store whose tenants share them since before
// buckets had owners everywhere.
func EndSharedBuckets(c *call.Call) (*v1.Done, error) {
	if !c.View.Has(iam.FlagSharedBuckets) {
		return nil, nil
	}
	return nil, c.Propose(iam.EndSharedBuckets{})
}
