package config

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func loadStandalone(environ ...string) (*Standalone, error) {
	all := map[string]string{"DOORWARD_ADMIN_SECRET": "hidden-secret"}
	for _, v := range environ {
		name, value, _ := strings.Cut(v, "=")
		all[name] = value
	}
	return LoadStandalone(func(name string) string { return all[name] }, environ)
}

func TestABadVariableOfStandaloneIsNamedWithoutTheSecret(t *testing.T) {
	for _, v := range []string{
		"ADMIN_SECRET=", "ADMIN_SECRET=hidden", `ADMIN_SECRET="hidden-secret"`, "ADMIN_SECRET=hidden-secret\r", "ADMIN_SECRET_FILE=both",
		"ADMIN_USER=ab", "ADMIN_USER=a/b/c", "BUCKETS=app:public", "BUCKETS=App", "BUCKETS=../node", "BUCKET=app", "ADMIN_NAME=alice",
		"S3_URL=localhost:9000", "S3_URL=http://a:hidden@localhost", "CONSOLE_URL=http://localhost/ui", "TRUSTED_PROXIES=nginx",
		"TLS_CERTIFICATE=tls.crt", "DATA=/elsewhere",
	} {
		name, _, _ := strings.Cut(prefix+v, "=")
		_, err := loadStandalone(prefix + v)
		if err == nil || !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%q: %v", v, err)
		}
	}
}

func TestStandaloneReadsEveryListOfBuckets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := rapid.SliceOf(rapid.StringMatching(`[a-z0-9]{3,63}`)).Draw(t, "names")
		separator := rapid.SampledFrom([]string{",", ", ", " "}).Draw(t, "separator")
		s, err := loadStandalone("DOORWARD_BUCKETS=" + strings.Join(names, separator))
		if err != nil || !slices.Equal(s.Buckets, names) {
			t.Fatalf("%v, %v", s, err)
		}
	})
}

func FuzzStandalone(f *testing.F) {
	f.Add("app, logs", "https://iam.example.org/console/")
	f.Fuzz(func(t *testing.T, buckets, url string) {
		s, err := loadStandalone("DOORWARD_BUCKETS="+buckets, "DOORWARD_CONSOLE_URL="+url)
		if err != nil {
			return
		}
		for _, name := range s.Buckets {
			if filepath.Dir(filepath.Join("s3", name)) != "s3" {
				t.Errorf("the bucket %q is a path", name)
			}
		}
		if url != "" && s.Console.Host == "" {
			t.Errorf("%q has no host", url)
		}
	})
}
