package kubernetes

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// Cluster simulates Kubernetes with Docker. Each container of a pod is a Docker container, on a network that resolves the names
// of the services.
type Cluster struct {
	Dir    string            // holds volumes and other state
	Name   string            // the network's name, and the prefix of container names
	Images map[string]string // Docker images, by the last path element of the image in a manifest
}

// Pod is a pod to run.
type Pod struct {
	Namespace, Name string
	Annotations     map[string]string
	Spec            core.PodSpec
	Aliases         []string          // host names in the network
	Claims          map[string]string // directories, by volume name
}

// containers returns all containers of a pod, the init (sidecar) containers first.
func (p *Pod) containers() []core.Container {
	return append(append([]core.Container(nil), p.Spec.InitContainers...), p.Spec.Containers...)
}

func docker(args ...string) (string, error) {
	said, err := exec.Command("docker", args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("docker %s: %w: %s", strings.Join(args, " "), err, said)
	}
	return strings.TrimSpace(string(said)), nil
}

func (c *Cluster) container(p *Pod, name string) string {
	return c.Name + "." + p.Namespace + "." + p.Name + "." + name
}

// Start runs the containers of a pod, the init (sidecar) containers first, each after the previous one has started. It does
// nothing if the pod is already running with the same specification.
func (c *Cluster) Start(p *Pod) error {
	spec, err := json.Marshal(core.PodTemplateSpec{ObjectMeta: meta.ObjectMeta{Annotations: p.Annotations}, Spec: p.Spec})
	if err != nil {
		return err
	}
	version := fmt.Sprintf("%x", sha256.Sum256(spec))
	all := p.containers()
	if running, err := docker("inspect", "-f", "{{.Config.Labels.spec}}", c.container(p, all[0].Name)); err == nil {
		if running == version {
			return nil
		}
		if err := c.Stop(p); err != nil {
			return err
		}
	}
	for i, one := range all {
		args, err := c.arguments(p, &one)
		if err != nil {
			return err
		}
		network := []string{"--network", "container:" + c.container(p, all[0].Name)}
		if i == 0 {
			network = []string{"--network", c.Name, "--hostname", p.Name}
			for _, alias := range p.Aliases {
				network = append(network, "--network-alias", alias)
			}
		}
		args = append(append([]string{"run", "-d", "--name", c.container(p, one.Name), "--label", "spec=" + version}, network...), args...)
		if _, err := docker(args...); err != nil {
			return err
		}
		if one.StartupProbe != nil && i < len(p.Spec.InitContainers) {
			if err := c.await(p, one.Name, one.StartupProbe, one.Ports); err != nil {
				return err
			}
		}
	}
	return nil
}

// Stop terminates a pod as Kubernetes does: each container after its preStop hook, and the sidecar containers last. Services
// continue to send connections to the pod during the first half of the hook.
func (c *Cluster) Stop(p *Pod) error {
	all := slices.Clone(p.containers())
	slices.Reverse(all)
	for _, one := range all {
		if one.Lifecycle != nil && one.Lifecycle.PreStop != nil && one.Lifecycle.PreStop.Sleep != nil {
			half := time.Duration(one.Lifecycle.PreStop.Sleep.Seconds) * time.Second / 2
			time.Sleep(half)
			if err := c.setTerminating(p, true); err != nil {
				return err
			}
			time.Sleep(half)
		}
		name := c.container(p, one.Name)
		if _, err := docker("stop", "-t", "30", name); err != nil {
			return err
		}
		if _, err := docker("rm", name); err != nil {
			return err
		}
	}
	return c.setTerminating(p, false)
}

// leave sets whether a pod is excluded from its services. The mark is on disk, so that other processes see it too.
func (c *Cluster) setTerminating(p *Pod, out bool) error {
	if !out {
		return os.RemoveAll(c.terminatingPath(p))
	}
	return os.MkdirAll(c.terminatingPath(p), 0o755)
}

// ends reports whether a pod is terminating, so that services no longer send connections to it.
func (c *Cluster) isTerminating(p *Pod) bool {
	_, err := os.Stat(c.terminatingPath(p))
	return err == nil
}

func (c *Cluster) terminatingPath(p *Pod) string {
	return filepath.Join(c.Dir, p.Namespace, "leaving", p.Name)
}

