package monitor

import (
	"context"
	"errors"
	"net"
	"testing"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

type backendDown struct {
	probes int
	isUp   bool
	found  []health.Finding
}

func (b *backendDown) Reach(context.Context) error {
	b.probes++
	if b.isUp {
		b.found = nil
		return nil
	}
	b.found = health.ServerUnreachable.When("not responding")
	return errors.New("not responding")
}

func (*backendDown) Probe(context.Context) error { return nil }

func (b *backendDown) Findings() []health.Finding { return b.found }

type listener struct{ net.Listener }

func (listener) Addr() net.Addr { return &net.TCPAddr{Port: 9000} }

func TestOnlyServerErrorsOfTheLastMinuteCount(t *testing.T) {
	m, g := &Monitor{Clients: listener{}}, &backendDown{}
	for _, r := range []gateway.Record{
		{Status: 200}, {Status: 404}, {Status: 500}, {Status: 503, Code: "ServiceUnavailable"},
		{Status: 503, Code: "SlowDown", Refused: true}, {Status: 501, Code: "NotImplemented"}, {Status: 400, Code: "InvalidArgument"},
	} {
		r.Action = "s3:GetObject"
		m.Observe(&r)
	}
	for range intervals {
		if s := m.endInterval(t.Context(), g); s.Requests != 4 || s.Failed != 2 || s.Problem != "server_unreachable: not responding" {
			t.Fatalf("%+v, want 2 of 4 requests failed and a problem", s)
		}
	}
	g.isUp = true
	for requests := range uint32(2) { // only the first interval needs a probe
		m.Observe(&gateway.Record{Action: "s3:GetObject", Status: 200})
		if s := m.endInterval(t.Context(), g); s.Requests != requests+1 || s.Failed != 0 || s.Problem != "" || g.probes != intervals+1 {
			t.Errorf("a minute later: %+v after %d probes", s, g.probes)
		}
	}
}

func (*backendDown) DescribeBuckets(*iam.GatewayStatus) {}

func (*backendDown) DescribeDisk(*iam.GatewayStatus) {}

func TestFiveErrorsWithoutASuccessAreAWarning(t *testing.T) {
	for name, row := range map[string]struct {
		statuses []int
		pause    int // intervals after each request
		warns    bool
	}{
		"five errors":                {[]int{200, 500, 507, 500, 507, 507}, 0, true},
		"one error a minute":         {[]int{507, 507, 507, 507, 507}, intervals, true},
		"errors that are not recent": {[]int{507, 507, 507, 507, 507}, 3 * intervals, false},
		"four errors":                {[]int{507, 507, 507, 507}, 0, false},
		"a success among them":       {[]int{507, 507, 200, 507, 507, 507}, 0, false},
		"the server throttles":       {[]int{503, 503, 503, 503, 503}, 0, false},
	} {
		m, g := &Monitor{Clients: listener{}}, &backendDown{isUp: true}
		for _, status := range row.statuses {
			m.Observe(&gateway.Record{Action: "s3:PutObject", Status: status})
			for range row.pause {
				m.endInterval(t.Context(), g)
			}
		}
		s := m.endInterval(t.Context(), g)
		if health.Has(health.Decode(s.Warning, nil), health.SomeRequestsFail) != row.warns || s.Problem != "" {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

func TestAnEarlierNodeSeesNoOutageInLowDiskSpace(t *testing.T) {
	m := &Monitor{Clients: listener{}}
	m.Observe(&gateway.Record{Action: "s3:PutObject", Status: 200})
	s := m.endInterval(t.Context(), &backendDown{found: health.ObjectDiskLow.When("1 GB")})
	if s.Problem != "" || s.Warning != "object_disk_low: 1 GB" {
		t.Errorf("%+v", s)
	}
}
