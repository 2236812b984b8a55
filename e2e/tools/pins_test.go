package tools

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	exactPackage  = regexp.MustCompile(`^([\w.-]+)==(\d[\w.]*)$`)
	exactArtifact = regexp.MustCompile(`^[\w.-]+:([\w.-]+):(\d[\w.-]*)(:[\w.-]+)*$`)
	pinFormats    = map[string]*regexp.Regexp{"conda.txt": exactPackage, "requirements.txt": exactPackage, "maven.txt": exactArtifact}
)

// readPins returns the versions of a tool's packages. It fails the test if a version is not exact.
func readPins(t *testing.T, name string) map[string]string {
	pins := readNPMPins(t, filepath.Join("testdata", name, "package-lock.json"))
	for file, format := range pinFormats {
		file = filepath.Join("testdata", name, file)
		if !exists(file) {
			continue
		}
		for _, line := range readLines(t, file) {
			match := format.FindStringSubmatch(line)
			if match == nil {
				t.Fatalf("%s: %q pins no exact version; README.md has the format", file, line)
			}
			pins[match[1]] = match[2]
		}
	}
	return pins
}

func readNPMPins(t *testing.T, file string) map[string]string {
	var lock struct {
		Packages map[string]struct{ Version, Resolved string }
	}
	if exists(file) {
		check(t, json.Unmarshal([]byte(readFile(t, file)), &lock))
	}
	pins := map[string]string{}
	for path, entry := range lock.Packages {
		if entry.Resolved != "" {
			t.Fatalf("%s names a registry: create it with --omit-lockfile-registry-resolved", file)
		}
		pins[strings.TrimPrefix(path, "node_modules/")] = entry.Version
	}
	return pins
}

var (
	tableRow       = regexp.MustCompile(`(?m)^\| (.+?) \| (.+?) \|`)
	testedBy       = regexp.MustCompile("^tested by `(.+)`$")
	packageVersion = regexp.MustCompile("^[^`]*`([^`]+)` (\\d+\\.[\\d.]+)$")
	otherStatuses  = []string{"tested weekly", "tried once", "not run"}
)

func TestTheManualListsThePinnedVersions(t *testing.T) {
	listed := map[string]bool{}
	page := readFile(t, repositoryPath(t, "docs/reference/tested-programs.md"))
	for _, row := range tableRow.FindAllStringSubmatch(page, -1)[1:] {
		programs, status := row[1], row[2]
		match := testedBy.FindStringSubmatch(status)
		switch {
		case match != nil && suite[match[1]] != nil:
			listed[match[1]] = true
			checkVersions(t, programs, match[1])
		case !slices.Contains(otherStatuses, status):
			t.Errorf("%s: %q names no tool of the suite, and is none of %q", programs, status, otherStatuses)
		}
	}
	for name := range suite {
		if !listed[name] {
			t.Errorf("docs/reference/tested-programs.md has no row with \"tested by `%s`\"", name)
		}
	}
}

func checkVersions(t *testing.T, programs, name string) {
	pins := readPins(t, name)
	for program := range strings.SplitSeq(programs, ", ") {
		match := packageVersion.FindStringSubmatch(program)
		if match == nil {
			t.Errorf("%q does not end with `PACKAGE` MAJOR.MINOR", program)
		} else if pinned := pins[match[1]]; !strings.HasPrefix(pinned+".", match[2]+".") {
			t.Errorf("the manual has %s, but testdata/%s pins %q", program, name, pinned)
		}
	}
}
