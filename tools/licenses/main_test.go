package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const iscText = `Copyright (c) 2026 Example

Permission to use, copy, modify, and/or distribute this software for any purpose with or without fee is hereby granted, provided
that the above copyright notice and this permission notice appear in all copies.

THE SOFTWARE IS PROVIDED "AS IS" AND THE AUTHOR DISCLAIMS ALL WARRANTIES WITH REGARD TO THIS SOFTWARE INCLUDING ALL IMPLIED
WARRANTIES OF MERCHANTABILITY AND FITNESS. IN NO EVENT SHALL THE AUTHOR BE LIABLE FOR ANY SPECIAL, DIRECT, INDIRECT, OR
CONSEQUENTIAL DAMAGES OR ANY DAMAGES WHATSOEVER RESULTING FROM LOSS OF USE, DATA OR PROFITS, WHETHER IN AN ACTION OF CONTRACT,
NEGLIGENCE OR OTHER TORTIOUS ACTION, ARISING OUT OF OR IN CONNECTION WITH THE USE OR PERFORMANCE OF THIS SOFTWARE.
`

// zlibText is a known license that is not in allowedLicenses.
const zlibText = `This software is provided 'as-is', without any express or implied warranty. In no event will the authors be held liable for any
damages arising from the use of this software.

Permission is granted to anyone to use this software for any purpose, including commercial applications, and to alter it and
redistribute it freely, subject to the following restrictions:

1. The origin of this software must not be misrepresented; you must not claim that you wrote the original software. If you use
this software in a product, an acknowledgment in the product documentation would be appreciated but is not required.
2. Altered source versions must be plainly marked as such, and must not be misrepresented as being the original software.
3. This notice may not be removed or altered from any source distribution.
`

func TestEveryShippedModuleHasAnAllowedLicense(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	platforms := regexp.MustCompile(`(?m)^PLATFORMS \?= (.+)$`).FindStringSubmatch(readFile(t, root, "Makefile"))[1]
	programs := map[string][]string{
		"linux":   {"cmd/doorward", "cmd/doorward-s3", "kubernetes/cmd/doorward-kubernetes"},
		"darwin":  {"cmd/doorward", "cmd/doorward-s3"},
		"windows": {"cmd/doorward"},
	}
	for platform := range strings.FieldsSeq(platforms) {
		goos, _, _ := strings.Cut(platform, "/")
		if programs[goos] == nil {
			t.Fatalf("add the programs that are shipped for %s", goos)
		}
		if err := writeFiles(build{root: root, programs: programs[goos], platform: platform}, t.TempDir()); err != nil {
			t.Errorf("%s: %v", platform, err)
		}
	}
}

func TestModulesWithoutAnAllowedLicenseAreRejected(t *testing.T) {
	for name, row := range map[string]struct {
		files map[string]string
		want  string
	}{
		"no license":             {map[string]string{"README.md": iscText, "NOTICE": "Example"}, "has no license file"},
		"only a package has one": {map[string]string{"pkg/LICENSE": iscText}, "has no license file"},
		"unknown license":        {map[string]string{"LICENSE": "All rights reserved."}, "LICENSE: the license is unknown"},
		"license not allowed":    {map[string]string{"COPYING": zlibText}, "COPYING: the license Zlib is not allowed"},
		"second license in file": {map[string]string{"LICENSE": iscText + "\n" + zlibText}, "Zlib is not allowed"},
		"second license file":    {map[string]string{"LICENSE": iscText, "LICENSE.zlib": zlibText}, "Zlib is not allowed"},
		"license of a package":   {map[string]string{"LICENSE": iscText, "pkg/LICENSE": zlibText}, "Zlib is not allowed"},
	} {
		row.files["pkg/pkg.go"] = "package pkg"
		root := writeTree(t, row.files)
		c := &component{path: "example.org/m", version: "v1.0.0", root: root, dirs: map[string]bool{filepath.Join(root, "pkg"): true}}
		err := c.readNotices()
		if err == nil || !strings.HasPrefix(err.Error(), "example.org/m v1.0.0") || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%s: got %v, want the module and %q", name, err, row.want)
		}
	}
}

// The console is embedded in this way, so a library that is copied into it is covered by the license file beside it.
func TestEmbeddedFilesBringTheirLicense(t *testing.T) {
	files := map[string]string{
		"go.mod":               "module " + ownModule + "\ngo 1.27\n",
		"main.go":              "package main\nimport \"embed\"\n//go:embed static\nvar static embed.FS\nfunc main() {}\n",
		"LICENSE":              iscText,
		"static/chart/LICENSE": "Copyright (c) Chart authors\n" + iscText,
		"unlinked/LICENSE":     zlibText,
	}
	out := t.TempDir()
	b := build{root: writeTree(t, files), programs: []string{"."}, platform: "linux/amd64"}
	if err := writeFiles(b, out); err != nil {
		t.Fatal(err)
	}
	if text := readFile(t, out, "LICENSES.txt"); !strings.Contains(text, files["static/chart/LICENSE"]) {
		t.Errorf("the license of the embedded files is missing:\n%s", text)
	}

	files["static/chart/LICENSE"] = zlibText
	b.root = writeTree(t, files)
	if err := writeFiles(b, out); err == nil || !strings.Contains(err.Error(), "Zlib is not allowed") {
		t.Errorf("got %v for embedded files under a license that is not allowed", err)
	}
}

func TestAModuleWithoutPublishedSourceIsRejected(t *testing.T) {
	root := writeTree(t, map[string]string{
		"go.mod":       "module " + ownModule + "\ngo 1.27\nrequire example.org/m v1.0.0\nreplace example.org/m => ./fork\n",
		"main.go":      "package main\nimport _ \"example.org/m\"\nfunc main() {}\n",
		"LICENSE":      iscText,
		"fork/go.mod":  "module example.org/m\ngo 1.27\n",
		"fork/m.go":    "package m\n",
		"fork/LICENSE": iscText,
	})
	err := writeFiles(build{root: root, programs: []string{"."}, platform: "linux/amd64"}, t.TempDir())
	if err == nil || !strings.Contains(err.Error(), "example.org/m is replaced by a directory") {
		t.Errorf("got %v", err)
	}
}

func writeTree(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func readFile(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
