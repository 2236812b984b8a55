package fsm

import (
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

func TestANewEpochRaisesAnOldStateAsTheLogWould(t *testing.T) {
	for _, row := range []struct {
		stored, want  uint16
		sharesBuckets bool
	}{
		{iam.OwnerLevel - 1, iam.MinimumLevel, true},
		{iam.OwnerLevel, iam.MinimumLevel, false},
		{iam.MinimumLevel + 1, iam.MinimumLevel + 1, false},
	} {
		m := New()
		m.Load(&wire.Snapshot{View: state.Empty().Apply(7, []iam.Change{
			{Store: &iam.Store{ClusterID: "test", Account: iam.FirstAccount, Epoch: 1}},
			{Level: &iam.Level{Number: row.stored}},
			{Account: &iam.Account{ID: "111111111111", Name: "physics"}},
		})})
		m.BeginEpoch(2, 1000, iam.MinimumLevel)
		v := m.View()
		if s := v.Store(); v.Level() != row.want || s.Began != 1000 || s.Epoch != 2 || v.Index() != 7 {
			t.Errorf("from level %d: the store is %+v, with level %d at index %d", row.stored, s, v.Level(), v.Index())
		}
		if v.Has(iam.FlagSharedBuckets) != row.sharesBuckets {
			t.Errorf("from level %d: tenants share buckets: %v", row.stored, !row.sharesBuckets)
		}
	}
}
