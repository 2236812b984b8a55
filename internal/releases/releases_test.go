package releases

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// recorder stops its goroutine at a failure or a skip, as a test does.
type recorder struct {
	testing.TB
	outcome string
}

func (r *recorder) Fatalf(format string, args ...any) { r.stop("fails: "+format, args) }
func (r *recorder) Skipf(format string, args ...any)  { r.stop("skips: "+format, args) }

func (r *recorder) stop(format string, args []any) {
	r.outcome = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestNoReleaseIsSilentlyUntested(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{".ci", "bin", "bin/new", "tests"} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"Makefile", "bin/new/doorward"} {
		if err := os.WriteFile(name, []byte("PREVIOUS := new\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir("tests")
	for _, row := range []struct {
		find        func(testing.TB) string
		suite, want string
	}{
		{Doorward, "", "bin/new/doorward"},
		{FileServer, "", "skips: NOT TESTED"},
		{FileServer, "fleet", "fails: the release new is missing"},
	} {
		t.Setenv(tier.Variable, row.suite)
		r, done := &recorder{TB: t}, make(chan struct{})
		go func() {
			defer close(done)
			r.outcome = row.find(r)
		}()
		<-done
		if !strings.Contains(r.outcome, row.want) {
			t.Errorf("in the suite %q: got %q, want %q", row.suite, r.outcome, row.want)
		}
	}
}
