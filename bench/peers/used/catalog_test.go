package used

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/cmd/doorward/cli"
)

// pageCall matches a page in main.js: its name, title and permissions, the function of the page, and what follows.
var pageCall = regexp.MustCompile(`\bpage\("([^"]*)", "[^"]*", (?:\[[^\]]*\]|[^,]+), (\w+)(?:, (\w+))?`)

func TestEveryConsolePageIsOpened(t *testing.T) {
	source, err := os.ReadFile("../../../console/static/main.js")
	if err != nil {
		t.Fatal(err)
	}
	found := pageCall.FindAllStringSubmatch(string(source), -1)
	if calls := len(regexp.MustCompile(`\bpage\(`).FindAll(source, -1)); len(found) == 0 || len(found) != calls {
		t.Fatalf("%d of the %d pages in main.js are understood", len(found), calls)
	}
	for _, page := range found {
		name, list, one := page[1], page[2], page[3]
		if !slices.Contains(pages[operator], name) {
			t.Errorf("the benchmark does not open #/%s: add it to pages in catalog.go", name)
		}
		opened := slices.ContainsFunc(pages[operator], func(address string) bool { return strings.HasPrefix(address, name+"/") })
		if one != "" && one != "undefined" && one != list && !opened {
			t.Errorf("the benchmark does not open #/%s/NAME: add it to pages in catalog.go", name)
		}
	}
}

var describesList = regexp.MustCompile(`^(List|Show|Search) `).MatchString

func TestEveryListCommandIsRun(t *testing.T) {
	root, run := cli.Command(), map[*cobra.Command]bool{}
	for _, line := range commands {
		cmd, rest, err := root.Find(strings.Fields(line))
		if err == nil {
			err = cmd.ParseFlags(rest)
		}
		if err != nil {
			t.Errorf("doorward %s: %v", line, err)
		}
		run[cmd] = true
	}
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		name := strings.TrimPrefix(cmd.CommandPath(), "doorward ")
		lists := cmd.Name() == "list" || describesList(cmd.Short) && (!cmd.HasSubCommands() || strings.Contains(cmd.Use, "["))
		if lists && !cmd.Hidden && !run[cmd] && unrunCommands[name] == "" {
			t.Errorf("the benchmark does not run doorward %s: add it to commands in catalog.go", name)
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(root)
}
