package cli

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/pki"
)

func TestMembersKeepTheirCertificatesUntilTheseEndSoon(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	now := time.Now()
	authority, err := pki.NewAuthority("store", now)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "node1")
	before := ""
	for _, row := range []struct {
		name  string
		spoil string // a file that is removed first
		later time.Duration
		hosts []string
		fresh bool
	}{
		{name: "there is none", fresh: true},
		{name: "it is new"},
		{name: "half its time is left", later: 180 * day},
		{name: "it ends soon", later: 300 * day, fresh: true},
		{name: "the certificate was lost", spoil: ".crt", later: 300 * day, fresh: true},
		{name: "the key was lost", spoil: ".key", later: 300 * day, fresh: true},
		{name: "it lacks a host", later: 300 * day, hosts: []string{"iam.example.org"}, fresh: true},
		{name: "it has the host", later: 300 * day, hosts: []string{"iam.example.org"}},
	} {
		if row.spoil != "" {
			if err := os.Remove(path + row.spoil); err != nil {
				t.Fatal(err)
			}
		}
		if err := equip(authority, path, pki.Node, row.hosts, now.Add(row.later)); err != nil {
			t.Fatalf("%s: %v", row.name, err)
		}
		certificate, err := os.ReadFile(path + ".crt")
		if err != nil {
			t.Fatal(err)
		}
		if fresh := string(certificate) != before; fresh != row.fresh {
			t.Errorf("%s: made anew: %v, want %v", row.name, fresh, row.fresh)
		}
		files := pki.Files{Certificate: path + ".crt", Key: path + ".key", Authority: filepath.Join(filepath.Dir(path), "ca.crt")}
		if id, _, _, err := files.Identity(); err != nil || id.Name != "node1" || id.Role != pki.Node {
			t.Errorf("%s: %v, %v", row.name, id, err)
		}
		before = string(certificate)
	}
	if err := equip(authority, path, "king", []string{"king.example.org"}, now.Add(300*day)); err == nil {
		t.Error("a king has a certificate")
	}
	if after, err := os.ReadFile(path + ".crt"); string(after) != before {
		t.Errorf("the certificate is gone for one that could not be issued: %v", err)
	}
}

// TestAnAuthorityThatIsHalfThereIsNamed: init was interrupted, or somebody lost a file.
func TestAnAuthorityThatIsHalfThereIsNamed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := makeAuthority(dir, "store"); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, "ca.crt")); err != nil {
		t.Fatal(err)
	}
	_, err := readAuthority(dir)
	if hinted, ok := errors.AsType[*hintedError](err); !ok || !strings.Contains(hinted.hint, "ca.key exists, but the certificate is missing") {
		t.Errorf("%v: %+v", err, hinted)
	}
}
