package fileset

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/doorward/doorward/api/portable"
)

// Write makes a directory with a file for each identity, in a folder for its kind. Access
// keys are left out: they have no secrets here, and their users change them. If the document's source names
// an account, the files that contain its id keep the source: see [ReadFor].
func Write(dir string, d portable.Document) error {
	if left, err := os.ReadDir(dir); len(left) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(fmt.Errorf("%s is not a new or empty directory", dir), err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil { // a store without identities has a directory too
		return err
	}
	write := func(kind, name string, one portable.Document) error {
		one.Format = d.Format
		text, err := one.FileWithGrants()
		if _, account, _ := d.ExportedFrom(); account.Valid() && bytes.Contains(text, []byte(account)) {
			one.Source = d.Source
			text, err = one.FileWithGrants()
		}
		if err != nil {
			return err
		}
		if text, err = print(text); err != nil {
			return fmt.Errorf("%s %s: %w", kind, name, err)
		}
		if err := os.MkdirAll(filepath.Join(dir, kind), 0o755); err != nil {
			return err
		}
		// The line between two documents lets the files be joined to one, for a ConfigMap.
		return os.WriteFile(filepath.Join(dir, kind, fileName(name)), append([]byte("---\n"), text...), 0o644)
	}
	var err error
	for _, p := range d.Policies {
		err = errors.Join(err, write("policies", p.Name, portable.Document{Policies: []portable.Policy{p}}))
	}
	for _, g := range d.Groups {
		err = errors.Join(err, write("groups", g.Name, portable.Document{Groups: []portable.Group{g}}))
	}
	for _, r := range d.Roles {
		err = errors.Join(err, write("roles", r.Name, portable.Document{Roles: []portable.Role{r}}))
	}
	for _, u := range d.Users {
		u.Keys = nil
		err = errors.Join(err, write("users", u.Name, portable.Document{Users: []portable.User{u}}))
	}
	return err
}

// fileName returns the name of an identity's file. [Read] passes over names that begin
// with a point; no name of an identity has a percent sign.
func fileName(name string) string {
	if rest, hidden := strings.CutPrefix(name, "."); hidden {
		name = "%2E" + rest
	}
	return name + ".yaml"
}
