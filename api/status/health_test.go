package status

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// healthyService has three nodes, and two hosts with a sidecar and a gateway each.
func healthyService() *serviceFacts {
	now := time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)
	f := &serviceFacts{
		now: now, created: now.AddDate(-1, 0, 0), maxStaleness: 15 * time.Minute, sidecars: &nodeapi.Sidecars{}, apiExpires: now.AddDate(0, 1, 0),
		cluster: v1.ClusterStatus{Node: "n1", Leader: "n1", Voters: 3, LastBackup: iam.At(now.Add(-25 * time.Hour)).ISO()},
	}
	for i := range 3 {
		f.cluster.Members = append(f.cluster.Members, v1.ClusterMember{ID: fmt.Sprint("n", i+1), Address: fmt.Sprintf("n%d:8471", i+1), Healthy: true})
	}
	for _, name := range []string{"s1", "s2"} {
		f.enrolled = append(f.enrolled, &iam.Enrolment{Name: name})
		f.sidecars.Sidecars = append(f.sidecars.Sidecars, nodeapi.Sidecar{
			Name: name, Address: name + ":1", Connected: true, Serves: true, Until: now.Add(time.Minute),
			Status: iam.SidecarStatus{Gateways: []iam.GatewayStatus{{Address: ":9000", Backend: "s3:7070", Requests: 100, Failed: 5}}},
		})
	}
	return f
}

