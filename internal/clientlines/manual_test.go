package clientlines

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	codeBlock = regexp.MustCompile("(?sm)^```\\w*\n(.*?)\n```$")
	// configures matches a setting that only the configuration of a client in the table has.
	configures = regexp.MustCompile(`(?m)^(aws_secret_access_key =|secret_access_key =|export RESTIC_REPOSITORY=|AWS_ENDPOINT_URL_S3=)`)
)

// The manual has no client configuration of its own: every such block is what the CLI and the console print.
func TestTheManualPrintsTheSameConfiguration(t *testing.T) {
	var printed []string
	for _, v := range []Values{{ID: "alice", Path: "photos"}, {ID: "restic", Path: "restic"}, {ID: "rclone", Path: "files"}} {
		v.Secret, v.Endpoint = "SECRET", "https://s3.example.org"
		for _, p := range Fill(v) {
			printed = append(printed, p.Text)
		}
	}
	guides, _ := filepath.Glob("../../docs/*.md")
	reference, _ := filepath.Glob("../../docs/*/*.md")
	found := 0
	for _, page := range slices.Concat(guides, reference, []string{"../../README.md", "../../CHANGELOG.md"}) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, block := range codeBlock.FindAllStringSubmatch(string(text), -1) {
			if !configures.MatchString(block[1]) {
				continue
			}
			found++
			if !slices.Contains(printed, block[1]) {
				t.Errorf("%s has\n%s\n\nwant one of\n%s", page, block[1], strings.Join(printed, "\n\n"))
			}
		}
	}
	if found < 3 {
		t.Errorf("the manual has %d blocks of client configuration, want at least 3", found)
	}
}

func TestConfigurationsOverrideTheDefaultsThatFail(t *testing.T) {
	texts := map[string]string{}
	for _, p := range Fill(Values{}) {
		texts[p.Name] = p.Text
	}
	for name, setting := range map[string]string{
		"boto3":         `signature_version="s3v4"`,
		"~/.aws/config": "\ns3 =\n  signature_version = s3v4",
		"rclone.conf":   "\nlist_version = 2\n",
		"JavaScript":    "forcePathStyle: true",
	} {
		if !strings.Contains(texts[name], setting) {
			t.Errorf("the configuration %s lacks %q", name, setting)
		}
	}
}

func TestEachConfigurationNamesAPrivateAuthority(t *testing.T) {
	want := map[string]string{
		".env":          "\nAWS_CA_BUNDLE=/my ca.crt\nSSL_CERT_FILE=/my ca.crt",
		"aws":           "\nexport AWS_CA_BUNDLE='/my ca.crt'\n",
		"~/.aws/config": "\nca_bundle = /my ca.crt\n",
		"rclone.conf":   "RCLONE_CA_CERT='/my ca.crt'\n",
		"restic":        "RESTIC_CACERT='/my ca.crt'",
		"boto3":         `verify="/my ca.crt",`,
		"JavaScript":    "NODE_EXTRA_CA_CERTS='/my ca.crt'",
	}
	for _, p := range Fill(Values{Path: "photos", CABundle: "/my ca.crt"}) {
		if want[p.Name] == "" || !strings.Contains(p.Text, want[p.Name]) {
			t.Errorf("%s lacks %q:\n%s", p.Name, want[p.Name], p.Text)
		}
	}
	for _, p := range Fill(Values{Path: "photos"}) {
		if regexp.MustCompile(`(?i)cert|ca_bundle|verify`).MatchString(p.Text) {
			t.Errorf("%s names an authority although there is none:\n%s", p.Name, p.Text)
		}
	}
}
