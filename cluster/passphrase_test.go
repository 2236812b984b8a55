package cluster

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/test/tenanttest"
)

const (
	phrase = "correct horse battery staple"
	mark   = "\ufeff"
)

// passphraseIn writes a passphrase file as an editor would.
func passphraseIn(t *testing.T, path, text string) seal.Source {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return seal.Source{Passphrase: path}
}

// firstRelease makes a store as the first releases did from a file of Notepad: its byte-order mark is a part of
// the passphrase, and the data directory does not say which key it has.
func firstRelease(t *testing.T, dir string) (Config, []byte, *tenanttest.Tenant) {
	t.Helper()
	c := fast(t, dir)
	c.Root = passphraseIn(t, filepath.Join(t.TempDir(), "first"), mark+mark+phrase+"\r\n")
	s, _ := newStore(t, c)
	tenant := tenanttest.Start(t, s.forTenant())
	saved := backup(t, s.Node)
	s.stop(t)
	if err := (&store{cfg: c}).writeRecord(clusterRecord{Cluster: s.clusterID()}); err != nil {
		t.Fatal(err)
	}
	return c, saved, tenant
}

// opens starts a node and reports whether it reads the store's secrets.
func opens(t *testing.T, c Config) string {
	t.Helper()
	var log lines
	c.Logger = log.logger()
	s := start(t, c)
	if !s.upToDate(t.Context()) {
		t.Fatal("the node does not know its state")
	}
	if l := s.lacking(); l != nil {
		t.Errorf("with %s: %s", c.Root.Passphrase, l)
	}
	s.stop(t)
	log.mu.Lock()
	defer log.mu.Unlock()
	return log.text.String()
}

const dependsOn = "the encryption key depends on how the passphrase was saved"

// TestAPassphraseIsTheSameInEveryForm for a new store, and without a warning.
func TestAPassphraseIsTheSameInEveryForm(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	c := fast(t, t.TempDir())
	c.Root = passphraseIn(t, filepath.Join(t.TempDir(), "notepad"), mark+phrase+"\r\n")
	s, _ := newStore(t, c)
	s.stop(t)
	for _, text := range []string{mark + phrase + "\r\n", phrase + "\n", phrase} {
		c.Root = passphraseIn(t, filepath.Join(t.TempDir(), "again"), text)
		if said := opens(t, c); strings.Contains(said, dependsOn) {
			t.Errorf("%q: %s", text, said)
		}
	}
}

// TestAStoreOfTheFirstReleasesGoesOn with the file that it was made with, and with the passphrase typed again.
func TestAStoreOfTheFirstReleasesGoesOn(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	dir := t.TempDir()
	c, saved, tenant := firstRelease(t, dir)
	for _, text := range []string{mark + phrase + "\r\n", phrase + "\n"} {
		c.Root = passphraseIn(t, filepath.Join(t.TempDir(), "again"), text)
		for range 2 {
			if said := opens(t, c); !strings.Contains(said, dependsOn) {
				t.Errorf("%q: there is no warning: %s", text, said)
			}
		}
	}

	other := fast(t, t.TempDir())
	other.Root = c.Root
	if _, err := Restore(other, bytes.NewReader(saved)); err != nil {
		t.Fatalf("a backup, with the passphrase typed again: %v", err)
	}
	opens(t, other)
	tenant.Check(start(t, other).forTenant())
}

// TestATypedPassphraseIsFoundOutFromTheSecrets where the directory does not say which key it has.
func TestATypedPassphraseIsFoundOutFromTheSecrets(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	c, _, _ := firstRelease(t, t.TempDir())
	c.Root = passphraseIn(t, filepath.Join(t.TempDir(), "typed"), phrase+"\n")
	opens(t, c)
}

// TestTheKeyOfTheFirstReleasesCanBeReplaced by that of the same passphrase, typed again.
func TestTheKeyOfTheFirstReleasesCanBeReplaced(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	c, _, _ := firstRelease(t, t.TempDir())
	old := passphraseIn(t, filepath.Join(t.TempDir(), "old"), mark+phrase+"\r\n")
	c.Root, c.Former = passphraseIn(t, filepath.Join(t.TempDir(), "new"), phrase+"\n"), []seal.Source{old}
	s := start(t, c)
	if !s.upToDate(t.Context()) {
		t.Fatal("the node does not know its state")
	}
	r, err := s.Reseal(t.Context(), 1000)
	if err != nil || r.Resealed == 0 || r.Stale != 0 {
		t.Fatalf("%+v, %v", r, err)
	}
	s.stop(t)
	c.Former = nil
	if said := opens(t, c); strings.Contains(said, dependsOn) {
		t.Errorf("afterwards it says %s", said)
	}
}
