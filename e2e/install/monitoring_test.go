package install

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// alternatives are the values of a label that a query asks for.
var alternatives = regexp.MustCompile(`=~"([\w-]+(?:\|[\w-]+)+)"`)

// TestPrometheusAndDashboardWorkAsTheyAre has Debian's Prometheus scrape three nodes with TLS, a
// sidecar and a gateway with the configuration of deploy/prometheus, unchanged, and asks it every query of the
// dashboard, also after all nodes have stopped: testdata/monitoring.sh. It needs root, for a network and an /etc of its own.
func TestPrometheusAndDashboardWorkAsTheyAre(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("prometheus"); err != nil || os.Getuid() != 0 {
		skip(t, "this needs root and prometheus")
	}
	text, err := os.ReadFile("../../deploy/grafana/doorward.json")
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct {
		Panels []struct {
			Type, Title string
			Targets     []struct {
				RefID, Expr string
				Instant     bool
			}
		}
	}
	if err := json.Unmarshal(text, &dashboard); err != nil {
		t.Fatal(err)
	}
	var queries []string
	dir := t.TempDir()
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			if panel.Type == "stat" && !target.Instant {
				t.Errorf("%s is a range query, so it shows its last value after all nodes have stopped", panel.Title)
			}
			name := panel.Title + " " + target.RefID
			if err := os.WriteFile(filepath.Join(dir, name), []byte(target.Expr), 0o600); err != nil {
				t.Fatal(err)
			}
			if name == "Active conditions B" { // it has a value only while a target is down
				continue
			}
			queries = append(queries, target.Expr)
			if several := alternatives.FindStringSubmatch(target.Expr); several != nil { // each has to be there
				for one := range strings.SplitSeq(several[1], "|") {
					queries = append(queries, strings.Replace(target.Expr, several[1], one, 1))
				}
			}
		}
	}
	if len(queries) < 20 {
		t.Fatalf("only %d queries", len(queries))
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "queries"), []byte(strings.Join(queries, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "bash", filepath.Join(root, "e2e/install/testdata/monitoring.sh"), root)
	run.Dir = dir
	if said, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}

// The panel is red whenever its query has a value, and a healthy single node has a note.
func TestTheDashboardShowsOutagesAndWarningsButNoNotes(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("promtool"); err != nil {
		skip(t, "this needs promtool of prometheus")
	}
	dashboard, err := os.ReadFile("../../deploy/grafana/doorward.json")
	if err != nil {
		t.Fatal(err)
	}
	query := regexp.MustCompile(`"title": "Active conditions".*?"expr": ("(?:[^"\\]|\\.)*")`).FindSubmatch(dashboard)
	if query == nil {
		t.Fatal("the dashboard has no panel for the conditions")
	}
	run := exec.CommandContext(t.Context(), "promtool", "test", "rules", "/dev/stdin")
	run.Stdin = strings.NewReader(`tests:
  - interval: 1m
    input_series:
      - {series: 'doorward_health_condition{code="single_voter", severity="note"}', values: "1"}
      - {series: 'doorward_health_condition{code="disk_slow", severity="warning"}', values: "1"}
      - {series: 'doorward_health_condition{code="no_leader", severity="outage"}', values: "1"}
    promql_expr_test:
      - expr: ` + string(query[1]) + `
        exp_samples:
          - {labels: '{code="disk_slow", severity="warning"}', value: 1}
          - {labels: '{code="no_leader", severity="outage"}', value: 1}
`)
	if output, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}

// TestEveryAlertFiresAndNoneOnAGoodDay plays deploy/prometheus/alerts_test.yml, which says what each alert is for.
func TestEveryAlertFiresAndNoneOnAGoodDay(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("promtool"); err != nil {
		skip(t, "this needs promtool of prometheus")
	}
	var texts [2]string
	for i, name := range []string{"alerts.yml", "alerts_test.yml"} {
		text, err := os.ReadFile("../../deploy/prometheus/" + name)
		if err != nil {
			t.Fatal(err)
		}
		texts[i] = string(text)
	}
	alerts := regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(texts[0], -1)
	if len(alerts) < 20 {
		t.Fatalf("only %d alerts", len(alerts))
	}
	for _, alert := range alerts {
		if !strings.Contains(texts[1], `{alertname="`+alert[1]+`"}`) {
			t.Errorf("no test fires %s", alert[1])
		}
	}
	if said, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", "../../deploy/prometheus/alerts_test.yml").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}
