package policy

import (
	"slices"
	"strings"
	"testing"
)

// trafficActions reveal object keys and clients without any S3 permission.
var trafficActions = []string{"doorward:AnalyzeTraffic", "doorward:SearchAccessLog"}

// A policy that was written to read the store's state must not gain access to traffic data through an upgrade.
func TestNoWildcardForReadingAllowsTrafficData(t *testing.T) {
	entries := strings.Fields(`doorward:Get* doorward:List* doorward:Describe* doorward:Read* doorward:Export* doorward:*Get* doorward:*List*
		doorward:*Audit* doorward:*Requests doorward:*Access doorward:*Usage`)
	for _, b := range slices.Concat(Builtins, Managed) {
		for _, s := range ParseStored([]byte(b.Document), Identity).Statements {
			for _, entry := range s.Actions.List {
				if b.Name != "administrator" && b.Name != "access-auditor" { // both are meant to have it
					entries = append(entries, entry.Value)
				}
			}
		}
	}
	for _, action := range trafficActions {
		if !slices.Contains(Actions(), action) {
			t.Errorf("there is no action %s", action)
		}
		for _, entry := range entries {
			if (EntryUse{Entry: entry}).Matches(action) {
				t.Errorf("%s allows %s", entry, action)
			}
		}
	}
}
