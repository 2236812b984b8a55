package fleet

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestPartialNetworkFailuresAreReportedAndSurvived runs testdata/packets.sh. It needs root, for network namespaces of its own.
func TestPartialNetworkFailuresAreReportedAndSurvived(t *testing.T) {
	tier.Long(t, tier.Fleet)
	t.Parallel()
	if _, err := exec.LookPath("nft"); err != nil || os.Getuid() != 0 {
		t.Skip("NOT TESTED: this needs root and the program nft")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", filepath.Join(root, "e2e/fleet/testdata/packets.sh"), root)
	run.Dir = t.TempDir()
	said, err := run.CombinedOutput()
	t.Logf("%s", said)
	if err != nil {
		t.Error(err)
	}
}
