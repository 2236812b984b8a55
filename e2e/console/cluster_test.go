package console

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

// clusterStatus is what doorward cluster status prints.
type clusterStatus struct {
	Leader     string
	LastBackup string `json:"last_backup"`
	Members    []struct {
		ID      string
		Expires string `json:"certificate_expires"`
	}
}

// TestAClusterIsRun adds a member, moves the leader, takes a backup and removes a node, on a store of three.
func TestAClusterIsRun(t *testing.T) {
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
	ask := func(out any, args ...string) {
		t.Helper()
		text, err := f.Doorward(t.Context(), 0, append(args, "--output", "json")...)
		if err == nil {
			err = json.Unmarshal([]byte(text), out)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	b := open(t, f.API(0))
	b.signIn(f.AccessKey, f.SecretKey)
	b.see("Needs attention")
	b.find("Cluster")
	b.see("no backup yet")

	b.choose("Add a node or gateway")
	b.ask("Accessibility.enable", nil)
	b.inspect("cluster: Add a node or gateway")
	b.write("Name", "s3-eu-1")
	b.choose("Create a join token")
	b.see("doorward setup --join ")
	b.see(f.Peers()[2])
	b.photographAll("cluster-join")
	b.choose("I have saved it")
	b.see("s3-eu-1")
	type token struct{ Name string }
	var tokens []token
	ask(&tokens, "cluster", "token", "list")
	if len(tokens) != 3 || !slices.Contains(tokens, token{"s3-eu-1"}) {
		t.Errorf("join tokens: %+v", tokens)
	}

	if err := f.StartSidecar(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.reload()
	b.see("Member since")
	b.run(`[...document.querySelectorAll("h2")].find((h) => h.innerText === "Gateways").scrollIntoView()`)
	b.photographAll("cluster-members")
	b.inRow("gateway-1\tSidecar\tMember since", "Remove")
	b.see("This host will stop serving")
	b.press("Remove")
	b.see("Done.")
	ask(&tokens, "cluster", "token", "list")
	if len(tokens) != 3 || slices.Contains(tokens, token{"gateway-1"}) {
		t.Errorf("join tokens after the removal: %+v", tokens)
	}

	b.choose("Back up")
	b.see("doorward backup save")
	shown := strings.Fields(fmt.Sprint(b.run(`return document.querySelector("dialog[open]").innerText.match(/doorward (backup save .*\.pass)/)[1]`)))
	dir := t.TempDir()
	shown[2], shown[4] = filepath.Join(dir, shown[2]), filepath.Join(dir, shown[4])
	if err := os.WriteFile(shown[4], []byte("a-long-passphrase"), 0o600); err != nil {
		t.Fatal(err)
	}
	ask(new(any), shown...)
	b.choose("Done")
	b.run(`await patiently("backup", () => [...document.querySelectorAll("dl div")].some((d) => d.innerText.startsWith("Last backup") && !d.innerText.includes("Never")))`)

	// The other voter gets what a button in its row does.
	const rows = `const rows = () => [...document.querySelectorAll("tr")].map((row) => ({ row, id: row.querySelector(".note")?.title, role: row.cells[1].innerText }));
		const { row, id } = await patiently("another voter", () => rows().find((r) => r.role === "voter" && !r.row.innerText.includes("this node")));
		const use = (text) => click([...row.querySelectorAll("button")].find((b) => b.innerText === text));`
	other := b.run(rows + `use("Make leader"); await patiently("new leader", () => rows().some((r) => r.role === "leader" && r.id === id)); return id`)
	var now clusterStatus
	ask(&now, "cluster", "status")
	if now.Leader != other || now.LastBackup == "" || len(now.Members) != 3 || now.Members[0].Expires == "" {
		t.Errorf("after a backup and a change of the leader to %v: %+v", other, now)
	}
	removed := b.run(rows + `use("Remove"); await press("Remove"); await patiently("two nodes", () => !rows().some((r) => r.id === id)); return id`)
	ask(&now, "cluster", "status")
	if len(now.Members) != 2 || now.Members[0].ID == removed || now.Members[1].ID == removed {
		t.Errorf("after %v was removed: %+v", removed, now)
	}
}
