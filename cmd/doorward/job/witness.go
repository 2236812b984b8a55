package job

import (
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/doorward/doorward/internal/platform"
)

// A witness is an idle process in the job's process group. Its parent cannot see where a signal was sent, but a signal that the
// witness gets too was sent to the group or to each process, and has therefore reached the program.
//
// The witness writes one byte for each signal: its number. It writes an echo when it is ready, and one after each byte of its input.
// It exits at the end of its input, so also if its parent is killed.
type witness struct {
	cmd     *exec.Cmd
	queries io.WriteCloser
	reports chan syscall.Signal
}

const (
	// witnessName does not contain "doorward", so that `pkill doorward`, which misses the program, misses the witness too.
	witnessName = "signal-witness"

	echo syscall.Signal = 0
	// window is the time within which two processes receive a signal that was sent to both. The witness delays each echo by it, so
	// that a busy host delays the decision instead of changing it.
	window = 100 * time.Millisecond
)

// A witness starts before main, so that it also works in a test's binary, and skips the initialization of the commands.
func init() {
	if len(os.Args) == 1 && os.Args[0] == witnessName {
		runWitness()
		os.Exit(0)
	}
}

func runWitness() {
	report := func(s syscall.Signal) { _, _ = os.Stdout.Write([]byte{byte(s)}) } // fails only if the parent is gone
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, platform.RelayedSignals...)
	go func() {
		for s := range signals {
			report(s.(syscall.Signal))
		}
	}()
	report(echo)
	forEachByte(os.Stdin, func(byte) {
		time.AfterFunc(window, func() { report(echo) })
	})
}

func forEachByte(r io.Reader, do func(byte)) {
	next := make([]byte, 1)
	for {
		if _, err := io.ReadFull(r, next); err != nil {
			return
		}
		do(next[0])
	}
}

func startWitness() (*witness, error) {
	path, err := findOwnProgram()
	if err != nil {
		return nil, err
	}
	w := &witness{cmd: &exec.Cmd{Path: path, Args: []string{witnessName}, Env: []string{}}, reports: make(chan syscall.Signal)}
	if w.queries, err = w.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := w.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := w.cmd.Start(); err != nil {
		return nil, err
	}
	go func() { // ends with the witness
		defer close(w.reports)
		forEachByte(out, func(report byte) { w.reports <- syscall.Signal(report) })
	}()
	return w, nil
}

// findOwnProgram prefers a path whose last element is not "doorward", because Linux names a process after it.
func findOwnProgram() (string, error) {
	if runtime.GOOS == "linux" {
		return "/proc/self/exe", nil
	}
	return os.Executable()
}

func (w *witness) requestEcho() {
	_, _ = w.queries.Write([]byte{0}) // if the witness has exited, its reports end too
}

// stop returns when the witness has exited.
func (w *witness) stop() {
	_ = w.cmd.Process.Kill() // it may have exited already
	for range w.reports {
	}
	_ = w.cmd.Wait()
}
