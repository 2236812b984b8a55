package api

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/internal/subprocess"
)

// TestAStepSpendsLittleOnWhatEarlierStepsPlanned, because the steps of a large import share their groups and policies.
func TestAStepSpendsLittleOnWhatEarlierStepsPlanned(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	w, teams := newWorld(t), portable.Document{Format: portable.Format}
	for n := range 100 {
		name := fmt.Sprint("team-", n)
		teams.Policies = append(teams.Policies, portable.Policy{Name: name, Document: portable.Text(allow("s3:Get*", "arn:aws:s3:::"+name+"/*"))})
		teams.Groups = append(teams.Groups, portable.Group{Name: name, Policies: []string{name}})
	}
	work := func(in portable.Import) float64 {
		body, err := json.Marshal(in)
		if err != nil {
			t.Fatal(err)
		}
		return testing.AllocsPerRun(1, func() { w.mustJSON(w.root, "POST", "/v1/import", string(body)) })
	}
	planned := work(portable.Import{DryRun: true, Document: teams})
	given := work(portable.Import{DryRun: true, Document: portable.Document{Format: portable.Format}, Given: &teams})
	t.Logf("%.0f allocations as items, %.0f as given", planned, given)
	if given > 0.6*planned {
		t.Error("what is given costs nearly as much as what is planned")
	}
}
