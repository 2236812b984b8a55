package fleet

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestAStoreWithoutDNSElectsALeader runs testdata/dns.sh. It needs root, for a network and an /etc
// of its own.
func TestAStoreWithoutDNSElectsALeader(t *testing.T) {
	tier.Long(t, tier.Fleet)
	if _, err := exec.LookPath("ip"); err != nil || os.Getuid() != 0 {
		t.Skip("NOT TESTED: this needs root and the program ip")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "bash", filepath.Join(root, "e2e/fleet/testdata/dns.sh"), root)
	run.Dir = t.TempDir()
	if said, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}
