package stage

import (
	"os"
	"os/exec"
	"testing"
)

// Require skips a test if a program is missing. In CI, which sets DOORWARD_REQUIRE_CLIENTS, it fails the test instead.
func Require(t testing.TB, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err == nil {
			continue
		}
		if os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
			t.Fatalf("%s is not installed; .ci/packages lists what is needed", program)
		}
		t.Skipf("NOT TESTED: %s is not installed; .ci/packages lists what is needed", program)
	}
}
