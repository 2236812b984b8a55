package clustertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/embed"
	"github.com/doorward/doorward/internal/tier"
)

// issuer is who makes certificates by hand, as doorward tls does.
type issuer struct {
	t   testing.TB
	dir string
}

func (i issuer) authority() *pki.Authority {
	i.t.Helper()
	a, err := pki.NewAuthority("store", time.Now())
	if err != nil {
		i.t.Fatal(err)
	}
	return a
}

// files are those of a member.
func (i issuer) files(name string) *pki.Files {
	path := filepath.Join(i.dir, name)
	return &pki.Files{Certificate: path + ".crt", Key: path + ".key", Authority: path + ".authority"}
}

// issue puts another certificate into a member's files, one file after the other.
func (i issuer) issue(a *pki.Authority, role pki.Role, name string) {
	i.t.Helper()
	certificate, key, err := a.Issue(role, name, nil, time.Now())
	if err != nil {
		i.t.Fatal(err)
	}
	f := i.files(name)
	i.write(f.Certificate, certificate)
	i.write(f.Key, key)
}

func (i issuer) trust(name string, authorities ...*pki.Authority) {
	i.t.Helper()
	var text []byte
	for _, a := range authorities {
		text = append(text, a.Certificate()...)
	}
	i.write(i.files(name).Authority, text)
}

func (i issuer) write(path string, text []byte) {
	i.t.Helper()
	if err := errors.Join(os.WriteFile(path+".new", text, 0o600), os.Rename(path+".new", path)); err != nil {
		i.t.Fatal(err)
	}
}

// TestAuthorityOfHandMadeCertificatesIsReplacedAndNobodyNotices does what docs/certificates.md
// says of a store that has no others, while everybody asks and writes.
func TestAuthorityOfHandMadeCertificatesIsReplacedAndNobodyNotices(t *testing.T) {
	tier.CI(t)
	hand := issuer{t, t.TempDir()}
	var old *pki.Authority
	byHand := func(c *cluster.Config) {
		if old == nil {
			old = hand.authority()
		}
		hand.trust(c.Listen, old)
		hand.issue(old, pki.Node, c.Listen)
		c.TLS = hand.files(c.Listen)
	}
	within(t, 3, byHand, func(t *testing.T, w *World) {
		s := newStorm(w, 1)
		var hosts []*member
		for i := range 3 {
			name := fmt.Sprint("s", i)
			hand.trust(name, old)
			hand.issue(old, pki.Sidecar, name)
			f := hand.files(name)
			hosts = append(hosts, w.embedded(name, w.Node(i), embed.Config{Certificate: f.Certificate, Key: f.Key, Authority: f.Authority}))
		}
		known := s.credential(w.Leader(), 0)
		for _, h := range hosts {
			h.caughtUp(w.Leader())
		}
		w.Load(4, 1)
		ctx, stop := context.WithCancel(t.Context())
		var asking sync.WaitGroup
		for _, h := range hosts {
			asking.Go(func() {
				for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
					if d := s.ask(h.host, known); !d.Allowed() {
						t.Errorf("%s: %d %s", h.name, d.Status(), d.Message())
					}
				}
			})
		}
		roles := map[string]pki.Role{"s0": pki.Sidecar, "s1": pki.Sidecar, "s2": pki.Sidecar, "host0": pki.Node, "host1": pki.Node, "host2": pki.Node}
		fresh := hand.authority()
		for _, step := range []func(name string, role pki.Role){
			func(name string, _ pki.Role) { hand.trust(name, old, fresh) },
			func(name string, role pki.Role) { hand.issue(fresh, role, name) },
			func(name string, _ pki.Role) { hand.trust(name, fresh) },
		} {
			for name, role := range roles {
				step(name, role)
				time.Sleep(200 * time.Millisecond)
				w.Leader().MustCreate(fmt.Sprint("at", time.Now().UnixNano()))
			}
			time.Sleep(3 * time.Second)
		}
		stop()
		asking.Wait()
		w.StopLoad()
		time.Sleep(6 * time.Second) // sidecars tell whom they trust every five
		for _, f := range w.Leader().Sidecars(t.Context()).Followers {
			if f.Signer != fresh.Fingerprint() || !f.Left.IsZero() || !slices.Equal(f.Trusts, []string{fresh.Fingerprint()}) {
				t.Errorf("%s follows with a certificate of %s and trusts %v; left: %v", f.Name, f.Signer, f.Trusts, f.Left)
			}
		}
		hand.issue(old, pki.Sidecar, "s0")
		follow := mesh.SidecarDialer("s0", hand.files("s0"), w.Carrier("s0"))
		if _, err := follow(t.Context(), w.Leader().Host()); !errors.Is(err, pki.ErrOtherAuthority) {
			t.Errorf("with a certificate of the authority before: %v", err)
		}
		w.Verify()
	})
}

// TestAStoreLeavesHandMadeCertificatesAlone gives all nodes of a store that has an
// authority certificates of another.
func TestAStoreLeavesHandMadeCertificatesAlone(t *testing.T) {
	hand := issuer{t, t.TempDir()}
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		mine := hand.authority()
		var ids []string
		for _, n := range w.nodes {
			n.Stop()
			hand.trust(n.host, mine)
			hand.issue(mine, pki.Node, n.host)
			n.cfg.OwnTLS, n.cfg.TLS = false, hand.files(n.host)
			ids = append(ids, n.ID())
		}
		for _, n := range w.nodes {
			n.Restart()
		}
		w.AwaitVoters(3)
		slices.Sort(ids)
		for _, step := range steps {
			if err := step.do(t.Context(), w.Leader()); err != nil {
				t.Fatal(step.name, err)
			}
			a := w.authorities(step.next)
			if slices.Sort(a.ByHand); !slices.Equal(a.ByHand, ids) {
				t.Errorf("after %s: by hand are %v, want %v", step.name, a.ByHand, ids)
			}
		}
		time.Sleep(3 * time.Second)
		for _, n := range w.nodes {
			n.MustCreate("at-" + n.host)
			if trust, err := n.cfg.TLS.Trust(); err != nil || trust.Signer != mine.Fingerprint() || len(trust.Authorities) != 1 {
				t.Errorf("%s has %+v, %v", n.host, trust, err)
			}
		}
	})
}
