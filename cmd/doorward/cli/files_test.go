package cli

import (
	"os"
	"path/filepath"
	"testing"

	"filippo.io/age"

	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

// TestFilesInEveryFormAreRead, beside those of secrets and policies.
func TestFilesInEveryFormAreRead(t *testing.T) {
	t.Parallel()
	identity, err := age.GenerateHybridIdentity()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		name, text string
		read       func(file string) (string, error)
		want       string
	}{
		{"an export of another store", "{\"format\": \"doorward/1\", \"users\": [{\"name\": \"ann\",\n \"tags\": [{\"key\": \"office\", \"value\": \"Köln\"}]}]}\n", func(file string) (string, error) {
			content, err := os.ReadFile(file)
			if err != nil {
				return "", err
			}
			got, err := readOwn(t.Context(), nil, content, importFlags{})
			if err != nil {
				return "", err
			}
			return got.Document.Users[0].Tags[0].Value, nil
		}, "Köln"},
		{"an access key", "{\"access_key_id\": \"AKIA1\",\n \"secret_access_key\": \"pässwörd\"}\n", func(file string) (string, error) {
			key, _, err := readKeyFile(file)
			return key.SecretAccessKey, err
		}, "pässwörd"},
		{"an identity of age", "# Köln\n" + identity.String() + "\n", func(file string) (string, error) {
			got, err := (&backupKeys{identity: file}).identities()
			if err != nil {
				return "", err
			}
			return got[0].(*age.HybridIdentity).String(), nil
		}, identity.String()},
		{"the contexts", "{\"contexts\": {\"lab\": {\n \"endpoint\": \"http://köln:8470\"}}}\n", func(file string) (string, error) {
			dir := filepath.Dir(file)
			if err := os.Mkdir(filepath.Join(dir, "doorward"), 0o700); err != nil {
				return "", err
			}
			if err := os.Rename(file, filepath.Join(dir, "doorward", "contexts.json")); err != nil {
				return "", err
			}
			a := &app{Process: Process{Getenv: func(string) string { return dir }}}
			saved, err := a.readContexts()
			return saved.Contexts["lab"].Endpoint, err
		}, "http://köln:8470"},
	} {
		t.Run(row.name, func(t *testing.T) {
			textfiletest.Each(t, row.text, func(t *testing.T, file string) {
				if got, err := row.read(file); got != row.want || err != nil {
					t.Errorf("%q, %v; want %q", got, err, row.want)
				}
			})
		})
	}
}
