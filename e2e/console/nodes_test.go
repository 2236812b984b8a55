package console

import (
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

// startFleet returns three nodes with a gateway, and each node as its root user sees it.
func startFleet(t *testing.T) (f *stage.Fleet, nodes [3]store) {
	t.Helper()
	tier.Long(t, tier.Console)
	t.Parallel()
	binary, err := filepath.Abs("../../bin/doorward")
	if err != nil {
		t.Fatal(err)
	}
	f, err = stage.StartFleet(t.Context(), stage.Config{Doorward: binary, Gateway: filepath.Join(filepath.Dir(binary), "versitygw"), Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	for i := range nodes {
		nodes[i] = store{Endpoint: f.API(i), Gateway: f.S3, AccessKeyID: f.AccessKey, SecretAccessKey: f.SecretKey}
	}
	return f, nodes
}

func TestARevocationReachesOtherNodesAndTheGateway(t *testing.T) {
	f, nodes := startFleet(t)
	nodes[0].doorward(t, "user", "create", "ida", "--policy", "readwrite")
	key := nodes[0].as(t, nodes[0].doorward(t, "access-key", "create", "ida", "-o", "json"))
	ida := open(t, f.API(0))
	ida.signIn(key.AccessKeyID, key.SecretAccessKey)
	ida.see("Hello, ida")
	wantAtGateway(t, true, key)

	b := open(t, f.API(2)+"/console/#/users/ida/keys") // the gateway's sidecar follows another node
	b.signIn(f.AccessKey, f.SecretKey)
	b.press("Disable")
	b.see("Disable the access key " + key.AccessKeyID)
	b.press("Disable")
	b.see("Done.")

	if response, body := key.send(t, "GET", "", "", ""); response.StatusCode != http.StatusForbidden {
		t.Errorf("the gateway responds with %d: %s", response.StatusCode, body)
	}
	for i := range nodes {
		key.Endpoint = f.API(i)
		if out, err := key.try("whoami"); err == nil {
			t.Errorf("node %d accepts the key: %s", i, out)
		}
	}
	ida.run(`location.hash = "#/requests"`)
	ida.see("Your session is no longer valid")
}

func TestTheClusterPageShowsThePresent(t *testing.T) {
	f, nodes := startFleet(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	token, err := f.Token(t.Context(), "sidecar")
	check(err)
	b := open(t, f.API(0)+"/console/#/cluster")
	b.signIn(f.AccessKey, f.SecretKey)

	b.part("the deletion of an unused token removes no host", func(t *testing.T) {
		b.inRow("Unused token", "Delete")
		dir := t.TempDir()
		sidecar, err := process.Start(t.Context(), filepath.Join(dir, "log"), nil, "../../bin/doorward", "sidecar", "--nodes", f.Peers()[0],
			"--name", "s3-2", "--state", filepath.Join(dir, "state"), "--socket", filepath.Join(dir, "s"), "--token-file", nodes[0].file(t, token))
		check(err)
		defer sidecar.Stop()
		b.seeAfterPolling(`s3-2\s+Sidecar\s+Member since`)
		b.press("Delete")
		b.see("a host has joined with it")
		b.photographAll("token-used")
		b.press("Cancel")
		nodes[0].has(t, "s3-2", "cluster", "token", "list")
		b.inRow("s3-2\tSidecar\tMember since", "Remove")
		b.press("Remove")
		b.see("Done.")
	})

	b.part("an update keeps the focus", func(*testing.T) {
		b.run(`const old = await pressable("Make leader"), node = old.closest("tr").cells[0].innerText;
			old.focus();
			old.closest("table").append("outdated");
			await old.closest("section").again(true);
			const now = document.activeElement;
			if (now === old || now.innerText !== "Make leader" || now.closest("tr").cells[0].innerText !== node) throw new Error(now.outerHTML)`)
	})

	b.part("a node that hangs", func(*testing.T) {
		check(syscall.Kill(f.NodeProcess(0), syscall.SIGSTOP))
		defer syscall.Kill(f.NodeProcess(0), syscall.SIGCONT)
		b.seeAfterPolling(`is not responding, so this page is outdated`) // before any read has timed out
		b.run(`const timer = setInterval(() => { expire(); pass(); }, 200), sections = [...document.querySelectorAll("main section")];
			await patiently("errors", () => sections.every((one) => one.innerText.includes("not responding"))).finally(() => clearInterval(timer))`)
		b.see("Open the console on another node.")
		b.photographAll("node-hangs")
	})

	b.part("every section recovers", func(*testing.T) {
		b.visit("#/nowhere")
		check(f.StopNode(1))
		check(f.StopNode(2))
		b.run(`location.hash = "#/cluster"`)
		b.seeAfterPolling(`Certificates\s+[^\n]*(leader|respond)`)
		check(f.StartNode(t.Context(), 1))
		check(f.StartNode(t.Context(), 2))
		b.seeAfterPolling(`3 of 3[^]*Member since[^]*Certificate authority`)
	})

	b.part("changes of the cluster are changes", func(t *testing.T) {
		leader, err := f.Leader(t.Context(), 0)
		check(err)
		nodes[0].doorward(t, "cluster", "transfer", f.Peers()[min(leader, 1)^1])
		nodes[0].doorward(t, "cluster", "remove", f.Peers()[2])
		b.wantLog("#/changes", []string{"removed host s3-2", "transferred the leadership of the cluster"})
		b.wantLog("#/changes?show=unchanged", nil, "removed", "transferred")
		if found := b.readLog("#/changes?search=removed"); len(found) != 2 || !strings.HasPrefix(found[0], "removed node ") {
			t.Errorf("a search for removals finds %q", found)
		}
	})
}
