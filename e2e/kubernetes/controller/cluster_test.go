package controller

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	v1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/yaml"

	"github.com/doorward/doorward/e2e/kubernetes"
	"github.com/doorward/doorward/internal/wait"
	secrets "github.com/doorward/doorward/kubernetes"
)

const (
	issuer = "kubernetes.default.svc.cluster.local"
	chart  = "../../../deploy/helm/doorward"
)

// cluster is an API server with its etcd. Nothing runs pods, and nobody but the tests makes what controllers
// of Kubernetes would.
type cluster struct {
	*testing.T
	dir    string
	api    dynamic.Interface // as its administrator
	mapper meta.RESTMapper
	stop   func() // the API server alone
}

func program(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../../bin", name))
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		t.Fatalf("%v: `make test-long SUITE=deploy` builds it", err)
	}
	return path
}

// start runs a program until the test ends or stop is called. Its output is shown if the test fails.
func start(t *testing.T, path string, args []string, environment ...string) (stop func()) {
	t.Helper()
	var said bytes.Buffer
	run := exec.Command(path, args...)
	run.Stdout, run.Stderr, run.Env = &said, &said, append([]string{"HOME=/run"}, environment...)
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- run.Wait() }()
	stopped := false
	stop = func() {
		if stopped {
			return
		}
		stopped = true
		_ = run.Process.Kill() // an API server that is asked to end waits a minute for its watches
		<-ended
		text := said.String()
		if t.Failed() {
			t.Logf("%s:\n%s", filepath.Base(path), text[max(0, len(text)-8000):])
		}
	}
	t.Cleanup(stop)
	return stop
}

// eventually calls do until it returns nil.
func eventually(t *testing.T, do func() error) {
	t.Helper()
	wait.For(t, do)
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{T: t, dir: t.TempDir()}
	etcd, err := exec.LookPath("etcd")
	if err != nil {
		t.Fatal("install Debian's etcd-server: ", err)
	}
	start(t, etcd, []string{"--data-dir", filepath.Join(c.dir, "etcd")})
	// Every API server's certificate has the name kubernetes.default.svc, by which a node recognizes it.
	certificate, key, err := cert.GenerateSelfSignedCertKey(issuer, []net.IP{net.IPv4(10, 96, 0, 1)}, []string{"kubernetes.default.svc"})
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"tls.crt": string(certificate), "tls.key": string(key), "tokens": "administrator,administrator,1,system:masters\n"} {
		if err := os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.serve()
	config := c.config("administrator")
	if c.api, err = secrets.NewClient(*config); err != nil {
		t.Fatal(err)
	}
	return c
}

// config has the credentials of a client with a token.
func (c *cluster) config(token string) *rest.Config {
	return &rest.Config{Host: "https://" + issuer, BearerToken: token, TLSClientConfig: rest.TLSClientConfig{CAFile: filepath.Join(c.dir, "tls.crt")}}
}

// serve starts the API server, again after stop.
func (c *cluster) serve() {
	c.Helper()
	file := func(name string) string { return filepath.Join(c.dir, name) }
	c.stop = start(c.T, program(c.T, "kube-apiserver"), []string{
		"--etcd-servers=http://127.0.0.1:2379", "--secure-port=443", "--advertise-address=10.96.0.1", "--service-cluster-ip-range=10.96.0.0/24",
		"--tls-cert-file=" + file("tls.crt"), "--tls-private-key-file=" + file("tls.key"), "--cert-dir=" + c.dir,
		"--service-account-issuer=https://" + issuer, "--service-account-key-file=" + file("tls.key"), "--service-account-signing-key-file=" + file("tls.key"),
		"--token-auth-file=" + file("tokens"), "--authorization-mode=RBAC",
	})
	eventually(c.T, func() error {
		client, err := discovery.NewDiscoveryClientForConfig(c.config("administrator"))
		if err != nil {
			return err
		}
		return client.RESTClient().Get().AbsPath("/readyz").Do(context.Background()).Error()
	})
}

// resource returns the one that an object is of, in its namespace or the one given.
func (c *cluster) resource(o *unstructured.Unstructured, namespace string) dynamic.ResourceInterface {
	c.Helper()
	kind := o.GroupVersionKind()
	var mapping *meta.RESTMapping
	eventually(c.T, func() (err error) { // a kind that was just defined takes a moment
		if c.mapper != nil {
			if mapping, err = c.mapper.RESTMapping(kind.GroupKind(), kind.Version); err == nil {
				return nil
			}
		}
		client, err := discovery.NewDiscoveryClientForConfig(c.config("administrator"))
		if err != nil {
			return err
		}
		groups, err := restmapper.GetAPIGroupResources(client)
		if err != nil {
			return err
		}
		c.mapper = restmapper.NewDiscoveryRESTMapper(groups)
		mapping, err = c.mapper.RESTMapping(kind.GroupKind(), kind.Version)
		return err
	})
	if mapping.Scope.Name() == meta.RESTScopeNameRoot {
		return c.api.Resource(mapping.Resource)
	}
	if own := o.GetNamespace(); own != "" {
		namespace = own
	}
	return c.api.Resource(mapping.Resource).Namespace(namespace)
}

// apply does what `kubectl apply --server-side --validate=strict` does.
func (c *cluster) apply(namespace, text string) error {
	c.Helper()
	for _, document := range strings.Split("\n"+text, "\n---") {
		o := &unstructured.Unstructured{}
		if err := yaml.UnmarshalStrict([]byte(document), &o.Object); err != nil {
			return err
		}
		if len(o.Object) == 0 {
			continue
		}
		body, err := o.MarshalJSON()
		if err != nil {
			return err
		}
		force := true
		if _, err := c.resource(o, namespace).Patch(c.Context(), o.GetName(), types.ApplyPatchType, body, v1.PatchOptions{FieldManager: "test", Force: &force, FieldValidation: "Strict"}); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) mustApply(namespace, text string) {
	c.Helper()
	if err := c.apply(namespace, text); err != nil {
		c.Fatal(err)
	}
}

// install does what `helm install doorward --namespace doorward` does.
func (c *cluster) install(values string) (texts map[string]string) {
	c.Helper()
	set := map[string]any{}
	if err := yaml.UnmarshalStrict([]byte(values), &set); err != nil {
		c.Fatal(err)
	}
	texts, err := kubernetes.Render(chart, "doorward", "doorward", set)
	if err != nil {
		c.Fatal(err)
	}
	for name, text := range texts {
		if name == "NOTES.txt" {
			continue
		}
		if err := c.apply("doorward", text); err != nil {
			c.Errorf("%s: %v", name, err)
		}
	}
	return texts
}

// token returns one of a service account, as a pod gets it.
func (c *cluster) token(namespace, account, audience string) string {
	c.Helper()
	spec := map[string]any{"expirationSeconds": int64(3600)}
	if audience != "" {
		spec["audiences"] = []any{audience}
	}
	request := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "metadata": map[string]any{"name": account}, "spec": spec,
	}}
	made, err := c.api.Resource(schema.GroupVersionResource{Version: "v1", Resource: "serviceaccounts"}).Namespace(namespace).Create(c.Context(), request, v1.CreateOptions{}, "token")
	if err != nil {
		c.Fatal(err)
	}
	token, _, _ := unstructured.NestedString(made.Object, "status", "token")
	if token == "" {
		c.Fatal(errors.New("no token"))
	}
	return token
}
