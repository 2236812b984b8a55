package install

import (
	"os/exec"
	"strings"
	"testing"
)

func TestPackagesAndTheirProgramsHaveTheVersion(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"dpkg", "rpm"} {
		if _, err := exec.LookPath(program); err != nil {
			skip(t, err.Error())
		}
	}
	number := strings.TrimSpace(readWholeFile(t, "../../internal/version/VERSION"))
	run := exec.CommandContext(t.Context(), "bash", "testdata/version.sh", number,
		findDistFile(t, "../../dist/*.deb"), findDistFile(t, "../../dist/*.rpm"), t.TempDir())
	if out, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
