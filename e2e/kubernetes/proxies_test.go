package kubernetes

import (
	"maps"
	"testing"
)

func TestTrustedProxiesReachGatewaysAndNodes(t *testing.T) {
	texts, err := Render(chart, "doorward", "doorward", values(t, `{store: {trustedProxies: [10.2.0.0/16]},
gateway: {enabled: true, backend: "http://minio.minio.svc:9000", backendSecret: minio, trustedProxies: [10.1.0.0/24, "fd00::1"]}}`))
	if err != nil {
		t.Fatal(err)
	}
	objects, err := Objects(texts)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, set := range objects.StatefulSets {
		for _, variable := range set.Spec.Template.Spec.Containers[0].Env {
			if variable.Name == "DOORWARD_TRUSTED_PROXIES" {
				got[set.Name] = variable.Value
			}
		}
	}
	if want := map[string]string{"doorward": "10.2.0.0/16", "doorward-gateway": "10.1.0.0/24,fd00::1", "doorward-s3": "10.1.0.0/24,fd00::1"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