// Ready waits until every container that has a readiness probe passes it.
func (c *Cluster) Ready(p *Pod) error {
	for _, one := range p.containers() {
		if one.ReadinessProbe != nil {
			if err := c.await(p, one.Name, one.ReadinessProbe, one.Ports); err != nil {
				return err
			}
		}
	}
	return nil
}

// patience is the timeout of every wait.
const waitTimeout = 2 * time.Minute

func (c *Cluster) await(p *Pod, name string, probe *core.Probe, ports []core.ContainerPort) error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	address, err := c.address(p)
	if err != nil {
		return err
	}
	for {
		if err = runProbe(ctx, address, probe, ports); err == nil {
			return nil
		}
		state, _ := docker("inspect", "-f", "{{.State.Status}}", c.container(p, name))
		if state != "running" {
			cancel()
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			log, _ := docker("logs", "--tail", "50", c.container(p, name))
			return fmt.Errorf("%s of %s: %w\n%s", name, p.Name, err, log)
		}
	}
}

// address returns the pod's IP address in the network.
func (c *Cluster) address(p *Pod) (string, error) {
	return docker("inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", c.container(p, p.containers()[0].Name))
}

// ask runs a probe once, as a kubelet does.
func runProbe(ctx context.Context, address string, probe *core.Probe, ports []core.ContainerPort) error {
	if probe.TCPSocket != nil {
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(address, Port(probe.TCPSocket.Port, ports)), time.Second)
		if err != nil {
			return err
		}
		return conn.Close()
	}
	get := probe.HTTPGet
	scheme := strings.ToLower(string(get.Scheme))
	if scheme == "" {
		scheme = "http"
	}
	client := http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+"://"+net.JoinHostPort(address, Port(get.Port, ports))+get.Path, nil)
	if err != nil {
		return err
	}
	answer, err := client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode >= 400 {
		return fmt.Errorf("%s: %s", get.Path, answer.Status)
	}
	return nil
}

