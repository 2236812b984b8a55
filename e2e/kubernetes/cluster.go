package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
)

// Apply creates the objects of a kustomization, and replaces the pods that have changed, one at a time.
func (c *Cluster) Apply(dir string) error {
	m, err := Build(dir)
	if err != nil {
		return err
	}
	return c.apply(m)
}

// Install creates the objects of the Helm chart in a directory. The given values override the chart's defaults.
func (c *Cluster) Install(release, chart, namespace string, values map[string]any) error {
	texts, err := Render(chart, release, namespace, values)
	if err != nil {
		return err
	}
	m, err := Objects(texts)
	if err != nil {
		return err
	}
	for _, one := range m.ConfigMaps {
		one.Namespace = namespace
	}
	for _, one := range m.StatefulSets {
		one.Namespace = namespace
	}
	for _, one := range m.Deployments {
		one.Namespace = namespace
	}
	slices.SortFunc(m.StatefulSets, func(a, b *apps.StatefulSet) int { return strings.Compare(a.Name, b.Name) }) // the store first
	return c.apply(m)
}

// apply starts Deployments first, because the pods of StatefulSets wait for Secrets that the Deployments create.
func (c *Cluster) apply(m *Manifests) error {
	for _, one := range m.ConfigMaps {
		if err := c.writeObject(one.Namespace, "ConfigMap", one.Name, toFileContents(one.Data)); err != nil {
			return err
		}
	}
	for _, one := range m.Secrets {
		if err := c.writeObject(one.Namespace, "Secret", one.Name, one.Data); err != nil {
			return err
		}
	}
	for _, one := range m.CronJobs {
		spec, err := json.Marshal(one.Spec.JobTemplate.Spec.Template.Spec)
		if err == nil {
			err = c.writeObject(one.Namespace, "CronJob", one.Name, map[string][]byte{"spec": spec})
		}
		if err != nil {
			return err
		}
	}
	for _, one := range m.Deployments {
		p := &Pod{Namespace: one.Namespace, Name: one.Name + "-0", Annotations: one.Spec.Template.Annotations, Spec: one.Spec.Template.Spec}
		if err := c.rollOut(one.Namespace, one.Name, []*Pod{p}); err != nil {
			return err
		}
	}
	for _, set := range m.StatefulSets {
		var pods []*Pod
		for i := range int(*set.Spec.Replicas) {
			p := &Pod{Namespace: set.Namespace, Name: fmt.Sprintf("%s-%d", set.Name, i), Annotations: set.Spec.Template.Annotations, Spec: set.Spec.Template.Spec, Claims: map[string]string{}}
			for _, claim := range set.Spec.VolumeClaimTemplates {
				p.Claims[claim.Name] = filepath.Join(c.Dir, p.Namespace, "claims", claim.Name+"-"+p.Name)
			}
			service := set.Spec.ServiceName + "." + p.Namespace + ".svc"
			p.Aliases = []string{p.Name + "." + service, service, set.Name + "." + p.Namespace + ".svc", set.Name}
			pods = append(pods, p)
		}
		if err := c.rollOut(set.Namespace, set.Name, pods); err != nil {
			return err
		}
	}
	return nil
}

func toFileContents(data map[string]string) map[string][]byte {
	files := make(map[string][]byte)
	for name, text := range data {
		files[name] = []byte(text)
	}
	return files
}

