package kubernetes

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/yaml"
)

// TestManifestsAreWhole reads each kustomization as Kubernetes does, and follows what its objects
// say of one another and of the product.
func TestManifestsAreWhole(t *testing.T) {
	for _, name := range []string{"store", "s3", "backup", "application"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(filepath.Join("../../deploy/kubernetes", name))); err != nil {
				t.Fatal(err)
			}
			makeFiles(t, dir)
			m, err := Build(dir)
			if err != nil {
				t.Fatal(err)
			}
			if name == "backup" { // a restore needs the secrets of the store
				store := t.TempDir()
				if err := os.CopyFS(store, os.DirFS("../../deploy/kubernetes/store")); err != nil {
					t.Fatal(err)
				}
				makeFiles(t, store)
				of, err := Build(store)
				if err != nil {
					t.Fatal(err)
				}
				m.Secrets = append(m.Secrets, of.Secrets...)
			}
			pods := map[string]core.PodTemplateSpec{}
			for _, one := range m.StatefulSets {
				pods[one.Name] = withClaims(one)
				selects(t, one.Name, one.Spec.Selector, one.Spec.Template.Labels)
			}
			for _, one := range m.Deployments {
				pods[one.Name] = one.Spec.Template
				selects(t, one.Name, one.Spec.Selector, one.Spec.Template.Labels)
			}
			for _, one := range m.CronJobs {
				pods[one.Name] = one.Spec.JobTemplate.Spec.Template
			}
			for _, one := range m.Budgets {
				selects(t, one.Name, one.Spec.Selector, pods[one.Name].Labels)
			}
			for _, service := range m.Services {
				target := pods[name]
				if name == "store" {
					target = pods["doorward"]
				}
				selects(t, service.Name, &meta.LabelSelector{MatchLabels: service.Spec.Selector}, target.Labels)
				for _, port := range service.Spec.Ports {
					if findPort(port.TargetPort, ports(target.Spec)) == "" {
						t.Errorf("service %s: no container has the port %s", service.Name, port.TargetPort.String())
					}
				}
			}
			if len(pods) == 0 {
				t.Error("no pods")
			}
			for _, pod := range pods {
				checkPod(t, m, pod.Spec)
			}
		})
	}
}

// withClaims returns the pods of a set, with its claims as if they were volumes of theirs.
func withClaims(set *apps.StatefulSet) core.PodTemplateSpec {
	template := set.Spec.Template
	for _, claim := range set.Spec.VolumeClaimTemplates {
		template.Spec.Volumes = append(template.Spec.Volumes, core.Volume{Name: claim.Name})
	}
	return template
}

