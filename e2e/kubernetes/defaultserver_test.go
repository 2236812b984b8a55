package kubernetes

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	"k8s.io/client-go/rest"
)

// serveLookups answers the chart's lookups with the claim of the named server. The suite kubernetes has a real cluster.
func serveLookups(t *testing.T, claimOf string) string {
	objects := map[string]any{
		"/api/v1": json.RawMessage(`{"groupVersion":"v1","resources":[{"name":"persistentvolumeclaims","kind":"PersistentVolumeClaim","namespaced":true}]}`),
	}
	if claimOf != "" {
		spec, _ := renderS3(t, "{behindGateway: true, server: "+claimOf+"}")
		claim := spec.VolumeClaimTemplates[0]
		claim.APIVersion, claim.Kind = "v1", "PersistentVolumeClaim"
		objects["/api/v1/namespaces/doorward/persistentvolumeclaims/objects-doorward-s3-0"] = claim
	}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if objects[r.URL.Path] == nil {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(objects[r.URL.Path])
	}))
	t.Cleanup(api.Close)
	return api.URL
}

func TestChartChoosesTheS3Server(t *testing.T) {
	const builtin, versitygw = "builtin", "versitygw"
	for _, row := range []struct{ claim, s3, want string }{
		{"", `{}`, builtin},
		{"", `{server: null, settings: null, sidecar: null}`, builtin},
		{"", `{behindGateway: true, image: mirror/versitygw, existingSettings: a}`, builtin},
		{"", `{server: versitygw, behindGateway: true}`, versitygw},
		{"", `{server: versitygw}`, "save the bucket policies"},
		{"", `{settings: {region: eu-west-1}}`, "move s3.settings"},
		{"", `{sidecar: {resources: {requests: {cpu: 1}}}}`, "move s3.settings"},
		{"", `{replicas: 2}`, "copy the objects of the other pods"},
		{builtin, `{}`, builtin},
		{builtin, `{server: versitygw, behindGateway: true}`, "set s3.server=builtin"},
		{versitygw, `{}`, "set s3.server=versitygw"},
		{versitygw, `{behindGateway: true}`, "set s3.server=versitygw"},
		{versitygw, `{server: versitygw, behindGateway: true}`, versitygw},
		{versitygw, `{server: versitygw, behindGateway: true, replicas: 2}`, "copy the objects of the other pods"},
	} {
		c, err := loader.Load(chart)
		requireNoError(t, err)
		all, err := util.ToRenderValues(c, values(t, "s3: "+row.s3), common.ReleaseOptions{Name: "doorward", Namespace: "doorward"}, common.DefaultCapabilities)
		requireNoError(t, err)
		texts, err := engine.New(&rest.Config{Host: serveLookups(t, row.claim)}).RenderWithContext(t.Context(), c, all)
		if row.want != builtin && row.want != versitygw {
			if !strings.Contains(fmt.Sprint(err), row.want) {
				t.Errorf("%+v: got %v", row, err)
			}
			continue
		}
		requireNoError(t, err)
		if isBuiltin := strings.Contains(texts["doorward/templates/s3/server.yaml"], "[/doorward-s3]"); isBuiltin != (row.want == builtin) {
			t.Errorf("%+v: got the other server", row)
		}
	}
}
