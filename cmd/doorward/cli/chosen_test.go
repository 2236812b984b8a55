package cli

import (
	"bytes"
	"strings"
	"testing"
)

// TestCommandsInMessagesAskTheSameStore runs none: it looks at what people would paste.
func TestCommandsInMessagesAskTheSameStore(t *testing.T) {
	for _, row := range []struct{ name, flags, message, want string }{
		{"a command at the end", "--account physics", "no credentials yet: doorward access-key create ada", "no credentials yet: doorward access-key create ada --account physics"},
		{"one in backticks", "--use-context lab", "See `doorward user list`.", "See `doorward user list --use-context lab`."},
		{"several flags", "--account physics --profile me", "See `doorward user list`.", "See `doorward user list --profile me --account physics`."},
		{"a value with a blank", "--profile 'my own'", "See `doorward user list`.", "See `doorward user list --profile 'my own'`."},
		{"a list of all accounts", "--account physcis", "See `doorward account list`.", "See `doorward account list`."},
		{"a flag that is there", "--account physics", "Say `doorward user list --account chemistry`.", "Say `doorward user list --account chemistry`."},
		{"a command that asks no store", "--profile me", "See `doorward policy lint FILE` and `doorward dev`.", "See `doorward policy lint FILE` and `doorward dev`."},
		{"help", "--profile me", "See `doorward user list --help`.", "See `doorward user list --help`."},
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
			if a.say("%s", row.message); strings.TrimSpace(said.String()) != row.want {
				t.Errorf("got %s\nwant %s", &said, row.want)
			}
		})
	}
}