// makeFiles makes those that an administrator has to make.
func makeFiles(t *testing.T, dir string) {
	t.Helper()
	var kustomization struct {
		ConfigMapGenerator, SecretGenerator []struct{ Files []string }
	}
	text, err := os.ReadFile(filepath.Join(dir, "kustomization.yaml"))
	if err == nil {
		err = yaml.Unmarshal(text, &kustomization)
	}
	for _, one := range append(kustomization.ConfigMapGenerator, kustomization.SecretGenerator...) {
		for _, file := range one.Files {
			path := filepath.Join(dir, file)
			if _, missing := os.Stat(path); missing != nil && err == nil {
				if err = os.MkdirAll(filepath.Dir(path), 0o700); err == nil {
					err = os.WriteFile(path, []byte("x"), 0o600)
				}
			}
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

func selects(t *testing.T, name string, selector *meta.LabelSelector, labels map[string]string) {
	t.Helper()
	for key, value := range selector.MatchLabels {
		if labels[key] != value {
			t.Errorf("%s selects %s=%s, and the pods have %v", name, key, value, labels)
		}
	}
}

func ports(pod core.PodSpec) (all []core.ContainerPort) {
	for _, one := range containers(pod) {
		all = append(all, one.Ports...)
	}
	return all
}

func containers(pod core.PodSpec) []core.Container {
	return append(append([]core.Container(nil), pod.InitContainers...), pod.Containers...)
}

func checkPod(t *testing.T, m *Manifests, pod core.PodSpec) {
	t.Helper()
	objects := map[string]map[string]bool{}
	for _, one := range m.ConfigMaps {
		objects["ConfigMap "+one.Name] = keys(one.Data)
	}
	for _, one := range m.Secrets {
		objects["Secret "+one.Name] = keys(one.Data)
	}
	volumes := map[string]bool{}
	for _, v := range pod.Volumes {
		volumes[v.Name] = true
		if v.ConfigMap != nil && objects["ConfigMap "+v.ConfigMap.Name] == nil {
			t.Errorf("there is no ConfigMap %s", v.ConfigMap.Name)
		}
		if v.Projected != nil {
			for _, source := range v.Projected.Sources {
				if source.Secret != nil && objects["Secret "+source.Secret.Name] == nil {
					t.Errorf("there is no Secret %s", source.Secret.Name)
				}
			}
		}
		if v.Secret != nil {
			for _, item := range append(v.Secret.Items, core.KeyToPath{}) {
				if held := objects["Secret "+v.Secret.SecretName]; held == nil || item.Key != "" && !held[item.Key] {
					t.Errorf("there is no Secret %s with %q", v.Secret.SecretName, item.Key)
				}
			}
		}
	}
	for _, one := range containers(pod) {
		for _, mount := range one.VolumeMounts {
			if !volumes[mount.Name] {
				t.Errorf("%s: there is no volume %s", one.Name, mount.Name)
			}
		}
		for _, probe := range []*core.Probe{one.StartupProbe, one.LivenessProbe, one.ReadinessProbe} {
			if probe != nil && probe.HTTPGet != nil && findPort(probe.HTTPGet.Port, one.Ports) == "" {
				t.Errorf("%s: there is no port %s", one.Name, probe.HTTPGet.Port.String())
			}
		}
		if strings.Contains(one.Image, "doorward") && !slices.Contains(one.Command, "/doorward-s3") { // builtin_test.go runs that
			checkSettings(t, one)
		}
	}
}

func keys[V any](data map[string]V) map[string]bool {
	all := map[string]bool{}
	for key := range maps.Keys(data) {
		all[key] = true
	}
	return all
}

var variable = regexp.MustCompile(`\(([A-Z_]+)[ )]`)

// checkSettings holds the variables of a container to those that its command knows.
func checkSettings(t *testing.T, one core.Container) {
	t.Helper()
	var command []string
	for _, arg := range one.Args {
		if !strings.ContainsAny(arg, "-/") {
			command = append(command, arg)
		}
	}
	if slices.Contains(command, "restore") || slices.Contains(one.Args, "set-aside") { // they take the settings of a node, which their help does not repeat
		command = []string{"server"}
	}
	help, err := exec.Command("../../bin/doorward", append(command, "--help")...).Output()
	if err != nil {
		t.Fatalf("%v: `make build` makes the program", err)
	}
	known := map[string]bool{"DOORWARD_ENDPOINT": true}
	for _, found := range variable.FindAllStringSubmatch(string(help), -1) {
		known[found[1]] = true
	}
	for _, v := range one.Env {
		if strings.HasPrefix(v.Name, "DOORWARD_") && !known[v.Name] {
			t.Errorf("%s knows no variable %s", strings.Join(command, " "), v.Name)
		}
	}
}

// findPort returns the number of a port, which may be given by name. It returns "" if no port has that name.
func findPort(port intstr.IntOrString, ports []core.ContainerPort) string {
	if port.Type == intstr.Int {
		return port.String()
	}
	for _, one := range ports {
		if one.Name == port.StrVal {
			return strconv.Itoa(int(one.ContainerPort))
		}
	}
	return ""
}
