package kubernetes

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/base32"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"

	"github.com/doorward/doorward/cluster/enrol"
	"github.com/doorward/doorward/cluster/pki"
)

// Keys manages the keys and certificates of a Helm release. Existing Secrets are never replaced, except for certificates
// that this package issued and that expire soon or lack a host.
type Keys struct {
	Secrets dynamic.ResourceInterface // of the release's namespace
	Name    string                    // of the release
	Members map[string]pki.Role       // that need certificates, each in the Secret NAME-tls
	Hosts   []string                  // names of the nodes, for clients that check them
	Random  []string                  // names of Secrets with a random root-secret
	Log     *slog.Logger
}

// The entries of Secrets of the type kubernetes.io/tls, as cert-manager writes them too.
const (
	tlsType        = "kubernetes.io/tls"
	tlsCertificate = "tls.crt"
	tlsKey         = "tls.key"
	tlsAuthority   = "ca.crt"
)

// complete is the annotation that the authority's Secret gets once all keys of the store exist.
const complete = "doorward.io/complete"

// Keep creates missing Secrets and renews the certificates that expire soon.
func (k *Keys) Keep(ctx context.Context, now time.Time) error {
	for _, name := range k.Random {
		if err := k.create(ctx, NewSecret(name, "Opaque", map[string][]byte{"root-secret": []byte(random())})); err != nil {
			return err
		}
	}
	authority, err := k.authority(ctx, now)
	if err != nil {
		return err
	}
	var failed error
	for name, role := range k.Members {
		failed = errors.Join(failed, k.certify(ctx, authority, name, role, now))
	}
	return failed
}

// authority returns the certificate authority. A new authority is created together with the store's encryption key and the
// root user's access key. None of them is ever recreated, because the data that they protect would be lost.
func (k *Keys) authority(ctx context.Context, now time.Time) (*pki.Authority, error) {
	name := k.Name + "-authority"
	held, err := find(ctx, k.Secrets, name)
	if err != nil {
		return nil, err
	}
	encryption, err := find(ctx, k.Secrets, k.Name+"-encryption-key")
	if err != nil {
		return nil, err
	}
	if held == nil {
		if encryption != nil {
			return nil, fmt.Errorf("the Secret %s is missing, and it signed the certificates of the store: restore it from your backup", name)
		}
		if held, err = k.newAuthority(ctx, name, now); err != nil {
			return nil, err
		}
	}
	if held.GetAnnotations()[complete] == "" {
		if err := k.newStore(ctx, held); err != nil {
			return nil, err
		}
	} else if encryption == nil {
		return nil, fmt.Errorf("the Secret %s-encryption-key is missing, and the store cannot be read without it: restore it from your backup", k.Name)
	}
	return pki.ParseAuthority(Entry(held, tlsCertificate), Entry(held, tlsKey))
}

func (k *Keys) newAuthority(ctx context.Context, name string, now time.Time) (*unstructured.Unstructured, error) {
	authority, err := pki.NewAuthority(k.Name, now)
	if err != nil {
		return nil, err
	}
	key, err := authority.Key()
	if err != nil {
		return nil, err
	}
	if err := k.create(ctx, NewSecret(name, tlsType, map[string][]byte{tlsCertificate: authority.Certificate(), tlsKey: key})); err != nil {
		return nil, err
	}
	held, err := find(ctx, k.Secrets, name) // another process may have been faster
	if err == nil && held == nil {
		err = fmt.Errorf("the Secret %s was deleted right after its creation", name)
	}
	return held, err
}

// newStore creates the initial keys of a store. Nodes wait for the encryption key, so it is created last.
func (k *Keys) newStore(ctx context.Context, authority *unstructured.Unstructured) error {
	id, key := "AKIA"+rand.Text()[:16], random()
	profile := fmt.Sprintf("[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n", id, key)
	root := map[string][]byte{"credentials": []byte(profile), "AWS_ACCESS_KEY_ID": []byte(id), "AWS_SECRET_ACCESS_KEY": []byte(key)}
	if err := k.create(ctx, NewSecret(k.Name+"-root", "Opaque", root)); err != nil {
		return err
	}
	encryption := make([]byte, 32)
	rand.Read(encryption)
	text := base64.StdEncoding.EncodeToString(encryption) + "\n"
	if err := k.create(ctx, NewSecret(k.Name+"-encryption-key", "Opaque", map[string][]byte{"encryption.key": []byte(text)})); err != nil {
		return err
	}
	annotations := authority.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[complete] = "yes"
	authority.SetAnnotations(annotations)
	if _, err := k.Secrets.Update(ctx, authority, meta.UpdateOptions{}); err != nil {
		return fmt.Errorf("annotate Secret %s: %w", authority.GetName(), err)
	}
	return nil
}

// random returns 40 random characters, the length of a secret access key.
func random() string {
	b := make([]byte, 25)
	rand.Read(b)
	return base32.StdEncoding.EncodeToString(b)
}

// create creates a Secret, unless one of that name exists.
func (k *Keys) create(ctx context.Context, s *unstructured.Unstructured) error {
	name := s.GetName()
	_, err := k.Secrets.Create(ctx, s, meta.CreateOptions{})
	switch {
	case apierrors.IsAlreadyExists(err):
		return nil
	case err != nil:
		return fmt.Errorf("create Secret %s: %w", name, err)
	}
	k.Log.Info("Secret created", "name", name)
	return nil
}

// certify issues a certificate for a member, unless it has one for all its hosts with more than a third of its lifetime
// left.
func (k *Keys) certify(ctx context.Context, authority *pki.Authority, name string, role pki.Role, now time.Time) error {
	hosts := []string{name}
	if role == pki.Node {
		hosts = append(hosts, k.Hosts...)
	}
	held, err := find(ctx, k.Secrets, name+"-tls")
	if err != nil || held != nil && good(Entry(held, tlsCertificate), hosts, now) {
		return err
	}
	if held != nil && held.GetLabels()[managedBy] != manager {
		return fmt.Errorf("the certificate in the Secret %s-tls expires soon or lacks a host, and this controller did not issue it: renew it, or delete the Secret to get a new certificate", name)
	}
	certificate, key, err := authority.Issue(role, name, hosts, now)
	if err != nil {
		return err
	}
	data := map[string][]byte{tlsCertificate: certificate, tlsKey: key, tlsAuthority: authority.Certificate()}
	if held == nil {
		return k.create(ctx, NewSecret(name+"-tls", tlsType, data))
	}
	SetEntries(held, data)
	if _, err := k.Secrets.Update(ctx, held, meta.UpdateOptions{}); err != nil {
		return fmt.Errorf("update Secret %s-tls: %w", name, err)
	}
	k.Log.Info("certificate renewed", "member", name)
	return nil
}

// good reports whether a certificate names all hosts and needs no renewal.
func good(text []byte, hosts []string, now time.Time) bool {
	block, _ := pem.Decode(text)
	if block == nil {
		return false
	}
	c, err := x509.ParseCertificate(block.Bytes)
	if err != nil || enrol.Due(c.NotBefore, c.NotAfter, now) {
		return false
	}
	id, err := pki.IdentityOf(c)
	return err == nil && !slices.ContainsFunc(hosts, func(host string) bool { return !slices.Contains(id.Hosts, host) })
}
