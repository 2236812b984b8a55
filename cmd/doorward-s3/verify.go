package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/doorward/doorward/fileserver/private"
)

const (
	// maxNamedUnchecked keeps a tree from a shell from burying the damaged files.
	maxNamedUnchecked = 20
	progressInterval  = 500 * time.Millisecond
	eraseLine         = "\r\x1b[K"
)

// verify writes its findings and a summary to out, and its progress to terminal.
func verify(args []string, out, terminal io.Writer) error {
	config, isStrict, err := parseOffline(args, "--verify", "strict")
	if err != nil {
		return err
	}
	var v private.Verifier
	var screen sync.Mutex
	v.Report = func(verdict private.Verdict, subject string, cause error) {
		if verdict == private.Unchecked && v.Counts[verdict].Load() > maxNamedUnchecked {
			return
		}
		screen.Lock()
		defer screen.Unlock()
		fmt.Fprint(terminal, eraseLine)
		fmt.Fprintf(out, "%v: %s: %v\n", verdict, subject, cause)
	}
	stop := startRepeating(func() {
		screen.Lock()
		defer screen.Unlock()
		fmt.Fprint(terminal, eraseLine, summarize(&v))
	})
	err = v.Run(config)
	stop()
	fmt.Fprint(terminal, eraseLine)
	if err != nil {
		return err
	}
	if v.Retimed > 0 {
		fmt.Fprintf(out, "The modification times of %d intact files differ from those of their uploads, so the server would give them other ETags. "+
			"Copy with rsync -aX to a file system with times in nanoseconds.\n", v.Retimed)
	}
	fmt.Fprintln(out, summarize(&v))
	return checkCounts(&v, isStrict)
}

func checkCounts(v *private.Verifier, isStrict bool) error {
	switch {
	case v.Counts[private.Damaged].Load() > 0:
		return errors.New("the directory has damaged objects: restore them from an intact copy, as docs/object-backups.md describes")
	case v.Counts[private.Unreadable].Load() > 0:
		return errors.New("some files cannot be read: if this is the server's account, correct their owner and mode; otherwise run the command as root")
	case isStrict && v.Counts[private.Unchecked].Load()+v.Retimed > 0:
		return errors.New("some files are unchecked or have other times: if you add or change files in a shell, omit --strict")
	}
	return nil
}

func summarize(v *private.Verifier) string {
	var text string
	for verdict := range v.Counts {
		text += fmt.Sprintf("%d %v, ", v.Counts[verdict].Load(), private.Verdict(verdict))
	}
	return fmt.Sprintf("%s%d MiB read", text, v.Bytes.Load()>>20)
}

// startRepeating calls show at once, and then at each [progressInterval]. stop waits for the last call.
func startRepeating(show func()) (stop func()) {
	stopped := make(chan struct{})
	go func() {
		for {
			show()
			select {
			case <-stopped:
				return
			case <-time.After(progressInterval):
			}
		}
	}()
	return func() { stopped <- struct{}{} }
}

// findTerminal returns standard error if it is a terminal, and otherwise discards.
func findTerminal() io.Writer {
	if info, err := os.Stderr.Stat(); err == nil && info.Mode()&os.ModeCharDevice != 0 {
		return os.Stderr
	}
	return io.Discard
}
