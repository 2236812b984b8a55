package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// TestCommandsInMessagesAskTheSameStore runs none: it looks at what people would paste.
func TestCommandsInMessagesAskTheSameStore(t *testing.T) {
	t.Parallel()
	for _, row := range []struct{ name, flags, message, want string }{
		{"a command at the end", "--account physics", "no credentials yet: doorward access-key create ada", "no credentials yet: doorward access-key create ada --account physics"},
		{"one in backticks", "--use-context lab", "See `doorward user list`.", "See `doorward user list --use-context lab`."},
		{"several flags", "--account physics --profile me", "See `doorward user list`.", "See `doorward user list --profile me --account physics`."},
		{"a value with a blank", "--profile 'my own'", "See `doorward user list`.", "See `doorward user list --profile 'my own'`."},
		{"a list of all accounts", "--account physcis", "See `doorward account list`.", "See `doorward account list`."},
		{"a flag that is there", "--account physics", "Say `doorward user list --account chemistry`.", "Say `doorward user list --account chemistry`."},
		{"a command that asks no store", "--profile me", "See `doorward policy lint FILE` and `doorward dev`.", "See `doorward policy lint FILE` and `doorward dev`."},
		{"help", "--profile me", "See `doorward user list --help`.", "See `doorward user list --help`."},
		{"a command with a newer name", "--account physics", "See `doorward denied`.", "See `doorward denied --account physics`."},
		{"a command about the cluster", "--endpoint http://a --account physics", "See `doorward cluster status`.", "See `doorward cluster status --endpoint http://a`."},
		{"a command for another node", "--endpoint http://a", "See `doorward cluster status --endpoint OTHER_NODE_URL`.", "See `doorward cluster status --endpoint OTHER_NODE_URL`."},
		{"keep, as released nodes suggest it", "--endpoint http://a --use-context lab", "Run `doorward cluster keep` there.", "Run `doorward cluster keep` there."},
		{"commands for a node's host", "--endpoint http://a", "Run `doorward cluster rejoin` or `doorward cluster takeover`.", "Run `doorward cluster rejoin` or `doorward cluster takeover`."},
		{"no flags", "", "See `doorward user list`.", "See `doorward user list`."},
	} {
		t.Run(row.name, func(t *testing.T) {
			var said bytes.Buffer
			a := &app{Process: Process{Err: &said, Getenv: func(string) string { return "" }}}
			root := newRoot(a)
			if err := root.ParseFlags(words(row.flags)); err != nil {
				t.Fatal(err)
			}
			a.recordTargetFlags(root.Flags())
			a.say("%s", row.message)
			if strings.TrimSpace(said.String()) != row.want {
				t.Errorf("got %s\nwant %s", &said, row.want)
			}
		})
	}
}

func TestEveryCommandHasATarget(t *testing.T) {
	t.Parallel()
	var check func(*cobra.Command)
	check = func(cmd *cobra.Command) {
		for _, child := range cmd.Commands() {
			check(child)
		}
		if name := strings.TrimPrefix(cmd.CommandPath(), "doorward "); !cmd.HasSubCommands() && targetOf(name) == 0 {
			t.Errorf("add %q to commandsByTarget", name)
		}
	}
	check(Command())
}

// TestNoMessageHasAKeepCommandThatCanBePasted reads all messages of the product. Without a placeholder, the command would keep
// whichever store the flags or the environment name.
func TestNoMessageHasAKeepCommandThatCanBePasted(t *testing.T) {
	t.Parallel()
	found := 0
	texts(t, func(at, text string) {
		for _, command := range suggestedCommand.FindAllString(text, -1) {
			if !strings.Contains(command, "cluster keep") && !strings.Contains(command, "cluster leave") {
				continue
			}
			found++
			if !strings.HasSuffix(command, "_URL") {
				t.Errorf("%s suggests %s without a placeholder for the endpoint", at, command)
			}
		}
	})
	if found == 0 {
		t.Error("no message suggests the command")
	}
}
