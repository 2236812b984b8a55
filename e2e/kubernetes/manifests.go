package kubernetes

import (
	"errors"
	"fmt"
	"strings"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	rbac "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/json"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

// Manifests are the objects of a kustomization.
type Manifests struct {
	StatefulSets []*apps.StatefulSet
	Deployments  []*apps.Deployment
	CronJobs     []*batch.CronJob
	Services     []*core.Service
	Budgets      []*policy.PodDisruptionBudget
	ConfigMaps   []*core.ConfigMap
	Secrets      []*core.Secret
	Claims       []*core.PersistentVolumeClaim
	Accounts     []*core.ServiceAccount
	Namespaces   []*core.Namespace
	Roles        []*rbac.Role
	Bindings     []*rbac.RoleBinding
	Ingresses    []*networking.Ingress
	Policies     []*networking.NetworkPolicy
	Custom       []*unstructured.Unstructured // custom resources, and kinds that have no field above
}

// Build renders a kustomization, like the first step of `kubectl apply -k`. It rejects unknown fields, except in
// [Manifests.Custom].
func Build(dir string) (*Manifests, error) {
	built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), dir)
	if err != nil {
		return nil, err
	}
	m := &Manifests{}
	for _, resource := range built.Resources() {
		text, err := resource.MarshalJSON()
		if err == nil {
			err = m.add(resource.GetApiVersion()+" "+resource.GetKind(), text)
		}
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", resource.GetKind(), resource.GetName(), err)
		}
	}
	return m, nil
}

func (m *Manifests) add(kind string, text []byte) error {
	switch kind {
	case "apps/v1 StatefulSet":
		return read(&m.StatefulSets, text)
	case "apps/v1 Deployment":
		return read(&m.Deployments, text)
	case "batch/v1 CronJob":
		return read(&m.CronJobs, text)
	case "policy/v1 PodDisruptionBudget":
		return read(&m.Budgets, text)
	case "v1 Service":
		return read(&m.Services, text)
	case "v1 ConfigMap":
		return read(&m.ConfigMaps, text)
	case "v1 Secret":
		return read(&m.Secrets, text)
	case "v1 PersistentVolumeClaim":
		return read(&m.Claims, text)
	case "v1 ServiceAccount":
		return read(&m.Accounts, text)
	case "v1 Namespace":
		return read(&m.Namespaces, text)
	}
	switch group, _, _ := strings.Cut(kind, "/"); group {
	case "rbac.authorization.k8s.io":
		switch {
		case strings.HasSuffix(kind, "Role"):
			return read(&m.Roles, text) // a ClusterRole has the same fields, and one more
		default:
			return read(&m.Bindings, text)
		}
	case "networking.k8s.io":
		if strings.HasSuffix(kind, " Ingress") {
			return read(&m.Ingresses, text)
		}
		return read(&m.Policies, text)
	case "admissionregistration.k8s.io", "apiextensions.k8s.io", "cert-manager.io", "monitoring.coreos.com", "gateway.networking.k8s.io":
		object := &unstructured.Unstructured{}
		m.Custom = append(m.Custom, object)
		return object.UnmarshalJSON(text)
	}
	return fmt.Errorf("%s is of no kind that these tests know", kind)
}

func read[T any](list *[]*T, text []byte) error {
	object := new(T)
	unknown, err := json.UnmarshalStrict(text, object)
	*list = append(*list, object)
	return errors.Join(append(unknown, err)...)
}
