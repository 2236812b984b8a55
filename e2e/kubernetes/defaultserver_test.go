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

// serveLookups answers the chart's lookups with the StatefulSet and the claim of the named servers. The suite kubernetes has a real cluster.
func serveLookups(t *testing.T, setOf, claimOf string) string {
	objects := map[string]any{
		"/api/v1": json.RawMessage(`{"groupVersion":"v1","resources":[{"name":"persistentvolumeclaims","kind":"PersistentVolumeClaim","namespaced":true},
			{"name":"secrets","kind":"Secret","namespaced":true}]}`),
		"/apis/apps/v1":                       json.RawMessage(`{"groupVersion":"apps/v1","resources":[{"name":"statefulsets","kind":"StatefulSet","namespaced":true}]}`),
		"/api/v1/namespaces/doorward/secrets": json.RawMessage(`{"apiVersion":"v1","kind":"SecretList","items":[]}`),
	}
	if setOf != "" {
		spec, _ := renderS3(t, "{server: "+setOf+"}")
		objects["/apis/apps/v1/namespaces/doorward/statefulsets/doorward-s3"] = map[string]any{"apiVersion": "apps/v1", "kind": "StatefulSet", "spec": spec}
	}
	if claimOf != "" {
		spec, _ := renderS3(t, "{server: "+claimOf+"}")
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
	for _, row := range []struct{ set, claim, s3, want string }{
		{"", "", `{}`, builtin},
		{"", "", `{server: null, storage: {size: 1Ti}, resources: {limits: {cpu: 1}}, existingRootSecret: a}`, builtin},
		{"", "", `{replicas: 1, behindGateway: false, settings: {region: us-east-1}}`, builtin},
		{"", "", `{server: builtin, behindGateway: true}`, builtin},
		{"", "", `{server: versitygw}`, versitygw},
		{"", "", `{image: mirror/versitygw}`, versitygw},
		{"", "", `{sidecar: {resources: {requests: {cpu: 1}}}}`, versitygw},
		{"", "", `{behindGateway: true}`, versitygw},
		{"", "", `{settings: {region: eu-west-1}}`, versitygw},
		{"", "", `{existingSettings: a}`, versitygw},
		{"", "", `{nodes: ["a:8471"]}`, versitygw},
		{"", "", `{replicas: 2}`, versitygw},
		{versitygw, "", `{}`, versitygw},
		{"", versitygw, `{}`, versitygw},
		{versitygw, versitygw, `{}`, versitygw},
		{builtin, "", `{behindGateway: true}`, builtin},
		{"", builtin, `{settings: {region: eu-west-1}}`, builtin},
		{builtin, versitygw, `{}`, "needs the label"},
		{versitygw, builtin, `{}`, "set s3.server=builtin"},
		{"", builtin, `{server: versitygw}`, "set s3.server=builtin"},
		{"", versitygw, `{server: builtin}`, "set s3.server=versitygw"},
	} {
		c, err := loader.Load(chart)
		requireNoError(t, err)
		all, err := util.ToRenderValues(c, values(t, "s3: "+row.s3), common.ReleaseOptions{Name: "doorward", Namespace: "doorward"}, common.DefaultCapabilities)
		requireNoError(t, err)
		texts, err := engine.New(&rest.Config{Host: serveLookups(t, row.set, row.claim)}).RenderWithContext(t.Context(), c, all)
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
