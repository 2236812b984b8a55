package cli

import (
	"context"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/debugsocket"
)

// startDebugSocket is called before a server starts, so that a start that hangs can be examined too.
func startDebugSocket(cmd *cobra.Command, role debugsocket.Role, settings []debugsocket.Setting, log *slog.Logger) (_ context.Context, stop func()) {
	return debugsocket.Start(cmd.Context(), debugsocket.Process{Role: role, Version: buildVersion(), Settings: settings}, log)
}

// discloseFlags returns the flags of a command without a settings file, as the debug socket serves them.
func discloseFlags(cmd *cobra.Command) (all []debugsocket.Setting) {
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if flag.Name == "help" {
			return
		}
		setting := debugsocket.Setting{Name: strings.ReplaceAll(flag.Name, "-", "_"), From: "default"}
		setting.Value, _ = config.DiscloseValue(setting.Name, flag.Value.String())
		if flag.Changed {
			setting.From = "--" + flag.Name
		}
		all = append(all, setting)
	})
	return all
}
