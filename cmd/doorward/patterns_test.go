package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

var (
	// patternCommand matches a script command up to the end of its regular expression.
	patternCommand = regexp.MustCompile(`^\s*(\[\S+\] +)*(! +)?(stdout|stderr|grep) +(-count=\S+ +)?('[^']*'|[^'\s])+`)
	// quotedOrEscaped matches text in which no variable is expanded, and variables that are escaped for a regular expression.
	quotedOrEscaped = regexp.MustCompile(`'[^']*'|\$\{\w+@R\}`)
	scriptVariable  = regexp.MustCompile(`\$[\w{]`)
)

// A generated secret can contain a plus sign. As a regular expression, it is then invalid or does not match itself,
// so that `! stdout $SECRET` passes although the secret was printed.
func TestScriptsEscapeVariablesInPatterns(t *testing.T) {
	names, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(names) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, name := range names {
		script, err := txtar.ParseFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(string(script.Comment), "\n") {
			command := patternCommand.FindString(line)
			if scriptVariable.MatchString(quotedOrEscaped.ReplaceAllString(command, " ")) {
				t.Errorf("%s:%d: write ${NAME@R} instead of $NAME: %s", name, i+1, line)
			}
		}
	}
}
