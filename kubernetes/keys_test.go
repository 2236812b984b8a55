package kubernetes

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/kubernetes/apitest"
)

func connect(t *testing.T) dynamic.Interface {
	t.Helper()
	server := httptest.NewServer(&apitest.Server{})
	t.Cleanup(server.Close)
	client, err := NewClient(rest.Config{Host: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func newKeys(t *testing.T) *Keys {
	return &Keys{
		Secrets: Secrets(connect(t), "doorward"), Name: "doorward", Hosts: []string{"localhost"}, Random: []string{"doorward-s3-root"},
		Members: map[string]pki.Role{"doorward-node": pki.Node, "doorward-s3-0": pki.Sidecar}, Log: slog.New(slog.DiscardHandler),
	}
}

// contents are the entries of each Secret.
func contents(t *testing.T, k *Keys) map[string]string {
	t.Helper()
	list, err := k.Secrets.List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, one := range list.Items {
		text := ""
		for _, entry := range []string{"tls.crt", "tls.key", "ca.crt", "credentials", "encryption.key", "root-secret"} {
			text += string(Entry(&one, entry))
		}
		all[one.GetName()] = text
	}
	return all
}

func TestKeysAreMadeOnceAndCertificatesRenewed(t *testing.T) {
	k, now := newKeys(t), time.Now()
	if err := k.Keep(t.Context(), now); err != nil {
		t.Fatal(err)
	}
	before := contents(t, k)
	for _, name := range []string{"doorward-authority", "doorward-root", "doorward-encryption-key", "doorward-node-tls", "doorward-s3-0-tls", "doorward-s3-root"} {
		if len(before[name]) < 40 {
			t.Errorf("Secret %s has %d bytes", name, len(before[name]))
		}
	}
	if _, err := pki.ParseAuthority([]byte(before["doorward-authority"]), []byte(before["doorward-authority"][strings.Index(before["doorward-authority"], "-----BEGIN PRIVATE"):])); err != nil {
		t.Error(err)
	}
	for _, row := range []struct {
		name  string
		later time.Duration
		hosts []string
		fresh string
	}{
		{"nothing to do", time.Hour, k.Hosts, ""},
		{"another host", time.Hour, []string{"localhost", "iam.example.org"}, "doorward-node-tls"},
		{"a third of the time is left", 250 * 24 * time.Hour, []string{"localhost"}, "doorward-node-tls doorward-s3-0-tls"},
	} {
		k.Hosts = row.hosts
		if err := k.Keep(t.Context(), now.Add(row.later)); err != nil {
			t.Fatal(err)
		}
		after := contents(t, k)
		for name := range before {
			if fresh := before[name] != after[name]; fresh != strings.Contains(row.fresh, name) {
				t.Errorf("%s: Secret %s was changed: %v", row.name, name, fresh)
			}
		}
		before = after
	}
}

// TestLostKeysAreNotReplaced: another encryption key or authority would make the store unreadable.
func TestLostKeysAreNotReplaced(t *testing.T) {
	for _, row := range []struct{ lost, want string }{
		{"doorward-encryption-key", "the store cannot be read without it"},
		{"doorward-authority", "it signed the certificates"},
		{"doorward-root", ""}, // somebody keeps the key elsewhere
	} {
		k := newKeys(t)
		if err := k.Keep(t.Context(), time.Now()); err != nil {
			t.Fatal(err)
		}
		if err := k.Secrets.Delete(t.Context(), row.lost, metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		err := k.Keep(t.Context(), time.Now())
		if row.want == "" && err != nil || row.want != "" && (err == nil || !strings.Contains(err.Error(), row.want)) {
			t.Errorf("without %s: %v", row.lost, err)
		}
		if _, there := contents(t, k)[row.lost]; there {
			t.Errorf("%s was made again", row.lost)
		}
	}
}

// TestSecretsOfOthersStay: a certificate that somebody else put there is not overwritten.
func TestSecretsOfOthersStay(t *testing.T) {
	k := newKeys(t)
	theirs := NewSecret("doorward-node-tls", tlsType, map[string][]byte{"tls.crt": []byte("theirs")})
	theirs.SetLabels(nil)
	if err := k.create(t.Context(), theirs); err != nil {
		t.Fatal(err)
	}
	if err := k.Keep(t.Context(), time.Now()); err == nil || !strings.Contains(err.Error(), "this controller did not issue it") {
		t.Error(err)
	}
	if got := contents(t, k)["doorward-node-tls"]; got != "theirs" {
		t.Errorf("it is %q", got)
	}
}
