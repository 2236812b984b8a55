package private

import (
	"os/exec"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func TestAQuotedPathCanBePastedIntoAShell(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skipf("NOT TESTED: %v", err)
	}
	for _, path := range []string{"a b", "a\xff.doorward", "$(echo a)`echo b`$HOME", `it's "a" \n`, "a\nb\x1b[2J", "é\u202ea\ufffd"} {
		quoted := quotePath(path)
		got, err := exec.Command("bash", "-c", "printf %s/ "+quoted).Output()
		if err != nil || string(got) != path+"/" || !utf8.ValidString(quoted) || strings.ContainsFunc(quoted, unicode.IsControl) {
			t.Errorf("%q is quoted as %q, which the shell reads as %q: %v", path, quoted, got, err)
		}
	}
}

func TestTheLogAddsNoQuotesToAPath(t *testing.T) {
	log, quoted := new(servertest.Log), quoteForLog("/a b=\"$(c)\"\u00a0é\xff")
	servertest.NewLogger(log).Info("test", "file", quoted)
	wantLog(t, log.String(), "file="+quoted+"\n")
}
