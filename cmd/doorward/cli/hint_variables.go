package cli

import (
	"log/slog"

	"github.com/agnivade/levenshtein"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/service"
)

// otherVariables are the known environment variables that are not settings of a node, sidecar or gateway.
var otherVariables = []string{
	"DOORWARD_ENDPOINT", "DOORWARD_CONTEXT", "DOORWARD_ACCOUNT", "DOORWARD_OUTPUT",
	secretVariable, tokenVariable, configVariable, sidecarVariable, gatewayVariable, service.HeldVariable,
}

// warnMisspelt logs environment variables that look like settings but are unknown. Unlike unknown settings in
// a file, they are not rejected, so that a server that ran with them still starts after an upgrade.
func (f *settingFlags[C]) warnMisspelt(a *app, in *C, log *slog.Logger) {
	for _, v := range config.FindMisspelt(f.settings, in, a.Environ, otherVariables) {
		log.Warn("unknown environment variable is ignored", "variable", v.Name, "nearest", v.Nearest)
	}
}

// warnMisspelt warns about variables within two edits of a variable that commands read, such as
// DOORWARD_ACCOUNT: the command would run against a different target than the caller intends. Other unknown
// variables may belong to the caller's scripts.
func (a *app) warnMisspelt() {
	for _, v := range config.FindMisspelt[config.Server](nil, nil, a.Environ, otherVariables) {
		if v.Nearest != "" && levenshtein.ComputeDistance(v.Name, v.Nearest) <= 2 {
			a.say("Warning: the variable %s has no effect. Did you mean %s?", v.Name, v.Nearest)
		}
	}
}
