package client

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTheCopyOfAProfileHasItsSettingsAndNoCredentials(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"AWS_SHARED_CREDENTIALS_FILE": "[lab]\naws_access_key_id = x\naws_secret_access_key = x\naws_session_token = x\nregion = first\n",
		"AWS_CONFIG_FILE": `[DEFAULT]
AWS_Security_Token = x
max_attempts = 9
[default]
s3 =
  signature_version = s3
[profile lab]
region = second
credential_process = x
credential_source = x
role_arn = x
source_profile = x
web_identity_token_file = x
sso_session = x
sso_role_name = x
login_session = x
services = site
s3 =
  addressing_style = path
s3-other = 1
[services site]
sts =
  endpoint_url = http://127.0.0.1:1
`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	getenv := func(name string) string {
		if name == "AWS_PROFILE" || name == "AWS_DEFAULT_PROFILE" {
			return ""
		}
		return filepath.Join(dir, name)
	}
	for profile, want := range map[string]string{
		"lab": "[default]\nmax_attempts = 9\nregion = first\ns3 =\n  addressing_style = path\n  signature_version = s3v4\ns3-other = 1\nservices = site\n" +
			"[services site]\nsts =\n  endpoint_url = http://127.0.0.1:1\n",
		"":        "[default]\nmax_attempts = 9\ns3 =\n  signature_version = s3\n",
		"missing": "[default]\ns3 =\n  signature_version = s3v4\n",
	} {
		if got, err := CopyProfileSettings(getenv, profile); err != nil || got != want {
			t.Errorf("profile %q: %v\n%s\nwant\n%s", profile, err, got, want)
		}
	}
}
