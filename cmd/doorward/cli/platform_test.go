package cli

import (
	"strings"
	"testing"
)

func TestServerCommandsAreToldFromClientCommands(t *testing.T) {
	want := map[string]bool{"login": false, "creds": false, "status": false, "backup save": false, "cluster status": false, "config check": true}
	for _, name := range serverCommands {
		want[name] = true
	}
	for name, isServer := range want {
		if cmd, rest, err := Command().Find(strings.Fields(name)); err != nil || len(rest) > 0 || isServerCommand(cmd) != isServer {
			t.Errorf("%s is a server command: want %v (%v, %v)", name, isServer, rest, err)
		}
	}
}
