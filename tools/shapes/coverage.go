package main

import (
	_ "embed"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

//go:embed omitted.txt
var omitted string

// listedLines returns the lines of a list without comments.
func listedLines(text string) []string {
	return slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

// findUnlisted describes each command that is neither compared nor omitted with a reason.
func findUnlisted(names, compared, omitted []string) (unlisted []string) {
	if len(names) == 0 {
		return []string{"the help lists no commands: adapt listCommands in tools/shapes to its format"}
	}
	for _, name := range names {
		isCompared := slices.ContainsFunc(compared, func(line string) bool { return findCommand(names, line) == name })
		isOmitted := slices.ContainsFunc(omitted, func(line string) bool {
			group, _, _ := strings.Cut(line, ":")
			return startsWithWords(name, group)
		})
		if !isCompared && !isOmitted {
			unlisted = append(unlisted, fmt.Sprintf("doorward %s: add it to commands.txt or omitted.txt in tools/shapes", name))
		}
	}
	return unlisted
}

// findCommand returns the command that a line runs.
func findCommand(names []string, line string) (longest string) {
	for _, name := range names {
		if startsWithWords(line, name) && len(name) > len(longest) {
			longest = name
		}
	}
	return longest
}

func startsWithWords(text, words string) bool { return strings.HasPrefix(text+" ", words+" ") }

var (
	commandSection = regexp.MustCompile(`(?s)\nCommands:\n.*?\nFlags`)
	commandRow     = regexp.MustCompile(`(?m)^ +([a-z][a-z0-9-]*) +[A-Z]`)
	onlyGroups     = regexp.MustCompile(`\nUsage:\n.* COMMAND\n`)
)

// listCommands returns the commands below a path that the help of a program lists, without those that only group others.
func listCommands(program string, path ...string) (names []string, err error) {
	help, err := exec.Command(program, append([]string{"help"}, path...)...).Output()
	if err != nil {
		return nil, fmt.Errorf("%s help %s: %w", program, strings.Join(path, " "), err)
	}
	if !onlyGroups.Match(help) {
		names = append(names, strings.Join(path, " "))
	}
	for _, row := range commandRow.FindAllSubmatch(commandSection.Find(help), -1) {
		below, err := listCommands(program, append(slices.Clone(path), string(row[1]))...)
		if err != nil {
			return nil, err
		}
		names = append(names, below...)
	}
	return names, nil
}
