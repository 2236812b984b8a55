package status

import (
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
)

// GetStatus returns the store's identity and state, to any caller.
func GetStatus(c *call.Call) (*v1.Status, error) {
	store := c.View.Store()
	if c.Caller.Account != store.Account { // tenants see only their own account
		store.Account, store.Created = c.Caller.Account, c.OwnAccount().Created
	}
	return &v1.Status{ClusterID: store.ClusterID, Account: store.Account, Created: store.Created.ISO()}, nil
}
