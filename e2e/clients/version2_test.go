package clients_test

import (
	_ "embed"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/e2e/plain"
)

//go:embed version2.py
var version2 string

// TestSignatureV2ErrorNamesSetting: the answer names the setting, docs/troubleshooting.md has
// it as it is typed here, and with it the client works.
func TestSignatureV2ErrorNamesSetting(t *testing.T) {
	for _, program := range []string{"/usr/bin/python3", "/usr/bin/aws", "/usr/bin/curl", "/usr/bin/s3cmd"} {
		require(t, program)
	}
	page, err := os.ReadFile("../../docs/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, setting := range []string{`Config(signature_version="s3v4")`, "aws configure set default.s3.signature_version s3v4", "signature_v2 = False"} {
		if !strings.Contains(string(page), "`"+setting+"`") {
			t.Errorf("docs/troubleshooting.md does not name %s", setting)
		}
	}
	server, err := plain.Trusting(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	where := inside
	where.S3, where.Dir = gated.start(t, server), t.TempDir()
	user := &trip{T: t, Site: where.Site, cred: where.root, bucket: "signed", sdk: sdkOf(where, where.root)}
	must(t, clients.MakeBucket(t.Context(), where.Site, where.root, user.bucket))
	file := user.content("k")
	user.run("/usr/bin/aws", "--endpoint-url", where.S3, "s3api", "put-object", "--bucket", user.bucket, "--key", "k", "--body", file)

	curl := func(args ...string) clients.Outcome {
		return clients.Run(t.Context(), where.Site, where.root, "/usr/bin/curl", append([]string{"--silent", "--show-error", "--fail-with-body"}, args...)...)
	}
	// boto3 gives what comes of a link and a form that it has signed.
	boto3 := func(signature string) (link, form clients.Outcome) {
		var signed struct {
			Link string
			Form struct {
				URL    string
				Fields map[string]string
			}
		}
		if err := json.Unmarshal([]byte(user.run("/usr/bin/python3", "-c", version2, where.S3, user.bucket, "k", signature)), &signed); err != nil {
			t.Fatal(err)
		}
		var fields []string
		for name, value := range signed.Form.Fields {
			fields = append(fields, "--form-string", name+"="+value)
		}
		return curl(signed.Link), curl(append(fields, "--form", "file=@"+file, signed.Form.URL)...)
	}
	check := func(what string, got clients.Outcome, works bool, setting string) {
		t.Helper()
		if got.OK != works || !works && (!strings.Contains(got.Output, "InvalidRequest") || !strings.Contains(got.Output, setting)) {
			t.Errorf("%s: works %v, want %v: %s", what, got.OK, works, got.Output)
		}
	}
	link, form := boto3("default")
	check("a link of boto3", link, false, "signature_version = s3v4")
	check("a form of boto3", form, false, "signature_version = s3v4")
	link, form = boto3("s3v4")
	check("a link of boto3 with the setting", link, true, "")
	check("a form of boto3 with the setting", form, true, "")

	s3cmd := func(args ...string) clients.Outcome {
		return clients.S3cmd(t.Context(), where.Site, where.root, args...)
	}
	check("s3cmd --signature-v2", s3cmd("--signature-v2", "ls", "s3://"+user.bucket), false, "signature_v2 = False")
	check("s3cmd", s3cmd("ls", "s3://"+user.bucket), true, "")
	check("s3cmd signurl", curl(strings.TrimSpace(s3cmd("signurl", "s3://"+user.bucket+"/k", "+60").Output)), false, "aws s3 presign")

	// AWS CLI 1 signs as boto3 does, and both read what this command sets.
	user.run("/usr/bin/aws", "configure", "set", "default.s3.signature_version", "s3v4")
	link, form = boto3("default")
	check("a link after aws configure", link, true, "")
	check("a form after aws configure", form, true, "")
}
