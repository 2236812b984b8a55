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
	On   map[string]any
	Jobs map[string]struct {
		Uses        string
		Needs       any
		Container   struct{ Image string }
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

// A new minor release of Go must not stop a release, and a new patch release must reach it.
func TestAReleaseUsesTheNewestPatchOfOneGoRelease(t *testing.T) {
	minor := findAll(t, "go.mod", `(?m)^go (1\.\d+)\.0$`)[0] // a later patch would make `make run` download a toolchain
	usesNewestPatch := func(step workflowStep) bool {
		return step.With["go-version"] == minor+".x" && step.With["check-latest"] == "true"
	}
	for _, file := range []string{"ci.yml", "weekly.yml", "release.yml"} {
		for name, job := range readWorkflow(t, "../../.github/workflows/"+file).Jobs {
			if job.Uses == "" && job.Container.Image != "golang:"+minor+"-bookworm" && !slices.ContainsFunc(job.Steps, usesNewestPatch) {
				t.Errorf("%s: job %s does not use the newest patch release of Go %s", file, name, minor)
			}
		}
	}
}

func TestAScheduledJobFollowsStableGo(t *testing.T) {
	w := readWorkflow(t, "../../.github/workflows/stable-go.yml")
	usesStable := func(step workflowStep) bool { return step.With["go-version"] == "stable" }
	if w.On["schedule"] == nil || !slices.ContainsFunc(w.Jobs["test"].Steps, usesStable) {
		t.Errorf("the workflow runs on %v, with the steps %v", w.On, w.Jobs["test"].Steps)
	}
}

func TestFuzzingContinuesAfterAFailureAndListsAllFailures(t *testing.T) {
	t.Parallel()
	stubs := map[string]string{"go": `echo "go $*"; ! echo "$*" | grep -qE -e "${FAILING:-^$}"`}
	const targets = `mkdir one; printf 'func Fuzz%s(\n' A B C >one/a_test.go; `
	for failing, want := range map[string]string{
		"":            "3 fuzz targets ran\n",
		"FuzzA|FuzzC": "3 fuzz targets ran\nFAILED FuzzA in one\nFAILED FuzzC in one\n",
	} {
		out, err := runScript(t, stubs, targets+"FAILING='"+failing+"' .ci/fuzz")
		if (err == nil) != (failing == "") || strings.Count(out, "go test") != 3 || !strings.HasSuffix(out, want) {
			t.Errorf("%q fails, and the script returns %v:\n%s", failing, err, out)
		}
	}
}

func TestTheStablePackagesAreThoseThatAreCompared(t *testing.T) {
	compared := strings.Fields(findAll(t, ".ci/api", `(?m)^packages="(.*)"$`)[0])
	slices.Sort(compared)
	sentence := findAll(t, "docs/reference/middleware.md", `(?m)^The exported names of (.*), and the types that they expose, are stable`)[0]
	documented := strings.Fields(strings.NewReplacer("`", "", ",", "", " and ", " ").Replace(sentence))
	slices.Sort(documented)
	if !slices.Equal(documented, compared) {
		t.Errorf("middleware.md lists %v, but .ci/api compares %v", documented, compared)
	}
}
