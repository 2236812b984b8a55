package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// everydayCommands are the commands that `doorward --help` lists.
var everydayCommands = strings.Fields(`user group role access-key service-account account policy bucket link access denied explain whoami
	oidc login sts exec activity history undo usage import setup dev sidecar gateway join status cluster backup bench`)

// addHelp makes the help of root list the everyday commands, and adds `help --all` for the others.
func addHelp(root *cobra.Command) {
	var all bool
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})
	help.Short, help.Long = "Show the help of a command, or list all commands", ""
	help.Use, help.Example = "help [COMMAND]", "  doorward help user create\n  doorward help --all"
	help.Args = cobra.ArbitraryArgs
	help.Flags().BoolVar(&all, "all", false, "list all commands")
	showUsage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		if cmd == root {
			root.Annotations = map[string]string{"commands": listCommands(root, all)}
		}
		cmd.Flags().VisitAll(hideSwitchValue)
		return showUsage(cmd)
	})
}

// switchValue is a value for which pflag prints only the flag's name.
type switchValue struct{ pflag.Value }

// Type implements [pflag.Value].
func (switchValue) Type() string { return "bool" }

// hideSwitchValue makes the help print a flag that needs no value as --yes, instead of --yes[=true|false].
func hideSwitchValue(flag *pflag.Flag) {
	if flag.NoOptDefVal == "true" {
		flag.Value = switchValue{flag.Value}
		flag.Usage = strings.TrimPrefix(flag.Usage, "`BOOL`: ") // of a setting
	}
}

// listCommands lists the top-level commands by group.
func listCommands(root *cobra.Command, all bool) string {
	var b strings.Builder
	for _, group := range root.Groups() {
		title := "\n\n  " + group.Title
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID && !cmd.Hidden && (all || slices.Contains(everydayCommands, cmd.Name())) {
				fmt.Fprintf(&b, "%s\n    %-*s %s", title, cmd.NamePadding(), cmd.Name(), cmd.Short)
				title = ""
			}
		}
	}
	if !all {
		return b.String() + "\n\n  `doorward help --all` also lists the commands for servers, LDAP, sessions and exports."
	}
	return b.String()
}
