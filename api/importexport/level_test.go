package importexport_test

import (
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/store/storetest"
)

// A real store rejects the fields of a later level.
func TestFilesDisableAndEnableUsersDuringAnUpgrade(t *testing.T) {
	s := storetest.New(t, storetest.Config{Node: func(c *cluster.Config) { c.Level = iam.DisabledByLevel - 1 }})
	var last client.Meta
	for _, isDisabled := range []bool{true, false, true, false} {
		in := portable.Import{Exact: true, Prune: true}
		in.Document = portable.Document{Format: portable.Format, Source: portable.SetSource("prod"), Users: []portable.User{{Name: "ann", Disabled: isDisabled}}}
		plan, meta, err := client.Do(t.Context(), s.Admin, v1.Import, in)
		if err != nil || !plan.Applied {
			t.Fatalf("with disabled %v: %+v, %v", isDisabled, plan, err)
		}
		last = meta
	}
	if _, _, err := client.Do(t.Context(), s.Admin, v1.Undo, v1.ChangesToUndo{Changes: []string{last.RequestID}}); err != nil {
		t.Error(err)
	}
}
