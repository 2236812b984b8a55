package kubernetes

import (
	"slices"
	"strings"
	"testing"
)

func TestChartNamesAccountsInMetricsOnlyForNamedReaders(t *testing.T) {
	const readers = `metrics: [{podSelector: {matchLabels: {app: prometheus}}}]`
	for policy, want := range map[string]bool{``: false, `enabled: true`: false, readers: false, `enabled: true, ` + readers: true} {
		texts, err := Render(chart, "doorward", "doorward", values(t, `{networkPolicy: {`+policy+`}, gateway: {enabled: true, backend: "http://a", backendSecret: a}}`))
		requireNoError(t, err)
		for _, name := range []string{"s3/server.yaml", "gateway/gateway.yaml"} {
			if got := strings.Contains(texts[name], "DOORWARD_ACCOUNT_METRICS"); got != want {
				t.Errorf("networkPolicy {%s}: %s enables them: %v", policy, name, got)
			}
		}
	}
}

func TestChartLetsOnlyTheGatewayReachVersitygw(t *testing.T) {
	texts, err := Render(chart, "doorward", "doorward", values(t, `{s3: {server: versitygw, behindGateway: true}}`))
	if err != nil {
		t.Fatal(err)
	}
	objects, err := Objects(texts)
	if err != nil {
		t.Fatal(err)
	}
	var addresses []string
	for _, set := range objects.StatefulSets {
		for _, c := range slices.Concat(set.Spec.Template.Spec.InitContainers, set.Spec.Template.Spec.Containers) {
			at := slices.Index(c.Args, "--port")
			if c.Name == "versitygw" {
				addresses = append(addresses, c.Args[at+1])
			}
		}
	}
	if len(addresses) != 1 || !strings.HasPrefix(addresses[0], "127.0.0.1:") {
		t.Errorf("versitygw listens on %q", addresses)
	}
}

func TestChartRouteHasNoRequestTimeout(t *testing.T) {
	texts, err := Render(chart, "doorward", "doorward", values(t, `{httpRoute: {enabled: true, parentRefs: [{name: public}]}}`))
	if err != nil {
		t.Fatal(err)
	}
	if route := texts["outside.yaml"]; !strings.Contains(route, "timeouts: {request: 0s}") {
		t.Errorf("the route keeps the controller's timeout:\n%s", route)
	}
}
