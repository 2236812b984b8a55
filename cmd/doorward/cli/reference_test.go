package cli

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/internal/manual"
	"github.com/doorward/doorward/internal/tier"
)

// TestReferenceIsCurrent holds docs/reference/cli.md to what the commands say.
func TestReferenceIsCurrent(t *testing.T) {
	t.Parallel()
	root := newRoot(&app{Process: Process{Getenv: func(string) string { return "" }}})
	manual.Page(t, "../../../docs/reference/cli.md", writeReference(root))
}

func TestEveryCommandHasAnExampleThatNamesIt(t *testing.T) {
	t.Parallel()
	walk(newRoot(&app{Process: Process{Getenv: func(string) string { return "" }}}), func(cmd *cobra.Command) {
		if !strings.Contains(cmd.Example, cmd.CommandPath()) {
			t.Errorf("%s: its examples do not show it: %q", cmd.CommandPath(), cmd.Example)
		}
		if cmd.Short == "" || strings.HasSuffix(cmd.Short, ".") {
			t.Errorf("%s: want a short description without a full stop, got %q", cmd.CommandPath(), cmd.Short)
		}
	})
}

// TestExamplesAreCommandLines has each example read as a shell and the command would.
func TestExamplesAreCommandLines(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	read := 0
	walk(newRoot(&app{Process: Process{Getenv: func(string) string { return "" }}}), func(cmd *cobra.Command) {
		for line := range strings.Lines(strings.ReplaceAll(cmd.Example, "\\\n", "")) {
			_, arguments, found := strings.Cut(strings.TrimSpace(line), "doorward ")
			if !found || strings.HasPrefix(strings.TrimSpace(line), "#") {
				continue
			}
			read++
			// A fresh one, because flags stay set.
			root := newRoot(&app{Process: Process{Getenv: func(string) string { return "" }}})
			called, rest, err := root.Find(words(arguments))
			if err == nil {
				err = called.ParseFlags(rest)
			}
			if err == nil {
				err = called.ValidateArgs(called.Flags().Args())
			}
			if err == nil {
				err = checkFlags(called)
			}
			if err != nil {
				t.Errorf("%s: %v", strings.TrimSpace(line), err)
			}
		}
	})
	if read == 0 {
		t.Error("no examples")
	}
}

// words splits the arguments of a command as a shell does, up to its end.
func words(line string) (all []string) {
	var quote rune
	word, begun := "", false
	for _, r := range line + "#" {
		switch {
		case quote != 0 && r == quote:
			quote = 0
		case quote == 0 && (r == '\'' || r == '"'):
			quote, begun = r, true
		case quote != 0 || !strings.ContainsRune(" |>)#", r):
			word, begun = word+string(r), true
		default:
			if begun {
				all, word, begun = append(all, word), "", false
			}
			if r != ' ' {
				return all
			}
		}
	}
	return all
}

func walk(cmd *cobra.Command, visit func(*cobra.Command)) {
	visit(cmd)
	for _, verb := range cmd.Commands() {
		walk(verb, visit)
	}
}

// writeReference lays all commands out as one page.
func writeReference(root *cobra.Command) string {
	root.PersistentFlags().VisitAll(hideSwitchValue)
	walk(root, func(cmd *cobra.Command) { cmd.NonInheritedFlags().VisitAll(hideSwitchValue) })
	var b strings.Builder
	fmt.Fprintf(&b, "# The command line\n\nEvery command with its flags, as `--help` shows them.\n\n%s\n\n## Contents\n\n| command | |\n|---|---|\n", unwrap(root.Long))
	for _, cmd := range root.Commands() {
		if name := link(cmd, cmd.Name()); cmd.IsAvailableCommand() {
			fmt.Fprintf(&b, "| %s | %s%s |\n", name, cmd.Short, verbs(cmd))
		}
	}
	fmt.Fprintf(&b, "\n## Flags of every command\n\n```\n%s```\n", root.PersistentFlags().FlagUsages())
	b.WriteString("\n## Commands without flags\n\n| command | | examples |\n|---|---|---|\n")
	walk(root, func(cmd *cobra.Command) {
		if plain(cmd) && !isHidden(cmd) {
			examples := strings.ReplaceAll(strings.ReplaceAll(strings.TrimSpace(cmd.Example), "\n  ", "`<br>`"), "|", "\\|")
			fmt.Fprintf(&b, "| `%s` | %s | `%s` |\n", cmd.UseLine(), unwrap(longOf(cmd)), examples)
		}
	})
	walk(root, func(cmd *cobra.Command) {
		if cmd == root || groups(cmd) || plain(cmd) || isHidden(cmd) {
			return
		}
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n```\n%s\n%sExamples:\n%s\n```\n", cmd.CommandPath(), unwrap(longOf(cmd)), cmd.UseLine(),
			withoutSettings(cmd.NonInheritedFlags().FlagUsages()), cmd.Example)
	})
	return b.String()
}

func isHidden(cmd *cobra.Command) bool {
	return cmd.Hidden || cmd.HasParent() && isHidden(cmd.Parent())
}

// plain reports whether a line of a table says all about cmd.
func plain(cmd *cobra.Command) bool {
	return cmd.HasParent() && !groups(cmd) && !cmd.NonInheritedFlags().HasAvailableFlags() && !strings.Contains(longOf(cmd), "\n\n")
}

// link leads to the section of a command, if it has one.
func link(cmd *cobra.Command, text string) string {
	if groups(cmd) {
		return "`" + text + "`"
	}
	if plain(cmd) {
		return "[`" + text + "`](#commands-without-flags)"
	}
	return fmt.Sprintf("[`%s`](#%s)", text, strings.ReplaceAll(cmd.CommandPath(), " ", "-"))
}

// verbs links to the commands below one.
func verbs(cmd *cobra.Command) string {
	all, separator := "", ": "
	for _, verb := range cmd.Commands() {
		if verb.Hidden {
			continue
		}
		all, separator = all+separator+link(verb, verb.Name())+strings.Replace(verbs(verb), ": ", " ", 1), ", "
	}
	return all
}

// settingFlag is the line of a flag that docs/reference/settings.md lists too.
var settingFlag = regexp.MustCompile(`(?m)^ +--.*\(DOORWARD_\w+\).*\n`)

// withoutSettings names the flags of a node's or sidecar's settings in one line.
func withoutSettings(usages string) string {
	settings := settingFlag.FindAllString(usages, -1)
	if len(settings) < 10 {
		return usages
	}
	own := settingFlag.ReplaceAllStringFunc(usages, func(line string) string {
		if strings.Contains(line, "(DOORWARD_CONFIG)") {
			return line
		}
		return ""
	})
	return own + "      ... and a flag for each setting, see settings.md\n"
}

// groups reports whether cmd only holds others together. One with flags of its own
// does something itself.
func groups(cmd *cobra.Command) bool {
	return cmd.HasSubCommands() && !cmd.LocalNonPersistentFlags().HasFlags()
}

// unwrap writes a paragraph on one line, as a browser shows it. Indented lines stay.
func unwrap(text string) string {
	return regexp.MustCompile(`([^\n])\n([^\n ])`).ReplaceAllString(text, "$1 $2")
}

func longOf(cmd *cobra.Command) string {
	if cmd.Long != "" {
		return cmd.Long
	}
	return cmd.Short + "."
}
