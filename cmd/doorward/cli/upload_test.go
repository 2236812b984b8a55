package cli

import (
	"io"
	"testing"
	"time"
)

func TestCommandsThatImportAllowTimeForTheUpload(t *testing.T) {
	t.Parallel()
	for explicit, want := range map[string]time.Duration{"": time.Minute, "5s": 5 * time.Second} {
		for _, path := range [][]string{{"apply"}, {"import", "minio"}} {
			a := &app{Process: Process{Out: io.Discard, Err: io.Discard, Getenv: func(string) string { return "" }}}
			cmd, _, err := newRoot(a).Find(path)
			if err == nil && explicit != "" {
				err = cmd.ParseFlags([]string{"--timeout", explicit})
			}
			if err != nil {
				t.Fatal(err)
			}
			cmd.PreRun(cmd, nil)
			if a.timeout != want {
				t.Errorf("%s with --timeout %q waits %v, want %v", path, explicit, a.timeout, want)
			}
		}
	}
}
