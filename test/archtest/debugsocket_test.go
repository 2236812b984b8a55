package archtest

import (
	"go/ast"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// These packages register handlers on the default mux that serve profiles or the command line.
func TestNoProgramServesProfilesOnTheNetwork(t *testing.T) {
	output, err := exec.Command("go", "list", "-deps", module+"/cmd/doorward").Output()
	linked := strings.Fields(string(output))
	if err != nil || !slices.Contains(linked, "runtime/pprof") {
		t.Fatalf("%v: %s", err, output)
	}
	for _, name := range []string{"net/http/pprof", "golang.org/x/net/trace"} {
		if slices.Contains(linked, name) {
			t.Errorf("doorward links %s", name)
		}
	}
}

// Profiles contain the labels of goroutines, and `doorward debug` does not redact profiles.
func TestNoGoroutineHasLabels(t *testing.T) {
	for _, f := range sources(t) {
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			if selector, ok := n.(*ast.SelectorExpr); ok && selector.Sel.Name == "Labels" && slices.Contains(f.imports, "runtime/pprof") {
				t.Errorf("%s sets profile labels, which could carry a secret into a debug archive", f.path)
			}
			return true
		})
	}
}

// An abstract socket belongs to a network namespace, and no other option of a sandbox hides it.
func TestUnitsDoNotHideTheDebugSocket(t *testing.T) {
	units, err := filepath.Glob("../../deploy/systemd/*.service")
	if err != nil || len(units) == 0 {
		t.Fatal(units, err)
	}
	ownNetwork := regexp.MustCompile(`(?m)^(PrivateNetwork|NetworkNamespacePath)=`)
	allowsUnix := regexp.MustCompile(`(?m)^RestrictAddressFamilies=AF_UNIX\b`)
	for _, unit := range units {
		text, err := os.ReadFile(unit)
		if err != nil || ownNetwork.Match(text) || !allowsUnix.Match(text) {
			t.Errorf("%s: `doorward debug` needs AF_UNIX and the host's network namespace (%v)", unit, err)
		}
	}
}
