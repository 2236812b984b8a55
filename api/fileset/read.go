package fileset

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/tailscale/hujson"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile"
)

// maxFile bounds one file, in bytes.
const maxFile = 64 << 20

// maxValues bounds the values of one file. A parser needs up to a kilobyte for each, and a set of the largest size has fewer.
const maxValues = 1_200_000

// checkValues rejects a text with too many values, by the separators that can begin one.
func checkValues(text []byte, separators ...string) error {
	count := 0
	for _, separator := range separators {
		count += bytes.Count(text, []byte(separator))
	}
	if count > maxValues {
		return errors.New("it has more than a million values: split it into several files")
	}
	return nil
}

// Read returns the identities of a file, or of every .yaml, .yml and .json file below a
// directory; - is standard input. Files and directories whose names begin with a point are passed over.
// Secrets, which the files only name, are fetched from files and variables elsewhere. Warn is told what may not be meant.
func Read(path string, getenv func(string) string, warn func(string)) (portable.Document, error) {
	return ReadFor(nil, path, getenv, warn)
}

// ReadFor is [Read] for the account that the set is applied in. In a file whose source is the export of another account, the id of
// that account is replaced: its roles would otherwise still trust that account. The account is requested only if a file has such a
// source.
func ReadFor(account func() (iam.AccountID, error), path string, getenv func(string) string, warn func(string)) (portable.Document, error) {
	s := &set{account: account, getenv: getenv, warn: warn, from: map[string]string{}}
	s.all.Format = portable.Format
	names, err := files(path)
	if err != nil {
		return s.all, err
	}
	for _, name := range names {
		parts, err := readFile(name)
		for _, part := range parts {
			err = errors.Join(err, s.move(name, &part), s.add(name, part))
		}
		if err != nil {
			return s.all, fmt.Errorf("%s: %w", name, err)
		}
	}
	for _, name := range passedOver(path) {
		warn(name + " is not read, because its name ends in .txt: remove that extension, or move the file elsewhere.")
	}
	if s.all.Len() == 0 {
		return s.all, fmt.Errorf("%s: no identities found", path)
	}
	return s.all, nil
}

// files returns the names of the files of a set, sorted.
func files(path string) (names []string, err error) {
	if path == "-" {
		return []string{path}, nil
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, err
	}
	// A link to a directory is no directory for WalkDir, unless it ends in a slash.
	err = filepath.WalkDir(path+string(filepath.Separator), func(name string, entry fs.DirEntry, err error) error {
		hidden := strings.HasPrefix(entry.Name(), ".") && filepath.Clean(name) != filepath.Clean(path)
		switch {
		case err != nil:
			return err
		case hidden && entry.IsDir():
			return fs.SkipDir
		case !hidden && !entry.IsDir() && inSet(name):
			names = append(names, name)
		}
		return nil
	})
	return names, err
}

// inSet reports whether a file of a directory has identities, by its name.
func inSet(name string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name)))
}

// passedOver returns the files of a directory that [Read] does not read, and whose names say that they were meant:
// some editors add .txt to a name, and do not show it.
func passedOver(path string) (names []string) {
	_ = filepath.WalkDir(path+string(filepath.Separator), func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.EqualFold(filepath.Ext(name), ".txt") && inSet(name[:len(name)-len(".txt")]) {
			names = append(names, name)
		}
		return nil // Read has the error
	})
	return names
}

func readFile(name string) (parts []portable.Document, err error) {
	f := os.Stdin
	if name != "-" {
		if f, err = os.Open(name); err != nil {
			return nil, errors.Unwrap(err) // which names the file once more
		}
		defer f.Close()
	}
	text, err := textfile.ReadFrom(f, maxFile)
	if err != nil {
		return nil, err
	}
	if strings.EqualFold(filepath.Ext(name), ".json") {
		parts, err = readJSON(text)
	} else {
		parts, err = readYAML(text)
	}
	for _, d := range parts {
		if d.Format != "" && d.Format != portable.Format {
			err = errors.Join(err, fmt.Errorf("the format is %q; only %q is supported", d.Format, portable.Format))
		}
	}
	return parts, err
}

// readJSON reads JSON with comments and with commas after the last item.
func readJSON(text []byte) ([]portable.Document, error) {
	if err := textfile.CheckDepth(text); err != nil {
		return nil, err
	}
	if err := checkValues(text, ",", "[", "{"); err != nil {
		return nil, err
	}
	if standard, err := hujson.Standardize(slices.Clone(text)); err == nil {
		text = standard // of the same length
	}
	d, err := decode(text, func(offset int) textfile.Position { return textfile.PositionOf(text, offset) })
	if err != nil {
		return nil, err
	}
	return []portable.Document{d}, nil
}

