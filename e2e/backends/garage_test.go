package backends

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

// garageSite is a gateway in front of Garage, and Garage's own administration.
type garageSite struct {
	*site
	garage *stage.Garage
}

func startGarageSite(t *testing.T, isProbed bool) garageSite {
	tier.Long(t, tier.Servers)
	t.Parallel()
	s, dir := startBasic(t, stage.BasicServers[0], isProbed)
	return garageSite{s, stage.GarageIn(program(t, ""), dir)}
}

func (s garageSite) run(t *testing.T, args ...string) string {
	out, err := s.garage.Run(t.Context(), args...)
	must(t, err)
	return out
}

func (s garageSite) createBucket(t *testing.T, name string) {
	s.run(t, "bucket", "create", name)
	s.run(t, "bucket", "allow", "--read", "--write", "--owner", name, "--key", "gateway")
}

// findOnlyBucketID returns the full ID of the only bucket.
func (s garageSite) findOnlyBucketID(t *testing.T) string {
	prefix := regexp.MustCompile(`[0-9a-f]{16}`).FindString(s.run(t, "bucket", "list"))
	return regexp.MustCompile(`[0-9a-f]{64}`).FindString(s.run(t, "bucket", "info", prefix))
}

func TestGarageReachesNoBucketByAnotherName(t *testing.T) {
	s := startGarageSite(t, false)
	s.gateway.do(t, request{method: "PUT", bucket: "payroll"})
	s.gateway.do(t, request{method: "PUT", bucket: "payroll", key: "a", body: marker})
	id := s.findOnlyBucketID(t)
	s.backend.do(t, request{method: "GET", bucket: id, key: "a"})
	s.run(t, "bucket", "alias", id, "payroll")

	if got := s.gateway.try(t, request{method: "DELETE", bucket: "payroll"}); got.element("Code") != "BucketNotEmpty" {
		t.Errorf("the deletion of a full bucket with two aliases: %d %s", got.status, got.body)
	}
	s.gateway.do(t, request{method: "PUT", bucket: "mine"})
	for _, name := range []string{id, strings.ToUpper(id), id[:16], id[:63], "PAYROLL", "payroll."} {
		for _, r := range []request{
			{method: "GET", bucket: name, key: "a"},
			{method: "HEAD", bucket: name},
			{method: "PUT", bucket: "mine", key: "copy", header: pairs("X-Amz-Copy-Source", name+"/a")},
			{method: "PUT", bucket: name, query: pairs("cors", ""), body: `<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>`},
		} {
			if got := s.gateway.try(t, r); got.status/100 != 4 {
				t.Errorf("%v: %d %s", r, got.status, got.body)
			}
		}
	}
}

func TestGarageReportsMissingRulesAsS3Does(t *testing.T) {
	s := startGarageSite(t, false)
	s.gateway.do(t, request{method: "PUT", bucket: "photos"})
	for subresource, code := range map[string]string{"cors": "NoSuchCORSConfiguration", "lifecycle": "NoSuchLifecycleConfiguration", "website": "NoSuchWebsiteConfiguration"} {
		for bucket, want := range map[string]string{"photos": code, "absent": "NoSuchBucket"} {
			if got := s.gateway.try(t, request{method: "GET", bucket: bucket, query: pairs(subresource, "")}); got.status != 404 || got.element("Code") != want {
				t.Errorf("%s?%s: %d %s, want %s", bucket, subresource, got.status, got.body, want)
			}
		}
	}
}

func TestGarageCompletesAnUploadWithTheMostParts(t *testing.T) {
	const maxParts = 10_000
	s := startGarageSite(t, true)
	s.gateway.do(t, request{method: "PUT", bucket: "large"})
	uploadWithChecksums(t, s.gateway, "large", "a", maxParts)
	if got := s.gateway.do(t, request{method: "HEAD", bucket: "large", key: "a"}); got.header.Get("Content-Length") != "50000" {
		t.Errorf("the object has the headers %v", got.header)
	}
}

// TestTheGarageGuideRuns runs every block of the guide, with other ports.
func TestTheGarageGuideRuns(t *testing.T) {
	tier.Long(t, tier.Servers)
	t.Parallel()
	stage.Require(t, "aws")
	dir := shortTempDir(t)
	garage, err := stage.StartGarage(context.Background(), program(t, ""), dir, "garage")
	must(t, err)
	t.Cleanup(func() { _ = garage.Kill() })
	s := garageSite{garage: garage}
	s.run(t, "bucket", "create", "photos")
	gateway, api := freeAddress(t), freeAddress(t)
	ports := strings.NewReplacer("http://127.0.0.1:3900", garage.URL, "127.0.0.1:8080", gateway)
	variables := []string{"HOME=" + dir, "GARAGE_CONFIG_FILE=" + garage.Config, "AWS_EC2_METADATA_DISABLED=true",
		"PATH=" + program(t, "") + ":" + filepath.Dir(garage.Program) + ":/usr/bin:/bin"}
	exports := ""
	run := func(commands string) string {
		shell := exec.CommandContext(t.Context(), "sh", "-ec", exports+ports.Replace(commands))
		shell.Dir, shell.Env, shell.Stderr = dir, variables, t.Output()
		out, err := shell.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", commands, err, out)
		}
		return string(out)
	}
	blocks := readCommands(t, "garage.md")
	if len(blocks) != 4 {
		t.Fatalf("the guide has %d blocks, and this test runs 4", len(blocks))
	}
	run(blocks[0])
	log := filepath.Join(dir, "dev.log")
	trial, err := process.Start(context.Background(), log, variables, "sh", "-c",
		"cd "+dir+" && exec "+strings.TrimSpace(ports.Replace(blocks[1]))+" --data trial --http 127.0.0.1:0 --listen "+api)
	must(t, err)
	t.Cleanup(func() { _ = trial.Stop() })
	must(t, trial.Until(t.Context(), func() error {
		text, err := os.ReadFile(log)
		if err != nil || !strings.Contains(string(text), "Ctrl-C") {
			return errors.New("the trial has not started")
		}
		exports = strings.Join(regexp.MustCompile(`(?m)^ *export .*\n`).FindAllString(string(text), -1), "")
		return nil
	}))
	run(blocks[2])
	const aws = "aws --endpoint-url http://127.0.0.1:8080 s3 "
	run("for key in photos/public/a photos/private reports/a; do echo content | " + aws + "cp - s3://$key; done")
	for path, want := range map[string]string{"public/a": "200", "private": "403", "public/../private": "404", "/private": "403"} {
		got := run("curl -so /dev/null --path-as-is -w '%{http_code}' http://127.0.0.1:8080/photos/" + path)
		if got != want {
			t.Errorf("an anonymous download of %s: %s, want %s", path, got, want)
		}
	}
	if region := run("cat trial/region; echo $AWS_DEFAULT_REGION"); region != "garage\ngarage\n" {
		t.Errorf("the trial records and exports the regions %q", region)
	}

	oldKey, _, _ := strings.Cut(run("cat backend.key"), ":")
	run(aws + "mb s3://reports-2026") // whose name begins like that of another bucket
	run(blocks[3])
	s.run(t, "key", "delete", "--yes", oldKey)
	if got := run("for key in photos/private reports/a; do AWS_MAX_ATTEMPTS=8 " + aws + "cp s3://$key -; done"); got != "content\ncontent\n" {
		t.Errorf("with the new key, the objects are %q", got)
	}
}
