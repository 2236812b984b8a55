package kubernetes

import (
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
)

// renderPods returns the objects of a release that has all workloads, and their pods.
func renderPods(t *testing.T, more string) (m *Manifests, pods []core.PodSpec) {
	texts, err := Render(chart, "doorward", "doorward", values(t, `{backup: {enabled: true}, gateway: {enabled: true, backend: "http://a", backendSecret: a}, `+more+`}`))
	requireNoError(t, err)
	m, err = Objects(texts)
	requireNoError(t, err)
	for _, set := range m.StatefulSets {
		pods = append(pods, set.Spec.Template.Spec)
	}
	for _, job := range m.CronJobs {
		pods = append(pods, job.Spec.JobTemplate.Spec.Template.Spec)
	}
	return m, append(pods, m.Deployments[0].Spec.Template.Spec)
}

func TestOneValueSetsTheSecurityContextOfAllPods(t *testing.T) {
	_, pods := renderPods(t, `podSecurityContext: {runAsUser: 1000}`)
	for _, pod := range pods {
		if c := pod.SecurityContext; *c.RunAsUser != 1000 || !*c.RunAsNonRoot || c.SeccompProfile == nil {
			t.Errorf("%s has %v", pod.Containers[0].Name, c)
		}
	}
}

func TestOnlyAnImageWithoutAFixedTagIsPulledAtEachStart(t *testing.T) {
	for tag, want := range map[string]core.PullPolicy{`""`: "", "latest": "", "v1": core.PullIfNotPresent} {
		_, pods := renderPods(t, `s3: {server: builtin}, image: {tag: `+tag+`}`)
		for _, pod := range pods {
			if got := pod.Containers[0].ImagePullPolicy; got != want {
				t.Errorf("with the tag %s, %s has the policy %q", tag, pod.Containers[0].Name, got)
			}
		}
	}
}

func TestEachVolumeOfTheStoreHasAJobAndBackupsAreKept(t *testing.T) {
	m, pods := renderPods(t, `store: {replicas: 5, pod: {tolerations: [{key: dedicated, operator: Exists}]}}`)
	if len(m.Claims) != 1 || m.Claims[0].Annotations["helm.sh/resource-policy"] != "keep" {
		t.Errorf("uninstalling would delete a claim: %v", m.Claims)
	}
	var claims []string
	for _, pod := range pods {
		isStoreDir := func(v core.EnvVar) bool { return v.Name == "DOORWARD_DATA" && v.Value == "/data/store" }
		if pod.RestartPolicy == core.RestartPolicyNever && slices.ContainsFunc(pod.Containers[0].Env, isStoreDir) {
			for _, volume := range pod.Volumes {
				if claim := volume.PersistentVolumeClaim; claim != nil {
					claims = append(claims, strings.TrimPrefix(claim.ClaimName, "data-doorward-"))
				}
			}
			if len(pod.Tolerations) != 1 {
				t.Errorf("the job %q has the tolerations %v", pod.Containers[0].Args, pod.Tolerations)
			}
		}
	}
	if got := strings.Join(claims, " "); got != "0 0 doorward-backups 1 2 3 4" {
		t.Errorf("the jobs mount the claims %s", got)
	}
}