// decode reads one document. A policy as AWS's documentation and tools write it lacks a name.
func decode(text []byte, at func(offset int) textfile.Position) (d portable.Document, err error) {
	var bare struct{ Statement json.RawMessage }
	if textfile.JSON(text, &bare) == nil && bare.Statement != nil {
		return d, errors.New("it is a policy document without a name: write policies: [{name: NAME, document: …}], with the policy as the value of document")
	}
	var f document
	if err := textfile.StrictJSON(text, &f, at); err != nil {
		return d, err
	}
	return f.expandGrants()
}

func readYAML(text []byte) (parts []portable.Document, err error) {
	if err := textfile.Valid(text); err != nil {
		return nil, err
	}
	if err := checkValues(text, ",", "[", "{", "\n", "- ", "? "); err != nil {
		return nil, err
	}
	documents, err := translate(text)
	for _, t := range documents {
		d, err := decode(t.json, t.position)
		if err != nil {
			return nil, err
		}
		parts = append(parts, d)
	}
	return parts, err
}

// set is what the files together say.
type set struct {
	all     portable.Document
	account func() (iam.AccountID, error) // nil: no account id is replaced
	getenv  func(string) string
	warn    func(string)
	from    map[string]string // file of an identity, by kind and name
}

// move replaces the id of the account that exported a file by that of the set's account.
func (s *set) move(file string, d *portable.Document) error {
	_, from, isExport := d.ExportedFrom()
	if !isExport || s.account == nil {
		return nil
	}
	if from = cmp.Or(from, iam.FirstAccount); !from.Valid() {
		return fmt.Errorf("the source %q does not end in an account ID: correct or remove it", d.Source)
	}
	to, err := s.account()
	if err == nil && len(d.Move(from, to)) > 0 {
		s.warn(fmt.Sprintf("%s: ARNs of account %s are applied as ARNs of %s. Remove the file's source to keep them.", file, from, to))
	}
	return err
}

func (s *set) add(file string, d portable.Document) error {
	var err error
	once := func(kind, name string) {
		key := kind + " " + iam.Fold(name)
		switch other, twice := s.from[key]; {
		case name == "":
			err = errors.Join(err, fmt.Errorf("a %s has no name", kind))
		case twice:
			err = errors.Join(err, fmt.Errorf("%s %s is also defined in %s", kind, name, other))
		}
		s.from[key] = file
	}
	for _, p := range d.Policies {
		once("policy", p.Name)
	}
	for _, g := range d.Groups {
		once("group", g.Name)
	}
	for _, r := range d.Roles {
		once("role", r.Name)
	}
	for i := range d.Users {
		u := &d.Users[i]
		once("user", u.Name)
		err = errors.Join(err, s.secret("user "+u.Name, &u.Secret))
		for k := range u.Keys {
			err = errors.Join(err, s.secret("access key "+u.Keys[k].ID, &u.Keys[k].Secret))
		}
	}
	for i := range d.ServiceAccounts {
		a := &d.ServiceAccounts[i]
		once("service account", a.ID)
		err = errors.Join(err, s.secret("service account "+a.ID, &a.Secret))
	}
	s.all.Policies, s.all.Groups = append(s.all.Policies, d.Policies...), append(s.all.Groups, d.Groups...)
	s.all.Roles, s.all.Users = append(s.all.Roles, d.Roles...), append(s.all.Users, d.Users...)
	s.all.ServiceAccounts = append(s.all.ServiceAccounts, d.ServiceAccounts...)
	return err
}

// maxSecret bounds the file of a secret, in bytes.
const maxSecret = 4096

// secret puts a secret in the place of what names it: env:NAME or file:PATH.
func (s *set) secret(of string, value *string) error {
	if *value == "" {
		return nil
	}
	if name, ok := strings.CutPrefix(*value, "env:"); ok {
		if *value = s.getenv(name); *value == "" {
			return fmt.Errorf("the secret of %s: the variable %s is not set", of, name)
		}
		if !utf8.ValidString(*value) {
			return fmt.Errorf("the secret of %s: the variable %s is not valid UTF-8", of, name)
		}
		s.look(of, *value)
		return nil
	}
	name, ok := strings.CutPrefix(*value, "file:")
	if !ok {
		return fmt.Errorf("the secret of %s is in plain text in the file: choose another secret, and write env:NAME or file:PATH", of)
	}
	text, err := textfile.Read(name, maxSecret)
	if err != nil {
		return fmt.Errorf("the secret of %s: %w", of, err)
	}
	if *value, err = textfile.Secret(text); err != nil {
		return fmt.Errorf("the secret of %s: %s: %w", of, name, err)
	}
	s.look(of, *value)
	return nil
}

// look warns of quotation marks around a secret. `docker run --env-file` and jq leave them there; a secret may have them, too.
func (s *set) look(of, secret string) {
	if textfile.Quoted(secret) {
		s.warn("The secret of " + of + " is enclosed in quotation marks, which count as part of the secret: remove them if a program added them.")
	}
}
