package client

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var workProfile = ProcessProfile{Name: "work", Program: "/bin/doorward", Arguments: "creds --login work", Endpoint: "https://s3.test"}

const workSection = "[profile work]\ncredential_process = /bin/doorward creds --login work\nregion = us-east-1\nendpoint_url = https://s3.test\ns3 =\n  signature_version = s3v4\n"

func TestAProfileIsAddedAndNothingElseChanges(t *testing.T) {
	const own = "[profile work]\ncredential_process = /bin/doorward creds --login work\n"
	for name, c := range map[string]struct{ before, after string }{
		"an empty file":                 {"", workSection},
		"a last line without a newline": {"# mine\n[default]\nregion=eu", "# mine\n[default]\nregion=eu\n\n" + workSection},
		"Windows line ends":             {"[default]\r\n", "[default]\r\n\r\n" + strings.ReplaceAll(workSection, "\n", "\r\n")},
		"similar names":                 {"[work]\n[profile work2]\n#[profile work]\n", "[work]\n[profile work2]\n#[profile work]\n\n" + workSection},
		"a program that has moved": {
			"[profile work]\n; note\ncredential_process=/old creds --login work\nregion = eu\nendpoint_url=https://s3.test\n[profile b]\nendpoint_url = b\n",
			"[profile work]\n; note\ncredential_process = /bin/doorward creds --login work\nregion = eu\nendpoint_url=https://s3.test\n[profile b]\nendpoint_url = b\n",
		},
		"a nested endpoint": {own + "s3 =\n  endpoint_url = x\n", strings.Replace(own, "cred", "endpoint_url = https://s3.test\ncred", 1) + "s3 =\n  endpoint_url = x\n"},
	} {
		if got, err := workProfile.applyTo(c.before); got != c.after || err != nil {
			t.Errorf("%s: %v\n%s", name, err, got)
		}
	}
	for _, taken := range []string{"[profile work]\nregion = eu\n", "\ufeff[profile  \"work\"] # mine\n", "[profile work]\ncredential_process = vault\n", own + own} {
		if _, err := workProfile.applyTo(taken); !errors.Is(err, ErrProfileTaken) {
			t.Errorf("%q: %v", taken, err)
		}
	}
	p := workProfile
	p.KeepEndpoint = true
	if got, _ := p.applyTo(own + "endpoint_url = edited\n"); got != own+"endpoint_url = edited\n" {
		t.Errorf("an edited endpoint was replaced:\n%s", got)
	}
	p.Endpoint += "\noutput = text"
	if _, err := p.applyTo(""); err == nil {
		t.Error("an endpoint can add lines")
	}
}

func TestSavingAProfilePreservesTheFile(t *testing.T) {
	home := t.TempDir()
	getenv := func(name string) string { return map[string]string{"HOME": home}[name] }
	target, link := filepath.Join(home, "dotfiles"), filepath.Join(home, ".aws", "config")
	if err := errors.Join(os.Mkdir(filepath.Dir(link), 0o700), os.WriteFile(target, []byte("[default]\n"), 0o440), os.Symlink(target, link)); err != nil {
		t.Fatal(err)
	}
	if err := workProfile.Save(getenv); err == nil || !strings.Contains(err.Error(), "read-only") {
		t.Errorf("a read-only file: %v", err)
	}
	if err := errors.Join(os.Chmod(target, 0o640), workProfile.Save(getenv)); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(target)
	if info, _ := os.Stat(target); string(text) != "[default]\n\n"+workSection || info.Mode().Perm() != 0o640 {
		t.Errorf("the target of the link has mode %v:\n%s", info.Mode(), text)
	}
	if err := os.WriteFile(filepath.Join(home, ".aws", "credentials"), []byte("[work]\naws_access_key_id = A\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := workProfile.Check(getenv); !errors.Is(err, ErrProfileTaken) {
		t.Errorf("a profile with an access key: %v", err)
	}
}

// checkProfileEdit checks that an edit is idempotent, and removes no line but those that it sets.
func checkProfileEdit(t *testing.T, before string) {
	after, err := workProfile.applyTo(before)
	if err != nil {
		return
	}
	if again, err := workProfile.applyTo(after); again != after || err != nil {
		t.Errorf("%q becomes %q, then %q, %v", before, after, again, err)
	}
	rest := after
	for line := range strings.Lines(before) {
		if key := strings.ToLower(line); strings.HasPrefix(key, "credential_process") || strings.HasPrefix(key, "endpoint_url") {
			continue
		}
		var found bool
		if _, rest, found = strings.Cut(rest, line); !found {
			t.Fatalf("%q loses %q: %q", before, line, after)
		}
	}
}

func TestRandomConfigFilesLoseNothing(t *testing.T) {
	parts := []string{"[profile work]", "[default]", "credential_process = x creds --login work", "endpoint_url: a", "  endpoint_url = b", "s3 =", "# c", "[", ""}
	random := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		var text strings.Builder
		for range random.IntN(8) {
			text.WriteString(parts[random.IntN(len(parts))] + []string{"\n", "\n", "\r\n", ""}[random.IntN(4)])
		}
		checkProfileEdit(t, text.String())
	}
}

func FuzzProfileEdit(f *testing.F) {
	f.Add(workSection)
	f.Add("[default]\r\ns3 =\r\n  a = b")
	f.Fuzz(checkProfileEdit)
}

func TestANewProfileHasTheRegionOfTheS3Server(t *testing.T) {
	p := workProfile
	p.Region = "eu-central-1"
	if text, err := p.applyTo(""); err != nil || text != strings.Replace(workSection, "us-east-1", p.Region, 1) {
		t.Errorf("%q, %v", text, err)
	}
	p.Region = "eu\ncredential_process = other"
	if text, err := p.applyTo(""); err == nil {
		t.Errorf("a region with a line break is written: %q", text)
	}
}
