package controller

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	v1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/doorward/doorward/internal/tier"
)

// TestAPodWithARoleUploads has an application use what the API server adds to its pod, as
// docs/kubernetes-access.md says.
func TestAPodWithARoleUploads(t *testing.T) {
	tier.Long(t, tier.Deploy)
	r := install(t, `{identities: {namespaces: {photos: doorward-root}, pods: {enabled: true, authority: from the store}}}`)
	r.serveS3()
	if _, _, err := r.root.CreateProvider(t.Context(), "https://"+issuer, []string{"doorward"}, nil); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../../docs/kubernetes-access.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range strings.Split(string(page), "```yaml\n")[1:] {
		text, _, _ := strings.Cut(block, "```")
		r.mustApply("", text)
	}
	r.ready("photos", "Role", "uploader", "True ")
	pod := r.pod("photos", "uploader")
	if pod.Annotations["doorward.io/ca.crt"] != "from the store" {
		t.Errorf("the annotations are %q", pod.Annotations)
	}
	if said, err := r.upload(pod, "uploader"); err != nil {
		t.Errorf("%v: %s", err, said)
	}
	text, err := os.ReadFile(filepath.Join(r.dir, "objects", "photos", "first.jpg"))
	if err != nil || string(text) != "a photo" {
		t.Errorf("the object is %q, %v", text, err)
	}

	t.Run("another service account gains nothing by the annotation", func(t *testing.T) {
		r.mustApply("videos", `{apiVersion: v1, kind: ServiceAccount, metadata: {name: uploader}}`)
		r.mustApply("videos", `{apiVersion: v1, kind: Pod, metadata: {name: thief, annotations: {doorward.io/role: "arn:aws:iam::000000000000:role/uploader"}}, spec: {serviceAccountName: uploader, containers: [{name: a, image: a}]}}`)
		if said, err := r.upload(r.pod("videos", "thief"), "uploader"); err == nil || !strings.Contains(said, "AssumeRoleWithWebIdentity") {
			t.Errorf("%v: %s", err, said)
		}
	})
	t.Run("a pod without the annotation stays as it is", func(t *testing.T) {
		r.mustApply("photos", `{apiVersion: v1, kind: Pod, metadata: {name: plain}, spec: {serviceAccountName: uploader, automountServiceAccountToken: false, containers: [{name: a, image: a}]}}`)
		if pod := r.pod("photos", "plain"); len(pod.Spec.Volumes) != 0 || len(pod.Spec.Containers[0].Env) != 0 {
			t.Errorf("it is %v", pod.Spec)
		}
	})
}

func (r *release) pod(namespace, name string) *core.Pod {
	r.Helper()
	o, err := r.api.Resource(schema.GroupVersionResource{Version: "v1", Resource: "pods"}).Namespace(namespace).Get(r.Context(), name, v1.GetOptions{})
	pod := &core.Pod{}
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, pod)
	}
	if err != nil {
		r.Fatal(err)
	}
	return pod
}

// upload runs an application with the files and variables of the first container of a pod.
func (r *release) upload(pod *core.Pod, account string) (said string, err error) {
	r.Helper()
	container := pod.Spec.Containers[0]
	for _, mount := range container.VolumeMounts {
		for _, volume := range pod.Spec.Volumes {
			if volume.Name != mount.Name {
				continue
			}
			for _, source := range volume.Projected.Sources {
				if source.ServiceAccountToken != nil {
					r.write(filepath.Join(mount.MountPath, source.ServiceAccountToken.Path), r.token(pod.Namespace, account, source.ServiceAccountToken.Audience))
				}
			}
		}
	}
	authority, err := os.ReadFile(filepath.Join(r.dir, "ca.crt"))
	if err != nil {
		r.Fatal(err)
	}
	run := exec.Command(program(r.T, "uploader"))
	for _, v := range container.Env {
		run.Env = append(run.Env, v.Name+"="+v.Value)
		if v.Name == "AWS_CA_BUNDLE" {
			r.write(v.Value, string(authority))
		}
	}
	text, err := run.CombinedOutput()
	return string(text), err
}

func (r *release) write(path, text string) {
	r.Helper()
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = os.WriteFile(path, []byte(text), 0o600)
	}
	if err != nil {
		r.Fatal(err)
	}
}

// serveS3 starts a sidecar, and a gateway in front of versitygw at the address that pods get.
func (r *release) serveS3() {
	r.Helper()
	file := func(name string) string { return filepath.Join(r.dir, name) }
	for entry, text := range r.secret("doorward", "doorward-s3-0-tls") {
		r.write(file("s3/"+entry), text)
	}
	start(r.T, program(r.T, "doorward"), []string{
		"sidecar", "--nodes", "localhost:8471", "--certificate", file("s3/tls.crt"), "--key", file("s3/tls.key"), "--authority", file("s3/ca.crt"),
		"--state", file("sidecar"), "--socket", "/run/sidecar.sock",
	})
	eventually(r.T, func() error { _, err := os.Stat("/run/sidecar.sock"); return err })
	r.write(file("objects/empty"), "")
	start(r.T, program(r.T, "versitygw"), []string{"--port", "127.0.0.1:7071", "posix", file("objects")}, "ROOT_ACCESS_KEY=nobody", "ROOT_SECRET_KEY=something-random")
	r.write(file("backend.key"), "nobody:something-random")
	start(r.T, program(r.T, "doorward"), []string{
		"gateway", "--sidecar-socket", "/run/sidecar.sock", "--state", file("gateway"), "--listen", ":7070", "--http", "",
		"--backend", "http://127.0.0.1:7071", "--backend-key-file", file("backend.key"),
	})
	eventually(r.T, func() error {
		conn, err := net.Dial("tcp", "127.0.0.1:7070")
		if err == nil {
			err = conn.Close()
		}
		return err
	})
}
