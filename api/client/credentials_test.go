package client

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

const credentialsText = `# ours
[default]
aws_access_key_id = DEFAULTKEY
aws_secret_access_key = default=secret

[ work ]
AWS_ACCESS_KEY_ID=WORKKEY
aws_secret_access_key=work-secret
aws_session_token = work-token
; a profile without keys
[empty]
region = eu-west-1
`

const configText = `[default]
region = us-east-1
[profile tools]
s3 =
  aws_access_key_id = NESTED
aws_access_key_id = TOOLSKEY
aws_secret_access_key = tools-secret
[tools]
aws_access_key_id = NOTAPROFILE
`

func TestLookup(t *testing.T) {
	home := t.TempDir()
	for name, text := range map[string]string{"credentials": credentialsText, "config": configText} {
		if err := os.MkdirAll(filepath.Join(home, ".aws"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(home, ".aws", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	inEnvironment := map[string]string{"AWS_ACCESS_KEY_ID": "ENVKEY", "AWS_SECRET_ACCESS_KEY": "env-secret"}
	for _, row := range []struct {
		name    string
		env     map[string]string
		profile string
		want    Credentials // Source apart
		none    bool
	}{
		{name: "the environment comes before the default profile", env: inEnvironment, want: Credentials{AccessKeyID: "ENVKEY", SecretAccessKey: "env-secret"}},
		{name: "a named profile comes before the environment", env: inEnvironment, profile: "work",
			want: Credentials{AccessKeyID: "WORKKEY", SecretAccessKey: "work-secret", SessionToken: "work-token"}},
		{name: "the default profile is the last resort", want: Credentials{AccessKeyID: "DEFAULTKEY", SecretAccessKey: "default=secret"}},
		{name: "AWS_PROFILE names the profile", env: map[string]string{"AWS_PROFILE": "work"},
			want: Credentials{AccessKeyID: "WORKKEY", SecretAccessKey: "work-secret", SessionToken: "work-token"}},
		{name: "profiles of the config file are headed so, and nested values are none", profile: "tools",
			want: Credentials{AccessKeyID: "TOOLSKEY", SecretAccessKey: "tools-secret"}},
		{name: "a profile without keys is none", profile: "empty", none: true},
		{name: "a profile that is not there is none", profile: "nobody", none: true},
		{name: "half a key pair is none", env: map[string]string{"AWS_ACCESS_KEY_ID": "ENVKEY"}, none: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			got, err := Lookup(func(name string) string {
				if name == "HOME" {
					return home
				}
				return row.env[name]
			}, row.profile)
			if errors.Is(err, ErrNoCredentials) != row.none {
				t.Fatalf("error %v, want none found: %v", err, row.none)
			}
			got.Source, got.File = "", ""
			if got != row.want {
				t.Errorf("got key %s, want %s", got.AccessKeyID, row.want.AccessKeyID)
			}
		})
	}
}

// TestSectionsAreReadAsTheAWSCommandLineDoes has what `aws configure` writes, and what people write by hand.
func TestSectionsAreReadAsTheAWSCommandLineDoes(t *testing.T) {
	for text, want := range map[string]map[string]bool{ // by the section that is looked for, whether it is this one
		"[profile 'my team']":   {"profile my team": true, "profile my": false, "my team": false, "default": false},
		`[profile "my team"]`:   {"profile my team": true},
		`[profile my\ team]`:    {"profile my team": true},
		"[profile my team]":     {"profile my team": true},
		"[my team]":             {"my team": true, "profile my team": false},
		"[profile default]":     {"profile default": true, "default": false, "profile other": false},
		"[default]":             {"profile default": true, "default": true, "profile other": false},
		"[profile 'it''s']":     {"profile its": true},
		`[profile "it's"]`:      {"profile it's": true},
		"[profile ' two']":      {"profile  two": true, "profile two": false},
		"[services 'doorward']": {"profile doorward": false},
	} {
		for name, same := range want {
			got, err := readSection(strings.NewReader(text+"\n  region: eu-1\n  endpoint_url = http://a:1/?b=c\n"), name)
			if err != nil || (got["region"] == "eu-1" && got["endpoint_url"] == "http://a:1/?b=c") != same {
				t.Errorf("%s taken for [%s]: %v, %v; want %v", text, name, got, err, same)
			}
		}
	}
}

func FuzzReadSection(f *testing.F) {
	f.Add(credentialsText, "work")
	f.Add(configText, "profile tools")
	f.Add("[a]\n=b\n[a", "a")
	f.Fuzz(func(t *testing.T, text, name string) {
		values, err := readSection(strings.NewReader(text), name)
		if err != nil {
			return
		}
		for key, value := range values {
			if key != strings.ToLower(strings.TrimSpace(key)) || value != strings.TrimSpace(value) || strings.ContainsRune(value, '\n') {
				t.Errorf("read %q = %q from %q", key, value, text)
			}
		}
	})
}

func TestACredentialsFileInEveryFormIsRead(t *testing.T) {
	textfiletest.Each(t, credentialsText+"# müller\n", func(t *testing.T, file string) {
		got, err := readFileSection(file, "work")
		if err != nil || got.values["aws_access_key_id"] != "WORKKEY" || got.values["aws_secret_access_key"] != "work-secret" {
			t.Errorf("%v, %v", got, err)
		}
	})
}

// TestAnIndentedProfileIsRead as the AWS command line reads it: a key belongs to another only below one without a value.
func TestAnIndentedProfileIsRead(t *testing.T) {
	text := "[reports]\n  aws_access_key_id = KEY\n  aws_secret_access_key = secret\n  s3 =\n    max_queue_size = 7\n  region = eu-1\n[next]\n  region = eu-2\n"
	got, err := readSection(strings.NewReader(text), "reports")
	want := map[string]string{"aws_access_key_id": "KEY", "aws_secret_access_key": "secret", "s3": "", "s3.max_queue_size": "7", "region": "eu-1"}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestQuotationMarksAreNoPartOfAKey(t *testing.T) {
	file := filepath.Join(t.TempDir(), "credentials")
	if err := os.WriteFile(file, []byte("[default]\naws_access_key_id = \"KEY\"\naws_secret_access_key = secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, env := range map[string]map[string]string{
		"a file":      {"AWS_SHARED_CREDENTIALS_FILE": file},
		"environment": {"AWS_ACCESS_KEY_ID": "'KEY'", "AWS_SECRET_ACCESS_KEY": "'secret'"},
	} {
		_, err := Lookup(func(name string) string { return env[name] }, "")
		if err == nil || !strings.Contains(err.Error(), "is enclosed in quotation marks") || strings.Contains(err.Error(), "secret'") {
			t.Errorf("%s: %v", name, err)
		}
	}
	env := map[string]string{"AWS_ACCESS_KEY_ID": "ann", "AWS_SECRET_ACCESS_KEY": `"secret"`}
	if got, err := Lookup(func(name string) string { return env[name] }, ""); err != nil || got.SecretAccessKey != `"secret"` {
		t.Errorf("a secret that has them: %v", err)
	}
}
