package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var commands = regexp.MustCompile("(?sm)^```sh\n(.*?)^```$")

// TestTheFirstScreenWorksAsItStands runs the commands of the README, unchanged and in their order, in a new
// clone of what this checkout has, in a new home, with the programs alone that the README names, and in a
// network of its own: testdata/readme.sh.
func TestTheFirstScreenWorksAsItStands(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for i, block := range commands.FindAllStringSubmatch(string(text), -1) {
		if err := os.WriteFile(filepath.Join(dir, []string{"run", "user", "credentials", "before", "test", "more"}[i]), []byte(block[1]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if tests, err := os.ReadFile(filepath.Join(dir, "test")); err != nil || strings.TrimSpace(string(tests)) != "make test" {
		t.Fatalf("the README's last command is %q, %v; want the one that runs this test", tests, err)
	}
	for _, program := range []string{"dpkg-query", "aws", "unshare", "ip", "ss"} {
		if _, err := exec.LookPath(program); err != nil {
			skip(t, err.Error())
		}
	}
	if said, err := exec.Command("unshare", "--net", "--map-root-user", "true").CombinedOutput(); err != nil {
		skip(t, "this needs a network of its own: "+string(said))
	}
	run := exec.Command("unshare", "--net", "--map-root-user", "bash", filepath.Join(root, "e2e/install/testdata/readme.sh"), root)
	run.Dir = dir
	if said, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}
