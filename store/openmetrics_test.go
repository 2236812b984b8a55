package store

import (
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/health/gauge"
)

// TestMetricsTellTenantsNothingOfOthers reads the metrics of a node that is idle, and of one on which another account is busy.
func TestMetricsTellTenantsNothingOfOthers(t *testing.T) {
	node := func(busy float64) prometheus.Gatherer {
		r := prometheus.NewRegistry()
		for name, value := range map[string]float64{
			"doorward_node_members": 3, "doorward_node_disk_free_bytes": 5e9 + 9e8 - 4096*busy, "doorward_node_disk_write_seconds": 0.001 + busy/1e4,
			"doorward_node_records": 10 + busy, "doorward_added_later": busy,
		} {
			g := prometheus.NewGauge(prometheus.GaugeOpts{Name: name})
			g.Set(value)
			r.MustRegister(g)
		}
		calls := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "doorward_api_calls_total"}, []string{"action"})
		calls.WithLabelValues("CreateUser").Add(busy)
		r.MustRegister(calls, prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "doorward_node_leader"}, func() float64 { return busy }))
		return r
	}
	read := func(all prometheus.Gatherer, tenants bool) (values map[string]float64) {
		families, err := openMetrics(all, func() bool { return tenants }).Gather()
		if err != nil {
			t.Fatal(err)
		}
		values = make(map[string]float64)
		for _, f := range families {
			values[f.GetName()] = f.GetMetric()[0].GetGauge().GetValue()
			if f.GetType() == dto.MetricType_COUNTER {
				values[f.GetName()] = f.GetMetric()[0].GetCounter().GetValue()
			}
		}
		return values
	}
	for _, busy := range []float64{0, 100} {
		got := read(node(busy), true)
		if len(got) != 3 || got["doorward_node_members"] != 3 || got["doorward_node_disk_free_bytes"] != 5e9 || got["doorward_node_disk_write_seconds"] != 0 {
			t.Errorf("while others do %v calls, tenants read %v", busy, got)
		}
	}
	if got := read(node(100), false); len(got) != 7 || got["doorward_node_records"] != 110 || got["doorward_api_calls_total"] != 100 {
		t.Errorf("a store without tenants shows %v", got)
	}
}

// TestAlertsWorkWithOpenMetrics: an alert on a metric that is missing never fires, and nobody notices.
func TestAlertsWorkWithOpenMetrics(t *testing.T) {
	rules, err := os.ReadFile("../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	used := regexp.MustCompile(`doorward_(node|api|audit)_\w+`).FindAllString(string(rules), -1)
	if len(used) < 10 {
		t.Fatalf("the alerts use only %q", used)
	}
	for _, name := range used {
		if nodeMetrics[name] == 0 {
			t.Errorf("%s is missing where tenants can read the metrics", name)
		}
	}
}

func TestHasTenants(t *testing.T) {
	alone := state.Empty().Apply(1, []iam.Change{{Store: &iam.Store{ClusterID: "c", Account: iam.FirstAccount}}, {Account: &iam.Account{ID: iam.FirstAccount, Name: "operator"}}})
	if hasTenants(alone) || !hasTenants(alone.Apply(2, []iam.Change{{Account: &iam.Account{ID: "111122223333", Name: "physics"}}})) {
		t.Error("tenants are accounts beside the operator's")
	}
	logged := alone.Apply(2, []iam.Change{{Account: &iam.Account{ID: state.AccessLogAccounts + "0", Name: "access-log"}}})
	if hasTenants(logged) || !hasTenants(logged.Apply(3, []iam.Change{{Account: &iam.Account{ID: "111122223333", Name: "physics"}}})) {
		t.Error("the account of the access log is no tenant, and hides none")
	}
}

func TestTenantsSeeOnlyThatSomeConditionHolds(t *testing.T) {
	r := prometheus.NewRegistry()
	r.MustRegister(gauge.Gauge{Conditions: health.All(), Find: func() []health.Finding {
		return slices.Concat(health.AccessLogUnwritable.When("x"), health.NoLeader.When("x"), health.ChangesLost.When("x"))
	}})
	response := httptest.NewRecorder()
	readable(openMetrics(r, func() bool { return true })).ServeHTTP(response, httptest.NewRequest("GET", "/metrics", nil))
	text := response.Body.String()
	got := regexp.MustCompile(`(?m)code=.* 1$`).FindAllString(text, -1)
	slices.Sort(got)
	if want := []string{`code="no_leader",severity="outage"} 1`, `code="withheld",severity="warning"} 1`}; !slices.Equal(got, want) || strings.Contains(text, "access_log") {
		t.Errorf("tenants read %q, want %q, in:\n%s", got, want, text)
	}
}
