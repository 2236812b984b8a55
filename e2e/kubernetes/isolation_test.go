package kubernetes

import (
	"slices"
	"strings"
	"testing"
)

func TestChartWarnsUnlessVersitygwIsBehindTheGateway(t *testing.T) {
	for text, warns := range map[string]bool{`{}`: true, `{s3: {behindGateway: true}}`: false, `{s3: {server: builtin}}`: false, `{s3: {enabled: false}}`: false} {
		texts, err := Render(chart, "doorward", "doorward", values(t, text))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(texts["NOTES.txt"], "does not isolate"); got != warns {
			t.Errorf("%s: the notes warn: %v", text, got)
		}
	}
}

func TestChartLetsOnlyTheGatewayReachVersitygw(t *testing.T) {
	texts, err := Render(chart, "doorward", "doorward", values(t, `{s3: {behindGateway: true}}`))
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
