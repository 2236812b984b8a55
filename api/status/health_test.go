package status

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

// healthyService has three nodes, and two hosts with a gateway each.
func healthyService() *facts {
	now := time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)
	f := &facts{now: now, created: now.AddDate(-1, 0, 0), maxStaleness: 15 * time.Minute, hosts: &nodeapi.Sidecars{}, apiExpires: now.AddDate(0, 1, 0)}
	f.cluster.ClusterStatus = v1.ClusterStatus{Node: "n1", Leader: "n1", Voters: 3, LastBackup: iam.At(now.Add(-25 * time.Hour)).ISO()}
	for i := range 3 {
		f.cluster.Members = append(f.cluster.Members, v1.ClusterMember{ID: fmt.Sprint("n", i+1), Address: fmt.Sprintf("n%d:8471", i+1), Healthy: true})
	}
	for _, name := range []string{"s1", "s2"} {
		f.enrolled = append(f.enrolled, &iam.Enrolment{Name: name})
		f.hosts.Sidecars = append(f.hosts.Sidecars, nodeapi.Sidecar{
			Name: name, Address: name + ":1", Connected: true, Serves: true, Until: now.Add(time.Minute),
			Status: iam.SidecarStatus{Gateways: []iam.GatewayStatus{{Address: ":9000", Backend: "s3:7070", Requests: 100, Failed: 5, Settings: "access_log.reads="}}},
		})
	}
	return f
}

