package controller

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/e2e/kubernetes"
	secrets "github.com/doorward/doorward/kubernetes"
)

// release is a store as the chart installs it, with its controller.
type release struct {
	*cluster
	root           *client.Client
	store          client.Config // without credentials
	stopController func()
}

// install applies the chart, runs the controller with the rights and arguments that the chart gives it, and a
// store with the keys that it makes.
func install(t *testing.T, values string) *release {
	t.Helper()
	return installWith(t, values, filepath.Join(t.TempDir(), "store"), "")
}

// installWith is install with the data directory of the store, and with Secrets that exist before the chart.
func installWith(t *testing.T, values, data, restoredSecrets string) *release {
	t.Helper()
	r := &release{cluster: newCluster(t)}
	for _, name := range []string{"doorward", "photos", "videos"} {
		r.mustApply("", "{apiVersion: v1, kind: Namespace, metadata: {name: "+name+"}}")
	}
	r.mustApply("doorward", restoredSecrets)
	m, err := kubernetes.Objects(r.cluster.install(values))
	if err != nil {
		t.Fatal(err)
	}
	var args []string
	for _, arg := range m.Deployments[0].Spec.Template.Spec.Containers[0].Args {
		args = append(args, strings.Replace(arg, "/authority/", r.dir+"/", 1))
	}
	r.account(m.Deployments[0].Spec.Template.Spec.ServiceAccountName)
	r.stopController = start(t, program(t, "doorward-kubernetes"), args, "KUBERNETES_SERVICE_HOST="+issuer, "KUBERNETES_SERVICE_PORT=443")
	r.startStore(data)
	return r
}

// account writes the files that Kubernetes puts into the pods of a service account.
func (r *release) account(name string) {
	r.Helper()
	folder := "/run/secrets/kubernetes.io/serviceaccount"
	authority, err := os.ReadFile(filepath.Join(r.dir, "tls.crt"))
	if err == nil {
		err = os.MkdirAll(folder, 0o755)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, "ca.crt"), authority, 0o600)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, "token"), []byte(r.token("doorward", name, "")), 0o600)
	}
	if err != nil {
		r.Fatal(err)
	}
}

// secret returns the entries of a Secret, as soon as it is there.
func (r *release) secret(namespace, name string) map[string]string {
	r.Helper()
	all := map[string]string{}
	eventually(r.T, func() error {
		o, err := secrets.Secrets(r.api, namespace).Get(r.Context(), name, meta.GetOptions{})
		if err != nil {
			return err
		}
		data, _, _ := unstructured.NestedMap(o.Object, "data")
		for entry := range data {
			all[entry] = string(secrets.Entry(o, entry))
		}
		return nil
	})
	return all
}

func (r *release) startStore(data string) {
	r.Helper()
	file := func(name string) string { return filepath.Join(r.dir, name) }
	for _, name := range []string{"doorward-node-tls", "doorward-encryption-key", "doorward-root"} {
		for entry, text := range r.secret("doorward", name) {
			if key, own := strings.CutPrefix(entry, "tls."); own { // the API server has files of these names
				entry = "node." + key
			}
			if err := os.WriteFile(file(entry), []byte(text), 0o600); err != nil {
				r.Fatal(err)
			}
		}
	}
	start(r.T, program(r.T, "doorward"), []string{
		"server", "--data", data, "--encryption-key-file", file("encryption.key"), "--root-access-key-file", file("credentials"),
		"--listen", "127.0.0.1:8470", "--tls-certificate", file("node.crt"), "--tls-key", file("node.key"),
		"--join", "localhost:8471", "--peer-listen", "127.0.0.1:8471", "--peer-advertise", "localhost:8471", "--peer-certificate", file("node.crt"), "--peer-key", file("node.key"), "--peer-authority", file("ca.crt"),
	})
	r.store = client.Config{Endpoint: "https://doorward.doorward.svc:8470", CABundle: file("ca.crt"), Timeout: time.Minute}
	r.root = r.as(r.secret("doorward", "doorward-root"))
	eventually(r.T, func() error {
		_, err := r.root.CallerIdentity(r.Context())
		return err
	})
}

// as returns a client with the access key of a Secret.
func (r *release) as(entries map[string]string) *client.Client {
	r.Helper()
	config := r.store
	config.Credentials = client.Credentials{AccessKeyID: entries["AWS_ACCESS_KEY_ID"], SecretAccessKey: entries["AWS_SECRET_ACCESS_KEY"]}
	c, err := client.New(config)
	if err != nil {
		r.Fatal(err)
	}
	return c
}

// tenant makes an account, with its access key in a Secret of the release.
func (r *release) tenant(name string) *client.Client {
	r.Helper()
	made, _, err := client.Do(r.Context(), r.root, v1.CreateAccount, v1.AccountChange{Name: &name})
	if err != nil {
		r.Fatal(err)
	}
	key := map[string]string{"AWS_ACCESS_KEY_ID": string(made.Key), "AWS_SECRET_ACCESS_KEY": made.Secret}
	r.mustApply("doorward", fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: %s}, stringData: {AWS_ACCESS_KEY_ID: %q, AWS_SECRET_ACCESS_KEY: %q}}", name, made.Key, made.Secret))
	return r.as(key)
}

// add makes or changes resources: KIND NAME SPEC, one a line.
func (r *release) add(namespace, lines string) {
	r.Helper()
	for line := range strings.Lines(lines) {
		if parts := strings.SplitN(strings.TrimSpace(line), " ", 3); len(parts) == 3 {
			r.mustApply(namespace, resource(parts[0], parts[1], parts[2]))
		}
	}
}

func resource(kind, name, spec string) string {
	return "{apiVersion: doorward.io/v1alpha1, kind: " + kind + ", metadata: {name: " + name + "}, spec: " + spec + "}"
}

// ready waits for the condition of a resource, as STATUS REASON: MESSAGE.
func (r *release) ready(namespace, kind, name, want string) {
	r.Helper()
	o := &unstructured.Unstructured{}
	o.SetAPIVersion("doorward.io/v1alpha1")
	o.SetKind(kind)
	eventually(r.T, func() error {
		there, err := r.resource(o, namespace).Get(r.Context(), name, meta.GetOptions{})
		if err != nil {
			return err
		}
		all, _, _ := unstructured.NestedSlice(there.Object, "status", "conditions")
		if len(all) != 1 {
			return fmt.Errorf("%s %s has %d conditions", kind, name, len(all))
		}
		c := all[0].(map[string]any)
		observed, _, _ := unstructured.NestedInt64(there.Object, "status", "observedGeneration")
		if observed != there.GetGeneration() || c["observedGeneration"] != observed {
			return errors.New("the status is about an older specification")
		}
		if got := fmt.Sprintf("%s %s: %s", c["status"], c["reason"], c["message"]); !strings.HasPrefix(got, want) {
			return fmt.Errorf("%s %s is %q, want %q", kind, name, got, want)
		}
		return nil
	})
}

func (r *release) remove(namespace, kind, name string) {
	r.Helper()
	o := &unstructured.Unstructured{}
	o.SetAPIVersion("doorward.io/v1alpha1")
	o.SetKind(kind)
	if err := r.resource(o, namespace).Delete(r.Context(), name, meta.DeleteOptions{}); err != nil {
		r.Fatal(err)
	}
}