func TestOnlyFailingRequestsAreAnOutage(t *testing.T) {
	type facts = *serviceFacts
	sidecar := func(f facts, i int) *nodeapi.Sidecar { return &f.sidecars.Sidecars[i] }
	gateway := func(f facts, i int) *iam.GatewayStatus { return &sidecar(f, i).Status.Gateways[0] }
	disconnect := func(f facts) { sidecar(f, 0).Connected, sidecar(f, 1).Connected = false, false }
	for name, row := range map[string]struct {
		change func(facts)
		want   []string // the checks that are not ok
	}{
		"all is well":    {func(facts) {}, nil},
		"a node is down": {func(f facts) { f.cluster.Members[2].Healthy = false }, []string{"warning cluster ", "warning node n3:8471", "unknown certificate "}},
		"a nonvoter is down": {func(f facts) {
			f.cluster.Members = append(f.cluster.Members, v1.ClusterMember{Address: "n4:8471", Role: "follower"})
		}, []string{"warning node n4:8471", "unknown certificate "}},
		"a nonvoter does not replace a voter": {func(f facts) {
			f.cluster.Members[2].Healthy = false
			f.cluster.Members = append(f.cluster.Members, v1.ClusterMember{Role: "follower", Healthy: true})
		}, []string{"warning cluster ", "warning node n3:8471", "unknown certificate "}},
		"the directory is unreachable": {func(f facts) { f.directories = []directoryFacts{{account: "1", probe: errors.New("refused")}} }, []string{"warning LDAP directory 1"}},
		"the directory is checked": {func(f facts) {
			f.directories = []directoryFacts{{check: &iam.DirectoryCheck{Completed: iam.At(f.now)}}}
		}, nil},
		"the directory's lease has expired": {func(f facts) {
			f.directories = []directoryFacts{{account: "1", check: &iam.DirectoryCheck{Completed: iam.At(f.now.Add(-25 * time.Hour)), Problem: "refused"}}}
		}, []string{"outage LDAP directory 1"}},
		"no leader": {func(f facts) { f.cluster.Leader = "" }, []string{"outage cluster "}},
		"writes fail": {func(f facts) {
			f.writes, f.cluster.Unwritable, f.cluster.Warnings = errors.New("disk full"), "disk full", []string{"in other words: disk full"}
		}, []string{"outage cluster "}},
		"only this node is cut off": {func(f facts) {
			f.writes, f.cluster.Leader, f.cluster.CutOff = errors.New("no leader"), "", "check the network"
		}, []string{"warning cluster ", "warning node n1:8471"}},
		"a recovery is not finished": {func(f facts) {
			f.cluster.Recovery = &v1.Recovery{ClosesBuckets: true, MissingUsage: []v1.Period{{}}}
		}, []string{"warning recovery ", "warning recovery buckets", "warning recovery usage"}},
		"a sidecar is rejected": {func(f facts) {
			f.sidecars.Sidecars = append(f.sidecars.Sidecars, nodeapi.Sidecar{Name: "s3", Rejected: true})
		}, []string{"warning sidecar s3"}},
		"this node is stale":      {func(f facts) { f.stale = errors.New("partitioned") }, []string{"outage cluster ", "warning node n1:8471", "unknown sidecar ", "unknown gateway s1 :9000", "unknown gateway s2 :9000", "unknown access requests "}},
		"a competing store":       {func(f facts) { f.cluster.Warnings = []string{"a newer store exists"} }, []string{"warning cluster "}},
		"a single voter":          {func(f facts) { f.cluster.Voters = 1 }, []string{"warning cluster "}},
		"a standalone node":       {func(f facts) { f.cluster.Voters, f.cluster.Members = 1, []v1.ClusterMember{{Healthy: true}} }, nil},
		"a sidecar has left":      {func(f facts) { sidecar(f, 1).Connected = false }, []string{"warning sidecar s2"}},
		"a sidecar left long ago": {func(f facts) { f.sidecars.Sidecars = f.sidecars.Sidecars[:1] }, []string{"warning sidecar s2"}},
		"a sidecar lags":          {func(f facts) { sidecar(f, 0).Staleness = 2 * time.Minute }, []string{"warning sidecar s1"}},
		"a sidecar is stale":      {func(f facts) { sidecar(f, 0).Staleness = time.Hour }, []string{"outage sidecar s1", "warning gateway s1 :9000"}},
		"all sidecars are stale": {func(f facts) { sidecar(f, 0).Staleness, sidecar(f, 1).Staleness = time.Hour, time.Hour },
			[]string{"outage sidecar s1", "outage sidecar s2", "outage sidecar ", "outage gateway s1 :9000", "outage gateway s2 :9000"}},
		"no sidecar is known, and a node is silent": {func(f facts) { f.enrolled, f.sidecars = nil, &nodeapi.Sidecars{Silent: []string{"n3"}} },
			[]string{"unknown sidecar ", "unknown S3 server "}},
		"all sidecars have left":   {disconnect, []string{"outage sidecar ", "warning sidecar s1", "warning sidecar s2", "unknown S3 server "}},
		"their node is silent":     {func(f facts) { disconnect(f); f.sidecars.Silent = []string{"n3"} }, []string{"warning sidecar s1", "warning sidecar s2", "unknown sidecar ", "unknown S3 server "}},
		"no permission":            {func(f facts) { f.sidecars = nil }, []string{"unknown sidecar "}},
		"a gateway has stopped":    {func(f facts) { gateway(f, 0).Age = 31 }, []string{"warning gateway s1 :9000"}},
		"all gateways are stopped": {func(f facts) { gateway(f, 0).Age, gateway(f, 1).Age = 31, 31 }, []string{"outage gateway s1 :9000", "outage gateway s2 :9000"}},
		"the S3 server is down":    {func(f facts) { gateway(f, 1).Problem = "not responding" }, []string{"outage S3 server s3:7070"}},
		"some requests fail":       {func(f facts) { gateway(f, 1).Failed = 6 }, []string{"warning S3 server s3:7070"}},
		"half the requests fail":   {func(f facts) { gateway(f, 1).Failed = 50 }, []string{"outage S3 server s3:7070"}},
		"too few for a rate":       {func(f facts) { gateway(f, 1).Requests = 5 }, nil},
		"the backup is old":        {func(f facts) { f.now = f.now.Add(24 * time.Hour) }, []string{"warning backup "}},
		"no backup":                {func(f facts) { f.cluster.LastBackup = "" }, []string{"warning backup "}},
		"a new store":              {func(f facts) { f.cluster.LastBackup, f.created = "", f.now }, nil},
		"certificates expire": {func(f facts) {
			soon := iam.At(f.now.Add(time.Hour))
			f.cluster.Members[0].CertExpires, sidecar(f, 0).Status.CertificateExpires, gateway(f, 0).CertificateExpires = soon.ISO(), soon, soon
		}, []string{"warning certificate node n1:8471", "warning certificate sidecar s1", "warning certificate gateway s1 :9000"}},
		"a certificate has expired": {func(f facts) { f.apiExpires = f.now }, []string{"outage certificate API"}},
		"access requests wait":      {func(f facts) { f.pendingRequests = 2 }, []string{"warning access requests "}},
	} {
		f := healthyService()
		row.change(f)
		health := checkService(f)
		var got []string
		overall := v1.StateOK
		for _, c := range slices.Backward(health.Checks) {
			if c.State != v1.StateOK {
				got = slices.Insert(got, 0, c.State+" "+c.Component+" "+c.Name)
			}
			if c.State == v1.StateOutage || c.State == v1.StateWarning {
				overall = c.State
			}
		}
		if !slices.Equal(got, row.want) || health.State != overall {
			t.Errorf("%s: %s %q, want %q", name, health.State, got, row.want)
		}
	}
}