// Port returns the number of a port, which may be given by name. It returns "" if no port has that name.
func Port(port intstr.IntOrString, ports []core.ContainerPort) string {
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

// arguments returns the arguments of `docker run` for a container: its user, security options, environment, volumes, image and
// command line.
func (c *Cluster) arguments(p *Pod, one *core.Container) ([]string, error) {
	var args []string
	if s := p.Spec.SecurityContext; s != nil && s.RunAsUser != nil {
		args = append(args, "--user", fmt.Sprintf("%d:%d", *s.RunAsUser, *s.RunAsGroup))
	}
	if s := one.SecurityContext; s != nil && s.ReadOnlyRootFilesystem != nil {
		args = append(args, "--read-only", "--cap-drop", "ALL", "--security-opt", "no-new-privileges")
	}
	environment, err := c.environment(p, one)
	if err != nil {
		return nil, err
	}
	for _, v := range one.Env {
		args = append(args, "-e", v.Name+"="+environment[v.Name])
	}
	for _, mount := range one.VolumeMounts {
		folder, err := c.volume(p, mount.Name)
		if err != nil {
			return nil, err
		}
		mode := ""
		if mount.ReadOnly {
			mode = ":ro"
		}
		args = append(args, "-v", folder+":"+mount.MountPath+mode)
	}
	if own := p.Spec.AutomountServiceAccountToken; own != nil && *own {
		args = append(args, "-e", "KUBERNETES_SERVICE_HOST="+issuerHost, "-e", "KUBERNETES_SERVICE_PORT=443",
			"-v", filepath.Join(c.Dir, accountFolder)+":/var/run/secrets/kubernetes.io/serviceaccount:ro")
	}
	if len(one.Command) > 0 {
		args = append(args, "--entrypoint", one.Command[0])
	}
	name, _, _ := strings.Cut(filepath.Base(one.Image), ":")
	if c.Images[name] == "" {
		return nil, fmt.Errorf("there is no image %s", one.Image)
	}
	args = append(args, c.Images[name])
	for _, arg := range one.Args {
		args = append(args, expand(arg, environment))
	}
	return args, nil
}

func (c *Cluster) environment(p *Pod, one *core.Container) (map[string]string, error) {
	environment := make(map[string]string)
	for _, v := range one.Env {
		switch from := v.ValueFrom; {
		case from == nil:
			environment[v.Name] = expand(v.Value, environment)
		case from.FieldRef != nil:
			environment[v.Name] = map[string]string{"metadata.name": p.Name, "metadata.namespace": p.Namespace}[from.FieldRef.FieldPath]
		case from.SecretKeyRef != nil:
			text, err := os.ReadFile(filepath.Join(c.Dir, p.Namespace, "Secret", from.SecretKeyRef.Name, from.SecretKeyRef.Key))
			if err != nil {
				return nil, err
			}
			environment[v.Name] = string(text)
		}
		if environment[v.Name] == "" {
			return nil, fmt.Errorf("%s has no value", v.Name)
		}
	}
	return environment, nil
}

// expand replaces $(NAME) with the value of a previously defined variable, as Kubernetes does.
func expand(text string, environment map[string]string) string {
	for name, value := range environment {
		text = strings.ReplaceAll(text, "$("+name+")", value)
	}
	return text
}

// volume returns the directory of a volume. Except for ConfigMaps and service account tokens, it belongs to the pod's group.
func (c *Cluster) volume(p *Pod, name string) (string, error) {
	own := filepath.Join(c.Dir, p.Namespace, "pods", p.Name, name)
	if folder := p.Claims[name]; folder != "" {
		return folder, c.grantGroupAccess(folder, p, 0o770)
	}
	for _, v := range p.Spec.Volumes {
		switch {
		case v.Name != name:
		case v.ConfigMap != nil:
			return filepath.Join(c.Dir, p.Namespace, "ConfigMap", v.ConfigMap.Name), nil
		case v.Secret != nil:
			folder := filepath.Join(c.Dir, p.Namespace, "Secret", v.Secret.SecretName)
			return folder, c.grantGroupAccess(folder, p, 0o440)
		case v.PersistentVolumeClaim != nil:
			folder := filepath.Join(c.Dir, p.Namespace, "claims", v.PersistentVolumeClaim.ClaimName)
			return folder, c.grantGroupAccess(folder, p, 0o770)
		case v.Projected != nil && v.Projected.Sources[0].Secret != nil:
			if err := c.project(p, own, v.Projected.Sources); err != nil {
				return "", err
			}
			return own, c.grantGroupAccess(own, p, 0o440)
		case v.Projected != nil:
			return own, c.writeTokens(p, own, v.Projected)
		case v.EmptyDir != nil:
			return own, c.grantGroupAccess(own, p, 0o770)
		}
	}
	return "", fmt.Errorf("pod %s has no volume %s", p.Name, name)
}

// project waits until the Secrets exist, and copies their entries into a volume.
func (c *Cluster) project(p *Pod, folder string, sources []core.VolumeProjection) error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if err := os.MkdirAll(folder, 0o770); err != nil {
		return err
	}
	for _, source := range sources {
		from := filepath.Join(c.Dir, p.Namespace, "Secret", source.Secret.Name)
		for _, err := os.Stat(from); err != nil; _, err = os.Stat(from) {
			select {
			case <-time.After(100 * time.Millisecond):
			case <-ctx.Done():
				return fmt.Errorf("pod %s waits for the Secret %s: %w", p.Name, source.Secret.Name, err)
			}
		}
		items := source.Secret.Items
		if items == nil {
			entries, err := os.ReadDir(from)
			if err != nil {
				return err
			}
			for _, entry := range entries {
				items = append(items, core.KeyToPath{Key: entry.Name(), Path: entry.Name()})
			}
		}
		for _, item := range items {
			text, err := os.ReadFile(filepath.Join(from, item.Key))
			if err == nil {
				err = os.WriteFile(filepath.Join(folder, item.Path), text, 0o440)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// give creates a directory if necessary, and grants the pod's group (fsGroup) access. A mode with the execute bit applies to the
// directory, and any other mode to its files.
func (c *Cluster) grantGroupAccess(folder string, p *Pod, mode os.FileMode) error {
	if err := os.MkdirAll(folder, 0o770); err != nil {
		return err
	}
	group := int(*p.Spec.SecurityContext.FSGroup)
	if err := os.Chown(folder, 0, group); err != nil {
		return err
	}
	if mode&0o100 != 0 {
		return os.Chmod(folder, mode)
	}
	files, err := os.ReadDir(folder)
	for _, f := range files {
		path := filepath.Join(folder, f.Name())
		if err = os.Chown(path, 0, group); err == nil {
			err = os.Chmod(path, mode)
		}
		if err != nil {
			return err
		}
	}
	return err
}
