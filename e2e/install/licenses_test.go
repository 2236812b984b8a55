package install

import (
	"debug/buildinfo"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// TestArtifactsHaveTheLicensesOfWhatTheyLink compares the licenses and the SBOM in each artifact with the modules that the linker
// recorded in its programs. TestTheRPMHoldsWhatTheDebHolds extends the result to the .rpm.
func TestArtifactsHaveTheLicensesOfWhatTheyLink(t *testing.T) {
	t.Parallel()
	published := readWholeFile(t, findDistFile(t, "../../dist/*-linux-"+runtime.GOARCH+".cdx.json"))
	for _, row := range []struct{ name, artifact, unpack, programs, licenses string }{
		{"archive", "*-linux-" + runtime.GOARCH + ".tar.gz", `tar -xzf "$1" -C "$2" --strip-components 1`, ".", "LICENSES.txt"},
		{"deb", "*-" + runtime.GOARCH + ".deb", `dpkg-deb -x "$1" "$2"`, "usr/bin", "usr/share/doc/doorward/copyright"},
	} {
		t.Run(row.name, func(t *testing.T) {
			if _, err := exec.LookPath(strings.Fields(row.unpack)[0]); err != nil {
				skip(t, err.Error())
			}
			dir := t.TempDir()
			unpack := exec.CommandContext(t.Context(), "sh", "-c", row.unpack, "sh", findDistFile(t, "../../dist/"+row.artifact), dir)
			if output, err := unpack.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, output)
			}
			linked := listLinkedModules(t, filepath.Join(dir, row.programs))
			checkLicenses(t, readWholeFile(t, filepath.Join(dir, row.licenses)), linked)
			sbom := readWholeFile(t, filepath.Join(dir, filepath.Dir(row.licenses), "sbom.cdx.json"))
			checkSBOM(t, sbom, linked)
			if sbom != published {
				t.Error("the SBOM in the artifact differs from the one in dist")
			}
		})
	}
}

// listLinkedModules returns "PATH VERSION" of the standard library and of each third-party module in the programs of dir, sorted.
func listLinkedModules(t *testing.T, dir string) []string {
	t.Helper()
	programs, _ := filepath.Glob(filepath.Join(dir, "doorward*"))
	programs = slices.DeleteFunc(programs, func(program string) bool {
		return strings.HasPrefix(readWholeFile(t, program), "#!")
	})
	if len(programs) < 2 {
		t.Fatalf("the programs are %q", programs)
	}
	linked := map[string]bool{}
	for _, program := range programs {
		info, err := buildinfo.ReadFile(program)
		if err != nil {
			t.Fatal(err)
		}
		linked["stdlib "+strings.Fields(info.GoVersion)[0]] = true
		for _, module := range info.Deps {
			if !strings.HasPrefix(module.Path, "github.com/doorward/") {
				linked[module.Path+" "+module.Version] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(linked))
}

func checkLicenses(t *testing.T, text string, linked []string) {
	t.Helper()
	sections := map[string]string{}
	for _, section := range strings.Split(text, "\nModule:  ")[1:] {
		module, body, _ := strings.Cut(section, "\n")
		sections[strings.Fields(module)[0]] = body
	}
	for _, module := range linked {
		header := `(?m)^Module:  ` + regexp.QuoteMeta(module) + `\nLicense: .+\nSource:  https://.+\n\n--- .+ ---\n\n\s*\S`
		if !regexp.MustCompile(header).MatchString(text) {
			t.Errorf("%s is linked, but its license or the address of its source is missing", module)
		}
	}
	for module, parts := range map[string][]string{
		"github.com/doorward/doorward": {readWholeFile(t, "../../LICENSE")},
		"stdlib":                       {"The Go Authors", "Redistributions in binary form"},
		"github.com/hashicorp/raft":    {"License: MPL-2.0", "Source:  https://pkg.go.dev/github.com/hashicorp/raft@v", "Covered Software"},
	} {
		for _, part := range parts {
			if !strings.Contains(sections[module], part) {
				t.Errorf("the section of %s lacks %.60q", module, part)
			}
		}
	}
}

func checkSBOM(t *testing.T, text string, linked []string) {
	t.Helper()
	var sbom struct {
		BOMFormat  string
		Components []struct {
			Name, Version, PURL string
			Licenses            []struct{ License struct{ ID string } }
		}
	}
	if err := json.Unmarshal([]byte(text), &sbom); err != nil || sbom.BOMFormat != "CycloneDX" {
		t.Fatalf("the format of the SBOM is %q: %v", sbom.BOMFormat, err)
	}
	var listed []string
	for _, c := range sbom.Components {
		listed = append(listed, c.Name+" "+c.Version)
		if len(c.Licenses) == 0 || c.Licenses[0].License.ID == "" || !strings.HasPrefix(c.PURL, "pkg:golang/"+c.Name+"@") {
			t.Errorf("the SBOM has no license or package URL for %+v", c)
		}
	}
	slices.Sort(listed)
	if !slices.Equal(listed, linked) {
		t.Errorf("the SBOM lists\n%q\nbut the programs link\n%q", listed, linked)
	}
}

// TestTheGuideDetectsADamagedDownload runs the checksum command of docs/verify-download.md, with one file of the release.
func TestTheGuideDetectsADamagedDownload(t *testing.T) {
	t.Parallel()
	command := regexp.MustCompile(`(?m)^sha256sum .+$`).FindString(readWholeFile(t, "../../docs/verify-download.md"))
	sbom := findDistFile(t, "../../dist/*-linux-"+runtime.GOARCH+".cdx.json")
	for _, damage := range []string{"", "x"} {
		dir := t.TempDir()
		for name, text := range map[string]string{
			"SHA256SUMS":        readWholeFile(t, "../../dist/SHA256SUMS"),
			filepath.Base(sbom): readWholeFile(t, sbom) + damage,
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		check := exec.CommandContext(t.Context(), "sh", "-c", command)
		check.Dir = dir
		if output, err := check.CombinedOutput(); (err != nil) != (damage != "") {
			t.Errorf("%q with %q appended to the file: %v\n%s", command, damage, err, output)
		}
	}
}

func findDistFile(t *testing.T, pattern string) string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) != 1 {
		t.Fatalf("%d files match %s, %v: `make package` builds it", len(paths), pattern, err)
	}
	return paths[0]
}

func readWholeFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
