package matrix

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestAnsible plays ansible.yml with the collections of Debian's package.
func TestAnsible(t *testing.T) {
	tier.Long(t, tier.Clients)
	const program = "/usr/bin/ansible-playbook"
	if _, err := os.Stat(program); err != nil {
		if os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
			t.Fatal(err)
		}
		t.Skip("Debian's package ansible is not installed")
	}
	s := start(t)
	if !strings.HasPrefix(s.Endpoint, "http://127.0.0.1:") {
		t.Fatalf("the store is at %q", s.Endpoint)
	}
	key := s.Credentials[root]
	play := exec.CommandContext(t.Context(), program, "-i", "localhost,", "-e", "ansible_python_interpreter=/usr/bin/python3", "ansible.yml")
	play.Env = append(os.Environ(), "HOME="+t.TempDir(), "AWS_URL="+s.Endpoint, "AWS_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID="+key[0], "AWS_SECRET_ACCESS_KEY="+key[1], "AWS_SESSION_TOKEN=")
	if out, err := play.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
