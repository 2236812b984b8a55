package sidecar

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

func TestGatewayReportsAreBoundedAndAge(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	now := time.Now()
	a := &Authorizer{config: Config{Now: func() time.Time { return now }}}
	for i := range 2 * iam.MaxGateways {
		a.RecordGateway(iam.GatewayStatus{Address: fmt.Sprint(":", 100+i), Problem: strings.Repeat("x", 5000)})
	}
	now = now.Add(time.Minute)
	a.RecordGateway(iam.GatewayStatus{Address: ":116"})
	all := a.Gateways()
	if len(all) != iam.MaxGateways || all[0] != (iam.GatewayStatus{Address: ":116"}) || all[1].Age != 60 || len(all[1].Problem) != iam.MaxStatusText {
		t.Fatalf("%d reports: %.200v", len(all), all)
	}
	now = now.Add(gatewayRetention - time.Second)
	if len(a.Gateways()) != 1 {
		t.Errorf("%d reports remain, want the newest", len(a.Gateways()))
	}
}

func TestAGatewayThatDoesNotReturnAfterARestartStaysListed(t *testing.T) {
	t.Parallel()
	now := time.Now()
	config := Config{State: t.TempDir(), Now: func() time.Time { return now }}
	before, after := &Authorizer{config: config}, &Authorizer{config: config}
	before.RecordGateway(iam.GatewayStatus{Address: ":9000", Backend: "s3:7070"})
	before.saveGateways()
	after.loadGateways()
	now = now.Add(2 * gatewayRetention)
	if all := after.Gateways(); len(all) != 1 || all[0].Address != ":9000" || time.Duration(all[0].Age)*time.Second != 2*gatewayRetention {
		t.Errorf("after a restart: %+v", all)
	}
}
