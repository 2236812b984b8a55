package console

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// readModules returns the text of each script by its path below static.
func readModules(t *testing.T) map[string]string {
	t.Helper()
	modules := map[string]string{}
	err := fs.WalkDir(static, "static", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".js" {
			return err
		}
		text, err := static.ReadFile(name)
		modules[strings.TrimPrefix(name, "static/")] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return modules
}

var (
	jsComment  = regexp.MustCompile(`(?s)/\*\*.*?\*/`)
	importPath = regexp.MustCompile(`\b(?:from |import |import\()"(\.[^"]+)"`)
)

// importsOf returns the modules that a module loads, statically or dynamically. Imports of types do not count.
func importsOf(name, text string) (imported []string) {
	for _, match := range importPath.FindAllStringSubmatch(jsComment.ReplaceAllString(text, ""), -1) {
		imported = append(imported, path.Join(path.Dir(name), match[1]))
	}
	return imported
}

func TestOnlyTheRouterImportsPages(t *testing.T) {
	modules := readModules(t)
	routed := importsOf("main.js", modules["main.js"])
	for name, text := range modules {
		if path.Dir(name) == "pages" && !slices.Contains(routed, name) {
			t.Errorf("%s is not a page of main.js: move it to components", name)
		}
		for _, imported := range importsOf(name, text) {
			if path.Dir(imported) == "pages" && name != "main.js" {
				t.Errorf("%s imports the page %s: move what they share to components", name, imported)
			}
		}
	}
}

func TestImportsExistAndFormNoCycle(t *testing.T) {
	modules, visited := readModules(t), map[string]bool{}
	var visit func(chain []string, name string)
	visit = func(chain []string, name string) {
		text, exists := modules[name]
		switch {
		case !exists:
			t.Errorf("%s imports %s, which does not exist", chain[len(chain)-1], name)
		case slices.Contains(chain, name):
			t.Errorf("import cycle: %s > %s", strings.Join(chain, " > "), name)
		case !visited[name]:
			visited[name] = true
			for _, imported := range importsOf(name, text) {
				visit(append(chain, name), imported)
			}
		}
	}
	visit(nil, "main.js")
	for name := range modules {
		if !visited[name] {
			t.Errorf("no module imports %s", name)
		}
	}
}

// The pages and the modules at the top level predate the limit.
func TestLinesFitAScreen(t *testing.T) {
	const maxLine = 120
	for name, text := range readModules(t) {
		if dir := path.Dir(name); dir == "." || dir == "pages" {
			continue
		}
		for i, line := range strings.Split(text, "\n") {
			if length := utf8.RuneCountInString(line); length > maxLine {
				t.Errorf("%s:%d has %d characters; the limit is %d", name, i+1, length, maxLine)
			}
		}
	}
}

func TestEveryReadHasATimeout(t *testing.T) {
	bare := regexp.MustCompile(`\bfetch\(`)
	for name, text := range readModules(t) {
		if name != "timeout.js" && bare.MatchString(text) {
			t.Errorf("%s calls fetch: use fetchRead", name)
		}
	}
}
