package storetest

import (
	"testing"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

func TestAStoreHasTheCurrentVersionUnlessConfigured(t *testing.T) {
	for want, config := range map[uint16]Config{
		wire.FeatureLevel: {},
		iam.BaseLevel:     {Node: func(c *cluster.Config) { c.Level = iam.BaseLevel }},
	} {
		if got := New(t, config).Cluster.View().Level(); got != want {
			t.Errorf("the cluster version is %d, want %d", got, want)
		}
	}
}
