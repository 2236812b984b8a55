package archtest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

type workflow struct {
	Jobs map[string]struct {
		Uses        string
		Needs       any
		Permissions map[string]string
		Steps       []workflowStep
	}
}

type workflowStep struct {
	Uses, Run string
	With      map[string]string
}

func readWorkflow(t *testing.T, path string) workflow {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var w workflow
	if err := yaml.Unmarshal(text, &w); err != nil || len(w.Jobs) == 0 {
		t.Fatalf("%s has no jobs: %v", path, err)
	}
	return w
}

// The owner of an action can move its tags, and so change what builds and signs a release.
func TestActionsArePinnedByCommit(t *testing.T) {
	pinned := regexp.MustCompile(`^(\./\.github/workflows/[^@]+|[^@]+@[0-9a-f]{40})$`)
	paths, _ := filepath.Glob("../../.github/workflows/*.y*ml")
	if len(paths) == 0 {
		t.Fatal("there are no workflows")
	}
	for _, path := range paths {
		for name, job := range readWorkflow(t, path).Jobs {
			for _, step := range append(job.Steps, workflowStep{Uses: job.Uses}) {
				if step.Uses != "" && !pinned.MatchString(step.Uses) {
					t.Errorf("%s: job %s uses %s: want a full commit hash, see CONTRIBUTING.md", filepath.Base(path), name, step.Uses)
				}
			}
		}
	}
}

// Only a pushed tag runs this workflow, so no other test notices a lost step.
func TestAReleaseIsAttestedBeforeItIsPublished(t *testing.T) {
	job := readWorkflow(t, "../../.github/workflows/release.yml").Jobs["release"]
	if job.Permissions["id-token"] != "write" || job.Permissions["attestations"] != "write" {
		t.Errorf("the permissions %v do not allow attestations", job.Permissions)
	}
	var got []string
	for _, step := range job.Steps {
		if strings.HasPrefix(step.Uses, "actions/attest@") {
			got = append(got, "attest "+step.With["subject-path"]+step.With["subject-name"])
		}
		got = append(got, regexp.MustCompile(`version "\$VERSION"|make release|publish \w+`).FindAllString(step.Run, -1)...)
	}
	want := []string{`version "$VERSION"`, "make release", "attest dist/*", "publish image", "publish standalone", "attest ${{ env.IMAGE }}", "attest ${{ env.IMAGE }}", "publish release"}
	if !slices.Equal(got, want) {
		t.Errorf("the steps are %q, want %q", got, want)
	}
}
