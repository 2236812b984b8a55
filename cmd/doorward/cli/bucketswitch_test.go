package cli

import (
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
)

func TestWhenTheTargetOfASwitchIsUnserved(t *testing.T) {
	type gateways = []v1.GatewayServers
	source, target := v1.GatewayServers{Backends: []string{"main"}}, v1.GatewayServers{Backends: []string{"ceph"}}
	for _, row := range []struct {
		name        string
		gateways    gateways
		sidecars    []string
		force, want bool
	}{
		{name: "the site has no gateways"},
		{name: "each server has a gateway", gateways: gateways{source, target}},
		{name: "the target's gateway has stopped", gateways: gateways{source, {Backends: target.Backends, Stopped: true}}, want: true},
		{name: "force alone does not suffice", gateways: gateways{source}, force: true, want: true},
		{name: "a sidecar alone does not suffice", gateways: gateways{source}, sidecars: []string{"s"}, want: true},
		{name: "force accepts a sidecar", gateways: gateways{source}, sidecars: []string{"s"}, force: true},
	} {
		move := bucketMove{target: "ceph", location: v1.BucketLocation{Gateways: row.gateways, Sidecars: row.sidecars}}
		if got := (&bucketSwitch{bucketMove: move, force: row.force}).isTargetUnserved(); got != row.want {
			t.Errorf("%s: %t", row.name, got)
		}
	}
}

func TestTheAdviceToAcceptFoldersNamesItsCost(t *testing.T) {
	for kind, want := range map[string]bool{v1.DiffersFolder: true, v1.DiffersTags: false} {
		err := rejectDifferences(new(comparisonSummary), []string{kind})
		if hint := err.(*hintedError).hint; strings.Contains(hint, "even locked ones") != want {
			t.Errorf("%s: %s", kind, hint)
		}
	}
}
