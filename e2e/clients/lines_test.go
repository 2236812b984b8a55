package clients_test

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/clients"
)

// startDevGateway starts Doorward in dev mode in front of an S3 server.
func startDevGateway(t *testing.T) (site clients.Site, root clients.Credential) {
	t.Helper()
	key := clients.Credential{AccessKey: "backend", Secret: rand.Text()}
	dir := t.TempDir()
	keyFile := filepath.Join(dir, "backend.key")
	if err := os.WriteFile(keyFile, []byte(key.AccessKey+":"+key.Secret+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	told := process.StartDevFor(t, inside.Doorward, dir, "--backend", startVersitygw(t, key), "--backend-key-file", keyFile, "--gateway", freeAddress(t))
	site = clients.Site{S3: told.Gateway, IAM: told.Endpoint, Dir: dir, Doorward: inside.Doorward}
	return site, clients.Credential{AccessKey: told.AccessKeyID, Secret: told.SecretAccessKey}
}

// devGateway is a Doorward in dev mode before an S3 server, with a bucket photos and a user bob who may
// use it.
func devGateway(t *testing.T) (site clients.Site, bob clients.Credential) {
	t.Helper()
	site, root := startDevGateway(t)
	must(t, clients.MakeBucket(t.Context(), site, root, "photos"))
	bob = clients.Credential{AccessKey: "bob", Secret: "Correct-Horse-7"}
	secret := filepath.Join(site.Dir, "bob.secret")
	if err := os.WriteFile(secret, []byte(bob.Secret), 0o600); err != nil {
		t.Fatal(err)
	}
	must(t, clients.Doorward(t.Context(), site, root, "user", "create", "bob", "--secret-key-file", secret))
	must(t, clients.Doorward(t.Context(), site, root, "user", "grant", "bob", "--bucket", "photos", "--access", "read,write,delete"))
	return site, bob
}

// TestTheLinesOfANewKeyWorkAsTheyStand in each program that they are for, one after the other in one folder.
func TestTheLinesOfANewKeyWorkAsTheyStand(t *testing.T) {
	requireAll(t)
	site, bob := devGateway(t)
	linesFor := func(folder ...string) map[string]string {
		made := clients.Doorward(t.Context(), site, bob, append([]string{"service-account", "create", "--bucket", "photos", "--access", "read,write,delete", "--expires", "90d"}, folder...)...)
		must(t, made)
		lines := map[string]string{}
		for _, part := range strings.Split(made.Output, "\n\n# ")[1:] {
			name, text, _ := strings.Cut(part, "\n")
			lines[name] = strings.TrimSpace(text) + "\n"
		}
		return lines
	}
	lines := linesFor("--prefix", "2026/")

	for line := range strings.Lines(lines[".env"]) { // as an AWS SDK reads it
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		t.Setenv(name, value)
	}
	settings, err := config.LoadDefaultConfig(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	sdk := s3.NewFromConfig(settings, func(o *s3.Options) { o.UsePathStyle = true })
	if _, err := sdk.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String("photos"), Key: aws.String("2026/cat.txt"), Body: strings.NewReader("a cat")}); err != nil {
		t.Errorf(".env: %v\n%s", err, lines[".env"])
	}

	home := t.TempDir()
	settingsOf := filepath.Join(home, ".config", "rclone")
	if err := os.MkdirAll(settingsOf, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(settingsOf, "rclone.conf"), []byte(lines["rclone.conf"]), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(home, "aws.config"), []byte(lines["~/.aws/config"]), 0o600); err != nil {
		t.Fatal(err)
	}
	_, rclone, _ := strings.Cut(lines["rclone.conf"], "\n# ")
	const readPresigned = `import urllib.request
print(urllib.request.urlopen(s3.generate_presigned_url("get_object", {"Bucket": "photos", "Key": "2026/cat.txt"})).read())
EOF
`
	for _, row := range []struct{ name, script, want string }{
		{"aws", lines["aws"], "cat.txt"},
		{"~/.aws/config", "AWS_CONFIG_FILE=aws.config aws --endpoint-url " + site.S3 + " s3 ls", "photos"}, // before 2.13, aws ignores endpoint_url
		{"rclone.conf", rclone, "5 cat.txt"},
		{"restic", linesFor()["restic"] + "restic backup .config && restic snapshots", "1 snapshots"},
		{"boto3", "/usr/bin/python3 - <<'EOF'\n" + lines["boto3"] + "print(s3.get_object(Bucket='photos', Key='2026/cat.txt')['Body'].read())\nEOF\n", "a cat"},
		{"a URL of boto3", "/usr/bin/python3 - <<'EOF'\n" + lines["boto3"] + readPresigned, "a cat"},
		{"a URL of the profile", "AWS_CONFIG_FILE=aws.config /usr/bin/python3 - <<'EOF'\nimport boto3\ns3 = boto3.client('s3', endpoint_url='" + site.S3 + "')\n" + readPresigned, "a cat"},
	} {
		shell := exec.CommandContext(t.Context(), "/bin/sh", "-e", "-c", row.script)
		shell.Dir, shell.Env = home, []string{"PATH=/usr/bin:/bin", "HOME=" + home, "RESTIC_PASSWORD=journey"}
		if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), row.want) {
			t.Errorf("%s: %v: %s\n%s", row.name, err, out, row.script)
		}
	}
}
