package tools

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/filelock"
)

// installers are selected by the files in testdata/NAME. Each installs what its file pins into dir.
var installers = []struct {
	file    string
	install func(t *testing.T, file, dir string)
}{
	{"conda.txt", installConda},
	{"maven.txt", installMaven},
	{"package-lock.json", installNPM},
	{"requirements.txt", installPip},
}

// install returns the directory with a tool's programs. An installation is reused only if it was completed with the same pins.
func install(t *testing.T, p tool) string {
	cache, err := os.UserCacheDir()
	check(t, err)
	dir := filepath.Join(cache, "doorward-tools", p.name+"-"+digestPins(t, p.source))
	check(t, os.MkdirAll(filepath.Dir(dir), 0o755))
	lock, err := filelock.Wait(dir + ".lock")
	check(t, err)
	defer lock.Close()

	marker := filepath.Join(dir, "complete")
	if exists(marker) {
		return dir
	}
	check(t, os.RemoveAll(dir))
	check(t, os.Mkdir(dir, 0o755))
	for _, installer := range installers {
		if file := filepath.Join(p.source, installer.file); exists(file) {
			t.Logf("installing %s into %s", installer.file, dir)
			installer.install(t, file, dir)
		}
	}
	writeFile(t, marker, "")
	return dir
}

func digestPins(t *testing.T, source string) string {
	digest := sha256.New()
	for _, installer := range installers {
		if file := filepath.Join(source, installer.file); exists(file) {
			fmt.Fprintln(digest, installer.file, readLines(t, file))
		}
	}
	return fmt.Sprintf("%.6x", digest.Sum(nil))
}

// readLines omits comments and empty lines.
func readLines(t *testing.T, file string) (lines []string) {
	for line := range strings.Lines(readFile(t, file)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}

func installConda(t *testing.T, file, dir string) {
	args := []string{"create", "--yes", "--quiet", "--prefix", dir + "/conda", "--override-channels", "--channel", "conda-forge"}
	run(t, dir, nil, "micromamba", append(args, readLines(t, file)...)...)
}

func installNPM(t *testing.T, file, dir string) {
	run(t, filepath.Dir(file), nil, "cp", "package.json", "package-lock.json", dir)
	run(t, dir, nil, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund")
}

// installPip resolves no dependencies, so the file must pin them too.
func installPip(t *testing.T, file, dir string) {
	run(t, dir, nil, "/usr/bin/python3", "-m", "venv", "venv") // the pinned programs have builds for Debian's Python
	run(t, dir, nil, "venv/bin/pip", "install", "--quiet", "--no-deps", "--no-compile", "--use-pep517", "--requirement", file)
	run(t, dir, nil, "venv/bin/pip", "check")
}

const (
	mavenPlugin     = "org.apache.maven.plugins:maven-dependency-plugin:2.8"
	mavenDependency = "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>"
	mavenProject    = `<project><modelVersion>4.0.0</modelVersion><groupId>doorward</groupId><artifactId>tools</artifactId>
		<version>1</version><dependencies>%s</dependencies></project>`
)

// installMaven copies GROUP:ARTIFACT:VERSION with its dependencies, and GROUP:ARTIFACT:VERSION:TYPE[:CLASSIFIER] without them.
func installMaven(t *testing.T, file, dir string) {
	runMaven := func(args ...string) {
		run(t, dir, nil, "mvn", append([]string{"--batch-mode", "--quiet", "-DoutputDirectory=" + dir + "/maven"}, args...)...)
	}
	var dependencies strings.Builder
	for _, artifact := range readLines(t, file) {
		if parts := strings.Split(artifact, ":"); len(parts) == 3 {
			fmt.Fprintf(&dependencies, mavenDependency, parts[0], parts[1], parts[2])
		} else {
			runMaven(mavenPlugin+":copy", "-Dartifact="+artifact)
		}
	}
	if dependencies.Len() > 0 {
		writeFile(t, dir+"/pom.xml", fmt.Sprintf(mavenProject, &dependencies))
		runMaven(mavenPlugin + ":copy-dependencies")
	}
}
