package tools

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
)

func init() { register("opentofu", testOpenTofu) }

func testOpenTofu(t *testing.T, p tool) {
	mirror := fmt.Sprintf("provider_installation {\n filesystem_mirror { path = %q }\n}\n", p.installed+"/conda/plugins")
	writeFile(t, os.Getenv("HOME")+"/.tofurc", mirror)
	t.Setenv("TF_INPUT", "0")
	t.Setenv("TF_CLI_ARGS", "-no-color")
	t.Run("provider", func(t *testing.T) { testProvider(t, p) })
	t.Run("race", testRacingApplies)
}

// startStateBackend starts a site with a versioned bucket for the state, and returns the manual's configuration for it.
func startStateBackend(t *testing.T) (s site, configuration string) {
	s = startSite(t)
	s.put(t, "tfstate", "")
	s.put(t, "tfstate?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	return s, "terraform {\n" + manualBlock(t, "applications.md", `backend "s3"`, "https://s3.example.org", s.s3URL()) + "}\n"
}

func testProvider(t *testing.T, p tool) {
	s, backend := startStateBackend(t)
	dir := p.workspace(t)
	key := []string{"AWS_ACCESS_KEY_ID=" + s.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + s.SecretAccessKey}
	before := s.doorward(t, "export")
	for i, endpoint := range []string{s.Gateway, s.s3URL()} { // the trial's address, and a name without wildcard DNS
		writeFile(t, dir+"/manual.tf", backend+manualBlock(t, "applications.md", `provider "aws"`, "https://s3.example.org", endpoint))
		if i == 0 {
			run(t, dir, key, "tofu", "init")
		}
		stage := fmt.Sprint("-var=stage=", i+1)
		run(t, dir, key, "tofu", "apply", "-auto-approve", stage)
		run(t, dir, key, "tofu", "plan", "-detailed-exitcode", stage) // fails unless the plan is empty
	}
	application := strings.Fields(run(t, dir, key, "tofu", "output", "-raw", "environment"))
	link := s.shareLink(t, application, "s3://tf-plain/conf/a b+ü.json", "stage 2")

	run(t, dir, key, "tofu", "destroy", "-auto-approve", "-var=stage=2")
	if after := s.doorward(t, "export"); after != before {
		t.Errorf("after destroy, the store has\n%s\nwant\n%s", after, before)
	}
	if status, body := fetchURL(t, link); status != http.StatusForbidden {
		t.Errorf("the link of the destroyed user returns %d %s", status, body)
	}
}

// holdLock is a resource whose creation lasts until a file exists, or for two minutes.
const holdLock = `
resource "terraform_data" "slow" {
  provisioner "local-exec" { command = "timeout 120 sh -c 'until test -e %s; do sleep 0.1; done'" }
}`

func testRacingApplies(t *testing.T) {
	s, backend := startStateBackend(t)
	printed := s.createApplication(t, manualBlock(t, "applications.md", "user create terraform"))
	key := strings.Fields(printed.section(t, ".env"))[:2]
	release := t.TempDir() + "/release"
	dirs := []string{t.TempDir(), t.TempDir()}
	for _, dir := range dirs {
		writeFile(t, dir+"/main.tf", backend+fmt.Sprintf(holdLock, release))
		run(t, dir, key, "tofu", "init")
	}
	outputs := make(chan string, len(dirs))
	for _, dir := range dirs {
		go func() {
			output, _ := command(t, dir, key, "tofu", "apply", "-auto-approve").CombinedOutput()
			outputs <- string(output)
		}()
	}
	if loser := <-outputs; !strings.Contains(loser, "Error acquiring the state lock") || !strings.Contains(loser, "412") {
		t.Errorf("the first apply to end did not lose the lock:\n%s", loser)
	}
	writeFile(t, release, "")
	if winner := <-outputs; !strings.Contains(winner, "Apply complete! Resources: 1 added") {
		t.Errorf("the other apply failed:\n%s", winner)
	}
	for _, dir := range dirs {
		run(t, dir, key, "tofu", "plan", "-detailed-exitcode")
	}
}
