package config

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile"
)

const (
	// fetchTimeout bounds a credential process or a call of STS.
	fetchTimeout = 30 * time.Second
	// fetchInterval is the minimum time between two fetches while the file stays the same.
	fetchInterval = 5 * time.Second
)

// BackendKey caches the credentials that backend_key_file contains or names. It is not safe for
// concurrent use.
type BackendKey struct {
	// AccessKey, if set, is the ID of the access key, and the file holds only its secret.
	AccessKey string
	// Authorities is the setting backend_authorities.
	Authorities string

	file, sts, region string
	backend           *url.URL
	now               func() time.Time

	text    []byte // of the file at the last fetch
	fetched time.Time
	key     sigv4.Credentials
	expires time.Time // zero: never
	err     error
}

// NewBackendKey returns the source of a gateway's credentials for its S3 server.
func NewBackendKey(file string, backend *url.URL, region string) *BackendKey {
	sts := backend.String() // MinIO and Ceph serve STS beside S3
	if domain := compat.AmazonDomain(backend.Hostname()); domain != "" {
		sts = "https://sts." + region + "." + domain
	}
	return &BackendKey{file: file, sts: sts, region: region, backend: backend, now: time.Now}
}

// Get returns the credentials and their expiration. It fetches them again if the file has
// changed, if half of their lifetime has passed, if the last fetch failed, or if the S3 server
// has rejected them.
func (b *BackendKey) Get(ctx context.Context, rejected bool) (sigv4.Credentials, time.Time, error) {
	text, err := textfile.Read(b.file, 1<<20)
	if err != nil {
		return sigv4.Credentials{}, time.Time{}, fmt.Errorf("backend_key_file: %w", err)
	}
	now := b.now()
	age := now.Sub(b.fetched)
	stale := rejected || b.err != nil || !b.expires.IsZero() && age >= b.expires.Sub(now)
	if b.fetched.IsZero() || !bytes.Equal(text, b.text) || stale && age >= fetchInterval {
		b.text, b.fetched = text, now
		b.key, b.expires, b.err = b.fetch(ctx)
		if b.err == nil && !b.expires.IsZero() && !b.expires.After(now) {
			b.err = fmt.Errorf("backend_key_file: the credentials expired at %s: check their source and this host's clock", b.expires.Format(time.RFC3339))
		}
	}
	return b.key, b.expires, b.err
}

func (b *BackendKey) fetch(ctx context.Context) (sigv4.Credentials, time.Time, error) {
	if b.AccessKey != "" {
		secret := strings.TrimSpace(string(b.text))
		if secret == "" || strings.ContainsAny(secret, " \t\r\n") || strings.HasPrefix(secret, b.AccessKey+":") || textfile.Quoted(secret) {
			return sigv4.Credentials{}, time.Time{}, fmt.Errorf("backend_key_file: %s must hold only the secret key, because backend_access_key is set", b.file)
		}
		return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(b.AccessKey), Secret: secret}, time.Time{}, nil
	}
	if !isProfile(b.text) {
		key, err := ReadKey("backend_key_file", b.file)
		return b.resolveColons(ctx, key), time.Time{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	found, err := client.FromProfileFile(ctx, b.file, b.sts)
	if err != nil { // not wrapped: it would get the hints for the caller's own credentials
		return sigv4.Credentials{}, time.Time{}, fmt.Errorf("backend_key_file: %v", err)
	}
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(found.AccessKeyID), Secret: found.SecretAccessKey, Token: found.SessionToken}, found.Expires, nil
}

// isProfile reports whether a key file begins with a section header, after any comments.
func isProfile(text []byte) bool {
	for line := range bytes.Lines(text) {
		if line = bytes.TrimSpace(line); len(line) > 0 && line[0] != '#' && line[0] != ';' {
			return line[0] == '['
		}
	}
	return false
}
