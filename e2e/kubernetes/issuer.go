package kubernetes

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"time"

	core "k8s.io/api/core/v1"

	"github.com/doorward/doorward/kubernetes/apitest"
)

// issuerHost is the host of the token issuer in a cluster that kubeadm has set up.
const issuerHost = "kubernetes.default.svc.cluster.local"

// key returns the key that signs service account tokens. It generates the key on first use.
func (c *Cluster) key() (*ecdsa.PrivateKey, error) {
	path := filepath.Join(c.Dir, "sa.key")
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			return nil, err
		}
		der, err := x509.MarshalECPrivateKey(key)
		if err != nil {
			return nil, err
		}
		return key, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), 0o600)
	}
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	return x509.ParseECPrivateKey(block.Bytes)
}

// writeTokens fills a projected volume with the tokens of a pod's service account and the cluster's CA certificate.
func (c *Cluster) writeTokens(p *Pod, folder string, volume *core.ProjectedVolumeSource) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	for _, source := range volume.Sources {
		var path string
		var text []byte
		var err error
		switch {
		case source.ServiceAccountToken != nil:
			path = source.ServiceAccountToken.Path
			text, err = c.token(p, source.ServiceAccountToken)
		case source.ConfigMap != nil && source.ConfigMap.Name == "kube-root-ca.crt" && len(source.ConfigMap.Items) == 1:
			path = source.ConfigMap.Items[0].Path
			text, err = os.ReadFile(filepath.Join(c.Dir, accountFolder, source.ConfigMap.Items[0].Key))
		default:
			err = errors.New("want only service account tokens and kube-root-ca.crt in a projected volume")
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(folder, path), text, 0o644)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// token returns a token of a pod's service account, with the claims that Kubernetes sets.
func (c *Cluster) token(p *Pod, asked *core.ServiceAccountTokenProjection) ([]byte, error) {
	key, err := c.key()
	if err != nil {
		return nil, err
	}
	issuer, now := "https://"+issuerHost, time.Now()
	token, err := sign(key, map[string]any{
		"iss": issuer, "aud": []string{cmp.Or(asked.Audience, issuer)}, "sub": "system:serviceaccount:" + p.Namespace + ":" + p.Spec.ServiceAccountName,
		"iat": now.Unix(), "nbf": now.Unix(), "exp": now.Add(time.Duration(*asked.ExpirationSeconds) * time.Second).Unix(), "jti": rand.Text(),
		"kubernetes.io": map[string]any{
			"namespace":      p.Namespace,
			"pod":            map[string]string{"name": p.Name, "uid": rand.Text()},
			"serviceaccount": map[string]string{"name": p.Spec.ServiceAccountName, "uid": rand.Text()},
		},
	})
	return []byte(token), err
}

func sign(key *ecdsa.PrivateKey, claims map[string]any) (string, error) {
	body, err := json.Marshal(claims)
	if err != nil {
		return "", err
	}
	text := encode([]byte(`{"alg":"ES256","kid":"cluster","typ":"JWT"}`)) + "." + encode(body)
	sum := sha256.Sum256([]byte(text))
	r, s, err := ecdsa.Sign(rand.Reader, key, sum[:])
	if err != nil {
		return "", err
	}
	return text + "." + encode(append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)), nil
}

// accountFolder holds the files that Kubernetes mounts into pods that use its API.
const accountFolder = "serviceaccount"

func (c *Cluster) writeServiceAccount(certificate []byte) error {
	folder := filepath.Join(c.Dir, accountFolder)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(folder, "token"), []byte("played"), 0o644); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, "ca.crt"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), 0o644)
}

// keepSecret writes the entries of a Secret that was stored through the API. A new Secret appears atomically, because pods wait
// for it.
func (c *Cluster) writeSecret(namespace, name string, o apitest.Object) error {
	files := map[string][]byte{}
	data, _ := o["data"].(map[string]any)
	for entry, value := range data {
		text, err := base64.StdEncoding.DecodeString(fmt.Sprint(value))
		if err != nil {
			return err
		}
		files[entry] = text
	}
	if err := c.writeObject(namespace, "fresh", name, files); err != nil {
		return err
	}
	folder := filepath.Join(c.Dir, namespace, "Secret", name)
	if _, err := os.Stat(folder); err == nil {
		return c.writeObject(namespace, "Secret", name, files)
	}
	if err := os.MkdirAll(filepath.Dir(folder), 0o755); err != nil {
		return err
	}
	return os.Rename(filepath.Join(c.Dir, namespace, "fresh", name), folder)
}

func encode(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

// ServeAPI simulates the cluster's API server: it serves the token issuer's endpoints and the core API. Its certificate is
// self-signed, and serves as the cluster's certificate authority.
func (c *Cluster) ServeAPI() error {
	key, err := c.key()
	if err != nil {
		return err
	}
	public, err := key.PublicKey.Bytes() // the byte 4, then x and y
	if err != nil {
		return err
	}
	http.HandleFunc("/.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"issuer":"https://%[1]s","jwks_uri":"https://%[1]s/openid/v1/jwks","response_types_supported":["id_token"],"subject_types_supported":["public"],"id_token_signing_alg_values_supported":["ES256"]}`, issuerHost)
	})
	http.HandleFunc("/openid/v1/jwks", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"keys":[{"use":"sig","kty":"EC","kid":"cluster","crv":"P-256","alg":"ES256","x":%q,"y":%q}]}`, encode(public[1:33]), encode(public[33:]))
	})
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "kube-apiserver"}, DNSNames: []string{issuerHost},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	if err := c.writeServiceAccount(der); err != nil {
		return err
	}
	http.Handle("/api/", &apitest.Server{Changed: func(resource, namespace, name string, o apitest.Object) {
		if resource == "secrets" {
			if err := c.writeSecret(namespace, name, o); err != nil {
				log.Print(err)
			}
		}
	}})
	server := http.Server{Addr: ":443", ReadHeaderTimeout: time.Second, TLSConfig: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}}
	return server.ListenAndServeTLS("", "")
}
