package main

import (
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// TestIdentitiesAsCodePageIsRun asks that each command of the pipeline and the Job of the page
// is run by the script, and that the files that it shows are applied there.
func TestIdentitiesAsCodePageIsRun(t *testing.T) {
	page, script := read(t, "../../docs/identities-as-code.md"), read(t, "testdata/apply.txt")
	commands := regexp.MustCompile(`(?m)^\s*run: doorward (.*?)(?: \|\| .*)?$`).FindAllStringSubmatch(page, -1)
	for _, block := range strings.Split(page, "```yaml\n")[1:] {
		block, _, _ = strings.Cut(block, "```")
		var job struct {
			Kind string
			Spec struct {
				Template struct {
					Spec struct{ Containers []struct{ Args []string } }
				}
			}
		}
		if err := yaml.Unmarshal([]byte(block), &job); err != nil {
			t.Errorf("%v in\n%s", err, block)
		}
		switch {
		case job.Kind == "Job":
			args := strings.Join(job.Spec.Template.Spec.Containers[0].Args, " ")
			commands = append(commands, []string{"", strings.ReplaceAll(args, "/identities", "identities")})
		case strings.Contains(block, "\nusers:") && !strings.Contains(script, "\n"+block):
			t.Errorf("the script does not apply the files\n%s", block)
		}
	}
	if len(commands) != 3 {
		t.Errorf("%d commands: %q", len(commands), commands)
	}
	setName := regexp.MustCompile(`--set ("[^"]+"|\S+)`)
	for _, c := range commands {
		c[1] = setName.ReplaceAllString(c[1], "--set identities")
		if !regexp.MustCompile(`(?m)^(exec|status \d) doorward ` + regexp.QuoteMeta(c[1]) + `$`).MatchString(script) {
			t.Errorf("the script does not run doorward %s", c[1])
		}
	}
}
