package server

import (
	"bytes"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/iam"
)

// TestDirectoriesFollowTheirFiles changes the files of settings under a running node.
func TestDirectoriesFollowTheirFiles(t *testing.T) {
	const physics, chemistry = "111111111111", "222222222222"
	dir, at := t.TempDir(), time.Now()
	path := func(name string) string { return filepath.Join(dir, name) }
	write := func(name, text string) {
		at = at.Add(time.Second)
		if err := os.WriteFile(path(name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path(name), at, at); err != nil {
			t.Fatal(err)
		}
	}
	silent, err := net.Listen("tcp", "127.0.0.1:0") // a node that reads settings asks the directory about the DNs
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	go func() {
		for {
			conn, err := silent.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	settings := func(password string) string {
		return "ldap:\n  url: ldap://" + silent.Addr().String() + "\n  lookup_dn: cn=lookup\n  user_base: ou=people\n  lookup_password_file: " +
			path(password) + "\n  policies: " + path("policies.json")
	}

	write("password", "secret")
	write("policies.json", `{"cn=staff": ["readonly"]}`)
	write(physics+".yaml", settings("password"))
	var log bytes.Buffer
	d, err := newDirectories(config.LDAP{Accounts: dir}, slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelError})))
	if err != nil {
		t.Fatal(err)
	}
	var rejected error
	d.report = func(err error) { rejected = err }
	want := func(policy string, accounts ...iam.AccountID) {
		t.Helper()
		d.looked = time.Time{}
		now := d.get()
		if has := slices.Sorted(maps.Keys(now)); !slices.Equal(has, accounts) {
			t.Fatalf("directories of %v, want %v; log: %s", has, accounts, &log)
		}
		if mapped := now[physics].Mapping()["cn=staff"]; !slices.Equal(mapped, []string{policy}) {
			t.Errorf("cn=staff has %v, want %s", mapped, policy)
		}
	}
	want("readonly", physics)
	write("policies.json", `{"cn=staff": ["auditor"]}`)
	want("auditor", physics)
	write("policies.json", `{"cn=staff": ["readonly"]}`)
	d.looked = time.Now().Add(time.Hour)
	if !slices.Equal(d.get()[physics].Mapping()["cn=staff"], []string{"auditor"}) {
		t.Error("the files are looked at again at once")
	}

	// The files of one account do not hold up another, and the log says once what is wrong.
	write(chemistry+".yaml", settings("later"))
	write("policies.json", `{"cn=staff": ["readwrite"]}`)
	want("readwrite", physics)
	want("readwrite", physics)
	if text := log.String(); strings.Count(text, "keeping the previous") != 1 || !strings.Contains(text, path("later")) {
		t.Errorf("log: %s", text)
	}
	if rejected == nil {
		t.Error("the invalid files are not reported")
	}
	write("later", "secret")
	want("readwrite", physics, chemistry)
	if rejected != nil {
		t.Errorf("the corrected files are reported: %v", rejected)
	}
	write(chemistry+".yaml", "ldap: [")
	write("policies.json", `{"cn=staff": ["auditor"]}`)
	want("auditor", physics, chemistry)
	write("policies.json", `{"cn=staff": [`)
	want("auditor", physics, chemistry)
	write("policies.json", `{"cn=staff": ["readwrite"]}`)

	if err := os.Remove(path(chemistry + ".yaml")); err != nil {
		t.Fatal(err)
	}
	want("readwrite", physics)
}
