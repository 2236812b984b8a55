package console

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

// seeAfterPolling lets the page's timers run until a text appears.
func (b *browser) seeAfterPolling(pattern string) {
	b.Helper()
	b.run(`const pattern = new RegExp(%s), timer = setInterval(pass, 500);
		await patiently(pattern, () => pattern.test(document.body.innerText)).finally(() => clearInterval(timer))`, pattern)
}

func TestAnOpenClusterPageShowsFailures(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	binary, err := filepath.Abs("../../bin/doorward")
	if err != nil {
		t.Fatal(err)
	}
	f, err := stage.StartNodes(t.Context(), stage.Config{Doorward: binary, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	if err := f.StartSidecar(t.Context()); err != nil {
		t.Fatal(err)
	}
	b := open(t, f.API(0))
	b.signIn(f.AccessKey, f.SecretKey)
	b.see("Needs attention")
	b.visit("#/cluster")
	b.see("Connected")

	if err := f.StopSidecar(); err != nil {
		t.Fatal(err)
	}
	b.seeAfterPolling(`Disconnected\s+\d+\s+([2-9]|\d\d)\.\d s ago`)
	if out, err := f.Doorward(t.Context(), 0, "status", "--sidecars"); err != nil || !regexp.MustCompile(`no +\d+ +\d+ +[\dm.]+\ds `).MatchString(out) {
		t.Errorf("the staleness of a stopped sidecar is below a second: %s, %v", out, err)
	}
	if err := f.StopNode(2); err != nil {
		t.Fatal(err)
	}
	b.seeAfterPolling(`Unhealthy[^]*The service has warnings|The service has warnings[^]*Unhealthy`)
	b.photographAll("cluster-node-down")
	if row := b.run(`return [...document.querySelectorAll("tr")].find((row) => row.innerText.includes("Unhealthy")).innerText`).(string); strings.Contains(row, "Make leader") {
		t.Errorf("a stopped node can be made the leader: %s", row)
	}
}

func TestAnOpenListOfAccessRequestsFollowsOtherClients(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "user", "create", "eve", "--secret-key-file", s.file(t, password))
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/requests")
	b.see("No access requests")
	s.asUser("eve").doorward(t, "request", "s3://docs", "--access", "read")
	b.seeAfterPolling("eve requested permission to read docs")
}
