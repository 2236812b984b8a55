package install

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestTheModuleIsInstalledAndImportedFromGit runs testdata/module.sh: go install, and programs outside of the checkout that import the released packages.
func TestTheModuleIsInstalledAndImportedFromGit(t *testing.T) {
	tier.Long(t, tier.Deploy)
	t.Parallel()
	for _, program := range []string{"curl", "python3"} {
		if _, err := exec.LookPath(program); err != nil {
			skip(t, err.Error())
		}
	}
	here, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "bash", filepath.Join(here, "module.sh"), filepath.Join(here, "../../.."), here)
	run.Dir = t.TempDir()
	if said, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}
