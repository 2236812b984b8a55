package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

// guides has the name under which the scripts in testdata run the blocks of a page, as in "block backups 2".
var guides = map[string]string{
	"install": "docs/kubernetes.md", "access": "docs/kubernetes-access.md", "backups": "docs/kubernetes-backups.md", "manifests": "deploy/kubernetes/README.md",
}

// skipped has the reason for each block that no script runs.
var skipped = map[string]string{
	"access 4": "needs Kubernetes 1.36; package controller enables the feature",
	"access 5": "needs Kubernetes 1.36; package controller applies these resources",
}

// readBlocks returns the commands of each block by its name. A block of YAML is applied.
func readBlocks(t *testing.T) map[string]string {
	blocks := map[string]string{}
	for name, page := range guides {
		text, err := os.ReadFile(filepath.Join("../..", page))
		requireNoError(t, err)
		for i, found := range regexp.MustCompile("(?sm)^```(\\w+)\n(.*?)^```").FindAllStringSubmatch(string(text), -1) {
			commands := regexp.MustCompile(`image\.tag=[0-9.]+`).ReplaceAllString(found[2], "image.tag=test")
			if found[1] == "yaml" {
				commands = "kubectl apply -f - <<'END'\n" + commands + "END\n"
			}
			blocks[fmt.Sprint(name, " ", i+1)] = commands
		}
	}
	return blocks
}

func TestNoBlockIsSkippedSilently(t *testing.T) {
	scripts, err := exec.Command("sh", "-c", "cat testdata/*.sh").Output()
	requireNoError(t, err)
	for name, commands := range readBlocks(t) {
		if isRun := regexp.MustCompile(`(?m)^\s*block ` + name + `\b`).Match(scripts); isRun == (skipped[name] != "") {
			t.Errorf("a script of testdata must run the block %s, or skipped must list it, but not both:\n%s", name, commands)
		}
	}
}

func TestGuidesOnARealCluster(t *testing.T) {
	tier.Long(t, tier.Kubernetes)
	c := startCluster(t)
	release := releases.Commit(t)
	const repository = "registry.example.org/doorward"
	c.loadImage(repository+":test", "doorward", "doorward-s3", "doorward-kubernetes")
	c.loadImage(repository+":previous", "doorward="+release+"/doorward", "doorward-s3="+release+"/doorward-s3", "doorward-kubernetes")
	c.loadImage("versity/versitygw:v1.8.0", "versitygw")
	c.loadImage("uploader:test", "uploader")
	for name, reason := range skipped {
		t.Logf("the block %s is skipped: %s", name, reason)
	}
	for _, script := range []string{"chart", "upgrade", "manifests"} {
		t.Run(script, func(t *testing.T) {
			work := t.TempDir()
			requireNoError(t, os.CopyFS(filepath.Join(work, "deploy"), os.DirFS("../../deploy")))
			for name, commands := range readBlocks(t) {
				requireNoError(t, os.WriteFile(filepath.Join(work, strings.ReplaceAll(name, " ", "-")), []byte(commands), 0o600))
			}
			command := c.command(t, fmt.Sprintf("cd %q; checkout=%q; release=%q; . %q/common.sh; . %[4]q/%s.sh", work, absolute(t, "../.."), release, absolute(t, "testdata"), script))
			command.Stdout, command.Stderr = t.Output(), t.Output()
			command.WaitDelay = 10 * time.Second
			requireNoError(t, command.Run())
		})
	}
}
