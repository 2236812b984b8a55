//go:build linux

package healthtest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/ldap"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

const day = 24 * time.Hour

var serviceRows = []row{{
	name: "the gateway's certificate expires in a week",
	cause: func(s *site) func() {
		s.certify(7 * day)
		return func() { s.certify(90 * day) }
	},
	want: conditions{health.CertificateExpiring},
}, {
	name: "the gateway's certificate has expired",
	cause: func(s *site) func() {
		s.certify(10 * time.Second)
		return func() { s.certify(90 * day) }
	},
	harm: (*site).read,
	want: conditions{health.CertificateExpired},
}, {
	name: "a maximum age is set for keys that are nearly that old",
	cause: func(s *site) func() {
		s.administer("PATCH /v1/settings", map[string]any{"key_max_age": 15 * day / time.Second}, nil)
		s.skip(47 * time.Hour)
		return func() {
			s.ann.Secret += ", and new"
			s.administer("PUT /v1/users/ann/secret-key", map[string]string{"secret_key": s.ann.Secret}, nil)
		}
	},
	want: conditions{health.KeysExpiring},
}, {
	name: "the password of the LDAP lookup account expires",
	cause: func(s *site) func() {
		s.useDirectory()
		s.directory.failure.Store(&errLookup)
		return func() { s.directory.failure.Store(nil) }
	},
	harm: (*site).signIn,
	want: conditions{health.DirectoryFailing},
}, {
	name: "the LDAP directory fails for a day",
	cause: func(s *site) func() {
		s.useDirectory()
		s.directory.failure.Store(&errLookup)
		s.skip(25 * time.Hour)
		return func() {
			s.directory.failure.Store(nil)
			s.restart(0) // instead of waiting for the next check
		}
	},
	harm: (*site).signIn,
	want: conditions{health.DirectoryUsersSuspended},
}, {
	name: "a group that has policies is deleted from the LDAP directory",
	cause: func(s *site) func() {
		s.useDirectory()
		s.directory.missing.Store(&[]string{"cn=staff,dc=example"})
		s.restart(0)
		return func() {
			s.directory.missing.Store(nil)
			s.restart(0)
		}
	},
	want: conditions{health.DirectoryCheckIncomplete},
}, {
	name: "the LDAP lookup account finds no users",
	cause: func(s *site) func() {
		s.useDirectory()
		s.must(errors.Join(s.signInAs("cy"), s.signInAs("dan")))
		return s.changeDirectory(&s.directory.isEmpty)
	},
	harm: (*site).signIn,
	want: conditions{health.DirectoryHeldBack},
}, {
	name: "an LDAP entry is deleted and created again",
	cause: func(s *site) func() {
		s.useDirectory()
		s.changeDirectory(&s.directory.isReloaded)
		return func() {
			s.administer(v1.RelinkUsers.Pattern, v1.UsersToRelink{All: true}, nil)
			s.administer(v1.CheckDirectory.Pattern, v1.DirectoryConfirmation{}, nil)
		}
	},
	want: conditions{health.DirectoryNameConflict},
}, {
	name: "Active Directory hides userAccountControl",
	cause: func(s *site) func() {
		s.useDirectory()
		return s.changeDirectory(&s.directory.isHardened)
	},
	want: conditions{health.DirectoryAttributeUnreadable},
}, {
	name:  "a node lacks the LDAP settings",
	nodes: 3,
	cause: func(s *site) func() {
		s.lacksLDAP = map[int]bool{2: true}
		s.useDirectory()
		s.restart(1)
		return func() {
			s.lacksLDAP = nil
			s.restart(2)
			s.administer(v1.CheckDirectory.Pattern, v1.DirectoryConfirmation{}, nil)
		}
	},
	want: conditions{health.DirectorySettingsDiffer},
}, {
	name: "a user waits for access",
	cause: func(s *site) func() {
		s.must(s.callIAM(s.api(0), "DeleteUserPolicy", "UserName", "ann", "PolicyName", "data"))
		s.administer("PUT /v1/buckets/data", v1.Owner{Account: s.Node(0).View().Store().Account}, nil)
		var request v1.AccessRequest
		s.must(s.callV1(s.ann, s.api(0), "POST /v1/access-requests", v1.NewAccessRequest{Resource: "s3://data", Access: []string{"read"}}, &request))
		return func() { s.administer("POST /v1/access-requests/"+request.ID+"/approve", v1.Approval{}, nil) }
	},
	harm: (*site).read,
	want: conditions{health.AccessRequestsWaiting},
}, {
	name: "a bucket policy denies the deletion of objects on the ARN of the bucket",
	cause: func(s *site) func() {
		deny := func(resource string) {
			document := `{"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::` + resource + `"}}`
			s.commit(iam.PutBucket{Bucket: iam.Bucket{Name: "data", Account: s.Node(0).View().Store().Account, Policy: document}})
		}
		deny("data")
		return func() { deny("data/*") }
	},
	want: conditions{health.DenyCannotMatch},
}}

func TestScrapesFindAFailingDirectoryButDoNotLockItsLookupAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 1, nil)
		s.useDirectory()
		s.readGauge(s.metrics(0))
		s.directory.failure.Store(&errLookup)
		s.await("the gauge", time.Minute, func() error {
			return compare("the gauge", s.readGauge(s.metrics(0)), conditions{health.DirectoryFailing}, nil)
		})
		before := s.directory.checks.Load()
		for range 12 {
			time.Sleep(15 * time.Second)
			s.readGauge(s.metrics(0))
		}
		if binds := s.directory.checks.Load() - before; binds > 0 {
			t.Errorf("three minutes of scrapes made %d more binds", binds)
		}
	})
}

var errLookup = fmt.Errorf("%w: bind as the lookup account: invalid credentials", ldap.ErrLookupRejected)

// useDirectory restarts the node with LDAP settings, and waits for the first check of the directory.
func (s *site) useDirectory() {
	s.directory = new(directory)
	s.restart(0)
	s.await("the first sign-in", time.Minute, s.signIn)
	time.Sleep(10 * time.Second)
}

// changeDirectory sets a flag of the directory and runs a check. It returns the function that reverts this.
func (s *site) changeDirectory(flag *atomic.Bool) (revert func()) {
	set := func(value bool) {
		flag.Store(value)
		s.administer(v1.CheckDirectory.Pattern, v1.DirectoryConfirmation{}, nil)
	}
	set(true)
	return func() { set(false) }
}

func (s *site) signIn() error { return s.signInAs("bo") }

func (s *site) signInAs(name string) error {
	_, err := s.send(newQuery(s.api(0), "AssumeRoleWithLDAPIdentity", "Version", "2011-06-15", "LDAPUsername", name, "LDAPPassword", "secret"))
	return err
}

// certify restarts the first gateway with a new certificate that the clients trust.
func (s *site) certify(lifetime time.Duration) {
	public, private, err := ed25519.GenerateKey(nil)
	s.must(err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"gateway"}, NotBefore: time.Now(), NotAfter: time.Now().Add(lifetime)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	s.must(err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	s.must(err)
	dir := s.t.TempDir()
	files := config.Certificate{Certificate: filepath.Join(dir, "crt"), Key: filepath.Join(dir, "key")}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	s.must(os.WriteFile(files.Certificate, text, 0o600))
	s.must(os.WriteFile(files.Key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600))
	s.trusted = x509.NewCertPool()
	s.trusted.AppendCertsFromPEM(text)
	s.gateways[0].reconfigure(func(g *gatewayHost) { g.tls = files })
}
