package console

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// TestAConditionHasATitleASentenceAndACommand stops the only gateway of an installation.
func TestAConditionHasATitleASentenceAndACommand(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	address, err := freeport.Addresses(3)
	if err != nil {
		t.Fatal(err)
	}
	s := serve(t, "DOORWARD_PEER_LISTEN="+address[2], "DOORWARD_PEER_PLAIN=true", "DOORWARD_PEER_GOSSIP=off")
	gateway, err := process.Start(t.Context(), filepath.Join(t.TempDir(), "log"), nil, "../../bin/doorward", "gateway", "--listen", address[0], "--http", address[1],
		"--name", "s3-1", "--store", s.Endpoint, "--plain", "--nodes", address[2], "--state", t.TempDir(), "--backend", versitygw(t), "--backend-key-file", s.file(t, "backend:backend-secret\n"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { gateway.Stop() })
	awaitStatus := func(text string) {
		wait.Until(t, "the status has "+text, func() bool {
			out, _ := s.try("status")
			return strings.Contains(out, text)
		})
	}
	awaitStatus("reachable;")

	b := open(t, s.Endpoint)
	b.ask("Emulation.setTimezoneOverride", map[string]any{"timezoneId": "Asia/Kolkata"})
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("The service is healthy")
	b.visit("#/cluster")
	b.see("The store has one voting node")
	b.see("s3-1")
	b.photographAll("health-system")
	if text := b.run(`return document.body.innerText`).(string); regexp.MustCompile(`(?i)sidecar|S3 host`).MatchString(text) {
		t.Errorf("an installation with only gateways shows:\n%s", text)
	}

	if err := gateway.Stop(); err != nil {
		t.Fatal(err)
	}
	awaitStatus("not connected")
	b.visit("#/")
	b.see("A gateway is not connected")
	b.see("The service has an outage")
	shown := b.run(`const one = [...document.querySelectorAll(".condition")].find((c) => c.innerText.includes("s3-1")), time = one.querySelector("time");
		const local = new Date(time.dateTime).toLocaleTimeString(undefined, { timeStyle: "short", timeZone: "Asia/Kolkata" });
		return [one.innerText, time.innerText.includes(local), one.querySelector(".command code").innerText, one.querySelector(".command button").innerText]`).([]any)
	if text := shown[0].(string); regexp.MustCompile(`\d\dZ|[|` + "`" + `]|(?i)sidecar`).MatchString(text) {
		t.Errorf("the condition is not plain text: %s", text)
	}
	if shown[1] != true || shown[2] != "doorward cluster token list" || shown[3] != "Copy" {
		t.Errorf("local time, command and button: %v", shown[1:])
	}
	b.photographAll("health-home")
	b.visit("#/cluster")
	b.see("No gateway is connected")
	b.photographAll("health-outage")
}