// keep writes the files of an object in place, so that running containers see the change.
func (c *Cluster) writeObject(namespace, kind, name string, files map[string][]byte) error {
	folder := filepath.Join(c.Dir, namespace, kind, name)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	for file, text := range files {
		if err := os.WriteFile(filepath.Join(folder, file), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// roll starts new pods without waiting for readiness. It replaces running pods from the last to the first, each after the
// previous one is ready.
func (c *Cluster) rollOut(namespace, name string, pods []*Pod) error {
	before, _ := c.pods(namespace, name)
	text, err := json.Marshal(pods)
	if err == nil {
		err = c.writeObject(namespace, "pods", name, map[string][]byte{"pods.json": text})
	}
	for i := len(pods) - 1; i >= 0 && err == nil; i-- {
		if err = c.Start(pods[i]); err == nil && before != nil {
			err = c.Ready(pods[i])
		}
	}
	return err
}

func (c *Cluster) pods(namespace, name string) (pods []*Pod, err error) {
	text, err := os.ReadFile(filepath.Join(c.Dir, namespace, "pods", name, "pods.json"))
	if err == nil {
		err = json.Unmarshal(text, &pods)
	}
	return pods, err
}

// AwaitAll waits until the pods of a workload are ready.
func (c *Cluster) AwaitAll(namespace, name string) error {
	pods, err := c.pods(namespace, name)
	for _, p := range pods {
		if err == nil {
			err = c.Ready(p)
		}
	}
	return err
}

// Restart replaces every pod of a workload.
func (c *Cluster) Restart(namespace, name string) error {
	pods, err := c.pods(namespace, name)
	for i := len(pods) - 1; i >= 0 && err == nil; i-- {
		if err = c.Stop(pods[i]); err == nil {
			err = c.Start(pods[i])
		}
		if err == nil {
			err = c.Ready(pods[i])
		}
	}
	return err
}

// RunJob runs the pod of a CronJob to completion.
func (c *Cluster) RunJob(namespace, cron, name string) error {
	text, err := os.ReadFile(filepath.Join(c.Dir, namespace, "CronJob", cron, "spec"))
	if err != nil {
		return err
	}
	p := &Pod{Namespace: namespace, Name: name}
	if err := json.Unmarshal(text, &p.Spec); err != nil {
		return err
	}
	if err := c.Start(p); err != nil {
		return err
	}
	container := c.container(p, p.Spec.Containers[0].Name)
	code, err := docker("wait", container)
	if err == nil && code != "0" {
		log, _ := docker("logs", container)
		err = fmt.Errorf("job %s ended with %s: %s", name, code, log)
	}
	return err
}

// Container returns the name of the main container of a pod.
func (c *Cluster) Container(namespace, pod string) string {
	p, main := c.find(namespace, pod)
	return c.container(p, main.Name)
}

// Dial connects to a port of a service, on any pod that is ready and not terminating.
func (c *Cluster) Dial(namespace, service, port string) (net.Conn, error) {
	pods, err := c.pods(namespace, service)
	rand.Shuffle(len(pods), func(i, j int) { pods[i], pods[j] = pods[j], pods[i] })
	for _, p := range pods {
		var address string
		if address, err = c.readyAddress(p); err != nil {
			continue
		}
		conn, refused := net.Dial("tcp", net.JoinHostPort(address, port))
		if refused == nil && !c.isTerminating(p) {
			return conn, nil
		}
		if err = refused; err == nil {
			err = conn.Close() // the pod was removed from the service during the dial
		}
	}
	return nil, fmt.Errorf("no pod of %s is ready: %w", service, err)
}

// open returns the address of a pod, or an error if the pod is terminating or not ready.
func (c *Cluster) readyAddress(p *Pod) (address string, err error) {
	if c.isTerminating(p) {
		return "", errors.New("it ends")
	}
	if address, err = c.address(p); err != nil {
		return "", err
	}
	for _, one := range p.containers() {
		if one.ReadinessProbe != nil && err == nil {
			err = runProbe(context.Background(), address, one.ReadinessProbe, one.Ports)
		}
	}
	return address, err
}

// Address returns the IP address of a pod.
func (c *Cluster) Address(namespace, pod string) (string, error) {
	p, _ := c.find(namespace, pod)
	return c.address(p)
}

func (c *Cluster) find(namespace, pod string) (*Pod, core.Container) {
	workloads, _ := os.ReadDir(filepath.Join(c.Dir, namespace, "pods"))
	for _, w := range workloads {
		pods, _ := c.pods(namespace, w.Name())
		for _, p := range pods {
			if p.Name == pod {
				return p, p.Spec.Containers[0]
			}
		}
	}
	return &Pod{Namespace: namespace, Name: pod, Spec: core.PodSpec{Containers: []core.Container{{Name: "none"}}}}, core.Container{Name: "none"}
}
