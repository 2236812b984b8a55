// Command tested runs `go test` with its remaining arguments and prints the output. It appends the tests
// that did not run, with their reasons, to the file that its first argument names. `go test` does not
// report them, and a tester who lacks some of the required programs needs to see what was skipped.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: tested FILE GO-TEST-ARGUMENT...")
		os.Exit(2)
	}
	status, err := run(os.Args[1], os.Args[2:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "tested:", err)
		os.Exit(1)
	}
	os.Exit(status)
}

func run(file string, arguments []string) (status int, err error) {
	program := "go"
	if chosen := os.Getenv("GO"); chosen != "" {
		program = chosen
	}
	at := 0
	if arguments[0] == "-C" { // -C must be the first flag
		at = 2
	}
	test := exec.Command(program, append([]string{"test"}, slices.Insert(arguments, at, "-json")...)...)
	test.Stderr = os.Stderr
	output, err := test.StdoutPipe()
	if err != nil {
		return 0, err
	}
	if err := test.Start(); err != nil {
		return 0, err
	}
	left, err := report(output, os.Stdout)
	failed := test.Wait()
	if err != nil {
		return 0, err
	}
	if len(left) > 0 {
		f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil {
			return 0, err
		}
		_, err = io.WriteString(f, strings.Join(left, ""))
		if err = errors.Join(err, f.Close()); err != nil {
			return 0, err
		}
	}
	if exit, ok := errors.AsType[*exec.ExitError](failed); ok {
		return exit.ExitCode(), nil
	}
	return 0, failed
}

// event is a line of `go test -json`: see `go doc test2json`.
type event struct{ Action, Package, Test, Output string }

// report prints what `go test` prints without -json, and returns a line for each test that did not run.
func report(events io.Reader, to io.Writer) (left []string, err error) {
	said := map[[2]string][]byte{} // output by package and top-level test, until the test finishes
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return left, nil
		}
		if err != nil {
			return left, err
		}
		var e event
		if json.Unmarshal(line, &e) != nil {
			_, _ = to.Write(line)
			continue
		}
		test := [2]string{e.Package, e.Test}
		switch {
		case e.Action == "build-output" || e.Action == "output" && e.Test == "" && e.Output != "PASS\n":
			fmt.Fprint(to, e.Output)
		case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
			said[test] = append(said[test], e.Output...)
			if reason, found := notTested(e.Output); found {
				left = append(left, fmt.Sprintf("%s %s: %s\n", strings.TrimPrefix(e.Package, "github.com/doorward/doorward/"), e.Test, reason))
			}
		case e.Action == "fail" && e.Test == "": // print the output of the tests that were still running
			for of, text := range said {
				if of[0] == e.Package {
					fmt.Fprintf(to, "%s", text)
					delete(said, of)
				}
			}
		case e.Action == "fail":
			fmt.Fprintf(to, "%s", said[test])
			delete(said, test)
		case e.Action == "pass" || e.Action == "skip":
			delete(said, test)
		}
	}
}

// leaves matches the messages of tests that omit a check. Other skipped tests run elsewhere.
var leaves = regexp.MustCompile(`NOT TESTED|SKIPPED|is not installed|^needs `)

// notTested returns the reason that a test logs for omitting a check.
func notTested(line string) (reason string, found bool) {
	_, reason, _ = strings.Cut(strings.TrimSpace(line), ": ") // after the file name and line number
	if !leaves.MatchString(reason) {
		return "", false
	}
	return strings.TrimPrefix(reason, "NOT TESTED: "), true
}