// Package healthtest causes each condition in a running service. This test has the thresholds, and what is unknown.
func TestOnlyFailingRequestsAreAnOutage(t *testing.T) {
	host := func(f *facts, i int) *nodeapi.Sidecar { return &f.hosts.Sidecars[i] }
	gateway := func(f *facts, i int) *iam.GatewayStatus { return &host(f, i).Status.Gateways[0] }
	disconnect := func(f *facts) { host(f, 0).Connected, host(f, 1).Connected = false, false }
	for name, row := range map[string]struct {
		change func(*facts)
		want   []string // the checks that are not ok, by code or else by component
	}{
		"all is well":                   {func(*facts) {}, nil},
		"one gateway logs reads":        {func(f *facts) { gateway(f, 0).Settings = "access_log.reads=x" }, []string{"warning log_settings_differ access_log.reads"}},
		"a gateway reports no settings": {func(f *facts) { gateway(f, 0).Settings = "" }, []string{"unknown settings "}},
		"a nonvoter is down": {func(f *facts) {
			f.cluster.Members = append(f.cluster.Members, v1.ClusterMember{ID: "n4", Address: "n4:8471", Role: "follower"})
			f.cluster.OfNode = map[string][]health.Finding{"n4": health.NodeUnreachable.When("down")}
		}, []string{"warning node_unreachable n4:8471", "unknown certificate "}},
		"a nonvoter does not replace a voter": {func(f *facts) {
			f.cluster.Members[2].Healthy = false
			f.cluster.Members = append(f.cluster.Members, v1.ClusterMember{Role: "follower", Healthy: true})
		}, []string{"warning voter_unhealthy ", "unknown node n3:8471", "unknown certificate "}},
		"an election has just begun": {func(f *facts) { f.cluster.Leader = "" }, []string{"outage no_leader "}},
		"only this node is cut off":  {func(f *facts) { f.cluster.Leader, f.cluster.CutOff = "", "check the network" }, []string{"unknown cluster "}},
		"this node is stale": {func(f *facts) { f.cluster.Findings = health.NodeStale.When("partitioned") }, []string{
			"outage node_stale ", "unknown node n1:8471", "unknown sidecar ", "unknown gateway s1 :9000", "unknown gateway s2 :9000", "unknown access requests ",
		}},
		"the directory was never checked": {func(f *facts) { f.directories = []directoryFacts{{account: "1"}} }, []string{"unknown LDAP directory 1"}},
		"the directory is checked": {func(f *facts) {
			f.directories = []directoryFacts{{check: &iam.DirectoryCheck{Completed: iam.At(f.now)}}}
		}, nil},
		"the directory's check is overdue": {func(f *facts) {
			f.directories = []directoryFacts{{account: "1", check: &iam.DirectoryCheck{Completed: iam.At(f.now.Add(-2 * time.Hour))}}}
		}, []string{"warning ldap_check_incomplete 1"}},
		"a host has left":      {func(f *facts) { host(f, 1).Connected = false }, []string{"warning host_disconnected s2"}},
		"a host left long ago": {func(f *facts) { f.hosts.Sidecars = f.hosts.Sidecars[:1] }, []string{"warning host_disconnected s2"}},
		"a host is loading":    {func(f *facts) { host(f, 0).Serves = false }, []string{"warning host_loading s1"}},
		"a host lags":          {func(f *facts) { host(f, 0).Staleness = 2 * time.Minute }, []string{"warning host_lagging s1"}},
		"a host is stale":      {func(f *facts) { host(f, 0).Staleness = time.Hour }, []string{"outage host_stale s1"}},
		"all hosts are stale": {func(f *facts) { host(f, 0).Staleness, host(f, 1).Staleness = time.Hour, time.Hour },
			[]string{"outage host_stale s1", "outage host_stale s2", "outage no_host_serves ", "outage no_gateway_serves "}},
		"no host is known, and a node is silent": {func(f *facts) { f.enrolled, f.hosts = nil, &nodeapi.Sidecars{Silent: []string{"n3"}} },
			[]string{"unknown sidecar ", "unknown S3 server "}},
		"the node of all hosts is silent": {func(f *facts) {
			disconnect(f)
			f.hosts.Silent = []string{"n3"}
		}, []string{"warning host_disconnected s1", "warning host_disconnected s2", "unknown sidecar ", "unknown S3 server "}},
		"no permission":         {func(f *facts) { f.hosts = nil }, []string{"unknown sidecar "}},
		"a gateway has stopped": {func(f *facts) { gateway(f, 0).Age = 31 }, []string{"warning gateway_silent s1 :9000"}},
		"an earlier gateway's S3 server is down": {func(f *facts) { gateway(f, 1).Problem = "not responding" },
			[]string{"outage server_unusable s3:7070"}},
		"some requests fail": {func(f *facts) { gateway(f, 1).Failed = 6 }, []string{"warning some_requests_fail s3:7070"}},
		"all requests fail":  {func(f *facts) { gateway(f, 1).Failed = 100 }, []string{"warning some_requests_fail s3:7070"}},
		"too few for a rate": {func(f *facts) { gateway(f, 1).Requests = 5 }, nil},
		"a streak of errors has one row": {func(f *facts) { gateway(f, 1).Failed, gateway(f, 1).Warning = 100, "some_requests_fail: 100" },
			[]string{"warning some_requests_fail s3:7070"}},
		"low disk space hides no errors": {func(f *facts) { gateway(f, 1).Failed, gateway(f, 1).Warning = 6, "object_disk_low: 1 GB" },
			[]string{"warning object_disk_low s3:7070", "warning some_requests_fail s3:7070"}},
		"no backup":   {func(f *facts) { f.cluster.LastBackup = "" }, []string{"warning backup_old "}},
		"a new store": {func(f *facts) { f.cluster.LastBackup, f.created = "", f.now }, nil},
		"certificates expire": {func(f *facts) {
			soon := iam.At(f.now.Add(time.Hour))
			f.cluster.Members[0].CertExpires = soon.ISO()
			host(f, 0).Status.CertificateExpires = soon
		}, []string{"warning certificate_expiring node n1:8471", "warning certificate_expiring gateway s1 (mutual TLS)"}},
		"the CA expires in 11 months":       {func(f *facts) { f.caExpires = f.now.AddDate(0, 11, 0) }, []string{"warning certificate_expiring certificate authority"}},
		"the CA expires in 13 months":       {func(f *facts) { f.caExpires = f.now.AddDate(0, 13, 0) }, nil},
		"the API's certificate has expired": {func(f *facts) { f.apiExpires = f.now }, []string{"outage certificate_expired API"}},
	} {
		f := healthyService()
		row.change(f)
		var got []string
		for _, c := range checkService(f).summarize().Checks {
			if c.State != v1.StateOK {
				got = append(got, c.State+" "+cmp.Or(c.Code, c.Component)+" "+c.Name)
			}
		}
		if !slices.Equal(got, row.want) {
			t.Errorf("%s: %q, want %q", name, got, row.want)
		}
	}
}

func TestHostsAreCalledSidecarsOnlyIfOneHasNoGateway(t *testing.T) {
	f := healthyService()
	if got := checkService(f).labelHosts(); got != "gateway" {
		t.Errorf("with two gateways: %s", got)
	}
	f.hosts.Sidecars[1].Status.Gateways = nil
	if got := checkService(f).labelHosts(); got != "sidecar" {
		t.Errorf("with a gateway and a sidecar: %s", got)
	}
}
