package job

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/doorward/doorward/internal/platform"
)

// maxEchoWait limits the wait for a witness that was stopped.
const maxEchoWait = 2 * time.Second

// relay forwards the signals that have reached this process, but not the program.
type relay struct {
	witness   *witness              // nil if none was started
	reports   <-chan syscall.Signal // nil if no witness runs
	witnessed map[os.Signal]time.Time
	pending   []arrival

	signals chan os.Signal
	// held catches signals until the sessions are revoked. It omits SIGINT, so that a user can interrupt the wait for the store.
	held chan os.Signal
}

// arrival is a signal to this process that waits for the witness's echo.
type arrival struct {
	signal os.Signal
	at     time.Time
}

// startRelay starts the witness, which gets ready while the job gets its first session.
func startRelay(warn func(format string, args ...any)) *relay {
	r := &relay{witnessed: map[os.Signal]time.Time{}, signals: make(chan os.Signal, 16), held: make(chan os.Signal, 1)}
	if !platform.NeedsForwarding(syscall.SIGTERM) {
		return r
	}
	w, err := startWitness()
	if err != nil {
		warn("Warning: a signal to the process group will reach the program twice: %v", err)
		return r
	}
	r.witness, r.reports = w, w.reports
	return r
}

func (r *relay) stop() {
	if r.witness != nil {
		r.witness.stop()
	}
	signal.Stop(r.signals)
	signal.Stop(r.held)
}

// start starts the program, unless ctx is done.
func (r *relay) start(ctx context.Context, program *exec.Cmd) error {
	if r.reports != nil {
		<-r.reports // it is ready, or has exited
	}
	for _, s := range slices.DeleteFunc(slices.Clone(platform.RelayedSignals), signal.Ignored) { // nohup also applies to the program
		signal.Notify(r.signals, s)
		if s != os.Interrupt {
			signal.Notify(r.held, s)
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := program.Start(); err != nil {
		return fmt.Errorf("run %s: %w", program.Path, err)
	}
	return nil
}

// wait forwards signals, in their order, until the program has exited.
func (r *relay) wait(program *exec.Cmd) error {
	defer signal.Stop(r.signals)
	ended := make(chan error)
	go func() { ended <- program.Wait() }()
	for {
		select {
		case s := <-r.signals:
			r.enqueue(s)
		case report, isRunning := <-r.reports:
			switch {
			case !isRunning:
				r.reports = nil
			case report == echo:
				r.decideFirst(program.Process)
			default:
				r.witnessed[report] = time.Now()
			}
		case <-r.afterEchoIsOverdue():
			r.decideFirst(program.Process)
		case err := <-ended:
			return err
		}
	}
}

func (r *relay) enqueue(s os.Signal) {
	if !platform.NeedsForwarding(s) {
		return
	}
	r.pending = append(r.pending, arrival{s, time.Now()})
	if r.reports != nil {
		r.witness.requestEcho()
	}
}

func (r *relay) afterEchoIsOverdue() <-chan time.Time {
	switch {
	case len(r.pending) == 0:
		return nil
	case r.reports == nil:
		return time.After(0)
	}
	return time.After(time.Until(r.pending[0].at.Add(maxEchoWait)))
}

// decideFirst forwards the oldest pending signal, unless the program has received it. A program that has left the group, as timeout
// does, misses the signals to the group.
func (r *relay) decideFirst(program *os.Process) {
	if len(r.pending) == 0 { // the echo was overdue
		return
	}
	first := r.pending[0]
	r.pending = r.pending[1:]
	if r.witnessed[first.signal].Before(first.at.Add(-window)) || !platform.SharesProcessGroup(program.Pid) {
		_ = program.Signal(first.signal) // it may just have exited
	}
}
