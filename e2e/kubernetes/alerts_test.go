package kubernetes

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// TestDownAlertsMatchThePodMonitors compares the job of each "down" alert with the job label of the pods that it is about.
func TestDownAlertsMatchThePodMonitors(t *testing.T) {
	texts, err := Render(chart, "storage", "team", values(t, `{podMonitor: {enabled: true}, gateway: {enabled: true, backend: "http://minio.minio.svc:9000", backendSecret: minio}}`))
	if err != nil {
		t.Fatal(err)
	}
	alertOfApp := map[string]string{"storage": "DoorwardNodeDown", "storage-s3": "DoorwardGatewayDown", "storage-gateway": "DoorwardGatewayDown"}
	scraped := map[string]string{}
	for document := range strings.SplitSeq(texts["monitor.yaml"], "\n---") {
		var monitor struct {
			Metadata struct{ Name string }
			Spec     struct {
				Selector            struct{ MatchLabels struct{ App string } }
				PodMetricsEndpoints []struct {
					Relabelings []struct{ TargetLabel, Replacement string }
				}
			}
		}
		if err := yaml.Unmarshal([]byte(document), &monitor); err != nil {
			t.Fatal(err)
		}
		for _, endpoint := range monitor.Spec.PodMetricsEndpoints {
			job := "team/" + monitor.Metadata.Name // the Prometheus Operator's default
			for _, rule := range endpoint.Relabelings {
				if rule.TargetLabel == "job" {
					job = rule.Replacement
				}
			}
			scraped[alertOfApp[monitor.Spec.Selector.MatchLabels.App]] = job
		}
	}
	rules, err := os.ReadFile("../../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	watched := map[string]string{}
	for _, match := range regexp.MustCompile(`alert: (\w+)\s+expr: .*job="([^"]+)"`).FindAllStringSubmatch(string(rules), -1) {
		watched[match[1]] = match[2]
	}
	delete(watched, "DoorwardSidecarDown") // the chart runs no separate sidecar
	if len(watched) == 0 || !maps.Equal(watched, scraped) {
		t.Errorf("the alerts watch the jobs %v, and the PodMonitors create %v", watched, scraped)
	}
}
