package kubernetes

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/v2/lint"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

const chart = "../../deploy/helm/doorward"

var update = flag.Bool("update", false, "write the manifests of deploy/kubernetes from the chart")

func values(t *testing.T, text string) map[string]any {
	t.Helper()
	all := map[string]any{}
	if err := yaml.UnmarshalStrict([]byte(text), &all); err != nil {
		t.Fatal(err)
	}
	return all
}

// TestManifestsComeFromTheChart renders deploy/kubernetes anew.
func TestManifestsComeFromTheChart(t *testing.T) {
	for folder, release := range map[string]string{"store": "doorward", "s3": "s3", "backup": "doorward"} {
		target := filepath.Join("../../deploy/kubernetes", folder)
		text, err := os.ReadFile(filepath.Join(target, "values.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		texts, err := Render(chart, release, release, values(t, string(text)))
		if err != nil {
			t.Fatal(err)
		}
		delete(texts, "NOTES.txt")
		if len(texts) == 0 {
			t.Errorf("%s: the chart makes nothing", folder)
		}
		for name, text := range texts {
			path := filepath.Join(target, filepath.Base(name))
			if *update {
				if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if there, err := os.ReadFile(path); err != nil || string(there) != text {
				t.Errorf("%s is not what the chart makes of %s/values.yaml (%v): go test -C e2e/kubernetes -run Chart -update", path, folder, err)
			}
		}
	}
}

// TestMisspeltValuesAreRefused: Helm ignores what a chart does not know, unless its schema says so.
func TestMisspeltValuesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		`{store: {replica: 3}}`:                            "additional properties 'replica' not allowed",
		`{s3: {server: built-in}}`:                         "/s3/server",
		`{store: {replicas: 2}}`:                           "/store/replicas",
		`{gateway: {enabled: true}}`:                       "gateway.backend is empty",
		`{store: {enabled: false}}`:                        "s3.existingSecret is empty",
		`{gateway: {enabled: true, backend: "http://s3"}}`: "gateway.backendSecret is empty",
		`{s3: {enabled: false}, ingress: {enabled: true}}`: "ingress.host is empty",
	} {
		if _, err := Render(chart, "doorward", "doorward", values(t, text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

// TestMetricsAreForWhomTheValuesName: those of a gateway have the names of accounts and buckets.
func TestMetricsAreForWhomTheValuesName(t *testing.T) {
	texts, err := Render(chart, "doorward", "doorward", values(t, `{gateway: {enabled: true, backend: "http://minio.minio.svc:9000", backendSecret: minio},
networkPolicy: {enabled: true, metrics: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}}`))
	if err != nil {
		t.Fatal(err)
	}
	m, err := Objects(texts)
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, p := range m.Policies {
		for _, rule := range p.Spec.Ingress {
			for _, port := range rule.Ports {
				if port.Port.StrVal != "metrics" {
					continue
				}
				found++
				if len(rule.From) != 1 {
					t.Errorf("%s lets %v read them", p.Name, rule.From)
				}
			}
		}
	}
	if found != 2 {
		t.Errorf("%d rules are about metrics", found)
	}
}

// TestChart lints and renders the chart with the values that people set, and follows what its objects
// say of one another and of the product.
func TestChart(t *testing.T) {
	for name, row := range map[string]struct {
		values string
		apis   []string
		want   string // "kind name" of objects, sorted
	}{
		"nothing set": {
			want: "Deployment doorward-controller, StatefulSet doorward, StatefulSet doorward-s3",
		},
		"versitygw behind a gateway": {
			values: `{s3: {server: versitygw, behindGateway: true}, podMonitor: {enabled: true}}`,
			want:   "Deployment doorward-controller, PodMonitor doorward, PodMonitor doorward-s3, StatefulSet doorward, StatefulSet doorward-s3",
		},
		"the built-in server": {
			values: `{s3: {server: builtin, resources: {limits: {memory: 1Gi}}}, podMonitor: {enabled: true}}`,
			want:   "Deployment doorward-controller, PodMonitor doorward, PodMonitor doorward-s3, StatefulSet doorward, StatefulSet doorward-s3",
		},
		"one node, and a gateway before another server": {
			values: `{store: {replicas: 1}, s3: {enabled: false}, gateway: {enabled: true, backend: "http://minio.minio.svc:9000", backendSecret: minio}}`,
			want:   "Deployment doorward-controller, StatefulSet doorward, StatefulSet doorward-gateway",
		},
		"everything, with cert-manager": {
			values: `{store: {hosts: [iam.example.org], storage: {className: fast}, pod: {nodeSelector: {disk: ssd}, topologySpreadConstraints: []}}, image: {repository: registry.example.org/doorward, tag: v1, pullPolicy: Always}, imagePullSecrets: [{name: pull}],
gateway: {enabled: true, backend: "http://minio.minio.svc:9000", backendSecret: minio}, backup: {enabled: true}, networkPolicy: {enabled: true}, podMonitor: {enabled: true}, httpRoute: {enabled: true, parentRefs: [{name: public}], hostnames: [s3.example.org]},
ingress: {enabled: true, className: nginx, host: s3.example.org, tlsSecret: s3-tls, annotations: {a: b}}}`,
			apis: []string{"cert-manager.io/v1"},
			want: "Certificate doorward-gateway-0, Certificate doorward-gateway-1, Certificate doorward-node, Certificate doorward-s3-0, CronJob doorward-backup, CronJob doorward-load-backup, CronJob doorward-restore, CronJob doorward-set-aside-1, CronJob doorward-set-aside-2, Deployment doorward-controller, HTTPRoute doorward-gateway, Ingress doorward-gateway, Issuer doorward, PodMonitor doorward, PodMonitor doorward-gateway, PodMonitor doorward-s3, StatefulSet doorward, StatefulSet doorward-gateway, StatefulSet doorward-s3",
		},
		"resources of two namespaces": {
			values: `{identities: {namespaces: {photos: doorward-root, videos: minio}}}`,
			want: "CustomResourceDefinition accesskeys.doorward.io, CustomResourceDefinition groups.doorward.io, CustomResourceDefinition policies.doorward.io, CustomResourceDefinition roles.doorward.io, CustomResourceDefinition users.doorward.io, " +
				"Deployment doorward-controller, StatefulSet doorward, StatefulSet doorward-s3",
		},
		"credentials for pods": {
			values: `{identities: {pods: {enabled: true, authority: "x", namespaceSelector: {matchLabels: {team: photos}}}}}`,
			want:   "Deployment doorward-controller, MutatingAdmissionPolicy doorward-doorward-pods, MutatingAdmissionPolicyBinding doorward-doorward-pods, StatefulSet doorward, StatefulSet doorward-s3",
		},
		"secrets of one's own": {
			values: `{store: {existingSecret: keys}, s3: {existingSecret: sidecar}}`,
			want:   "StatefulSet doorward, StatefulSet doorward-s3",
		},
	} {
		t.Run(name, func(t *testing.T) {
			set := values(t, row.values)
			for _, said := range lint.RunAll(chart, set, "doorward").Messages {
				if !strings.Contains(said.Error(), "icon is recommended") {
					t.Error(said)
				}
			}
			texts, err := Render(chart, "doorward", "doorward", set, row.apis...)
			if err != nil {
				t.Fatal(err)
			}
			m, err := Objects(texts)
			if err != nil {
				t.Fatal(err)
			}
			var have []string
			pods := map[string]core.PodTemplateSpec{}
			for _, one := range m.StatefulSets {
				have, pods[one.Name] = append(have, "StatefulSet "+one.Name), withClaims(one)
			}
			for _, one := range m.Deployments {
				have, pods[one.Name] = append(have, "Deployment "+one.Name), one.Spec.Template
			}
			for _, one := range m.CronJobs {
				have, pods[one.Name] = append(have, "CronJob "+one.Name), one.Spec.JobTemplate.Spec.Template
			}
			for _, one := range m.Ingresses {
				have = append(have, "Ingress "+one.Name)
			}
			for _, one := range m.Custom {
				have = append(have, one.GetKind()+" "+one.GetName())
			}
			// The controller makes those that its role names, and people those of the values.
			made := []string{"keys", "sidecar", "minio"}
			for _, role := range m.Roles {
				for _, rule := range role.Rules {
					if slices.Contains(rule.Resources, "secrets") {
						made = append(made, rule.ResourceNames...)
					}
				}
			}
			for _, name := range made {
				m.Secrets = append(m.Secrets, &core.Secret{ObjectMeta: meta.ObjectMeta{Name: name}, Data: map[string][]byte{"ca.crt": nil}})
			}
			m.Secrets = append(m.Secrets, &core.Secret{ObjectMeta: meta.ObjectMeta{Name: "doorward-backup"}, Data: map[string][]byte{"passphrase": nil, "ca.crt": nil}})
			slices.Sort(have)
			if got := strings.Join(have, ", "); got != row.want {
				t.Errorf("there are %s\nwant %s", got, row.want)
			}
			for _, pod := range pods {
				checkPod(t, m, pod.Spec)
			}
		})
	}
}
