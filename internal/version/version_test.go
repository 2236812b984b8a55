package version

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

func TestOnlyABuildOfTheTagIsTheRelease(t *testing.T) {
	commit := []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.time", Value: "2027-01-31T12:00:00Z"}}
	const prerelease = "v1.2.0-dev.20270131120000.g0123456789ab"
	for _, row := range []struct {
		name, module string
		settings     []debug.BuildSetting
		want         string
	}{
		{"the tag", "v1.2.0", commit, "v1.2.0"},
		{"the tag with changes", "v1.2.0+dirty", commit, prerelease},
		{"another tag", "v1.1.0", commit, prerelease},
		{"go install of a commit", "v0.0.0-20270131120000-0123456789ab", nil, prerelease},
		{"go install of a commit after a tag", "v1.1.1-0.20270131120000-0123456789ab", nil, prerelease},
		{"no commit", "(devel)", nil, "v1.2.0-dev"},
	} {
		build := &debug.BuildInfo{Main: debug.Module{Version: row.module}, Settings: row.settings}
		if got := describeBuild("v1.2.0", build); got != row.want {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}

func TestTheScriptAcceptsOnlyTheTagOfTheFile(t *testing.T) {
	script, err := filepath.Abs("../../deploy/package/version")
	if err != nil {
		t.Fatal(err)
	}
	bash := exec.CommandContext(t.Context(), "bash", "-ec", `
		mkdir -p deploy/package internal/version
		cp "$0" deploy/package
		echo 1.2.0 >internal/version/VERSION
		show() { echo "$1: $(deploy/package/version "${@:2}" 2>/dev/null || echo rejected)"; }
		show archive
		git init -q -b main
		git add .
		git -c user.name=test -c user.email=test@example.org commit -q -m first
		git tag v1.3.0
		show 'another tag'
		git tag v1.2.0-rc.1
		show candidate
		git tag v1.2.0
		show tagged
		echo >>deploy/package/version
		show changed
		for tag in v1.2.0 v1.2.1 v1.2.00 1.2.0 v1.2.0-x ''; do show "$tag" "$tag"; done`, script)
	bash.Dir = t.TempDir()
	bash.Env = []string{"HOME=" + bash.Dir, "PATH=" + os.Getenv("PATH"), "GIT_COMMITTER_DATE=2027-01-31T13:00:00+01:00"}
	out, err := bash.CombinedOutput()
	const want = `archive: v1.2.0-dev
another tag: v1.2.0-dev.20270131120000.gHASH
candidate: v1.2.0-rc.1
tagged: v1.2.0
changed: v1.2.0-dev.20270131120000.gHASH
v1.2.0: v1.2.0
v1.2.1: rejected
v1.2.00: rejected
1.2.0: rejected
v1.2.0-x: rejected
: rejected
`
	if got := regexp.MustCompile(`g[0-9a-f]{12}`).ReplaceAllString(string(out), "gHASH"); err != nil || got != want {
		t.Errorf("%v, got:\n%s\nwant:\n%s", err, got, want)
	}
}

// Helm reads the chart of a clone as it is, so that file repeats the number.
func TestTheChartOfACloneIsAPrereleaseOfThisVersion(t *testing.T) {
	chart, err := os.ReadFile("../../deploy/helm/doorward/Chart.yaml")
	want := "\nversion: " + strings.TrimSpace(number) + "-dev\n"
	if err != nil || !strings.Contains(string(chart), want) {
		t.Errorf("Chart.yaml lacks %q: %v", want, err)
	}
}
