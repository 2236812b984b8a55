// Package job runs a program with renewed sessions as its only credentials, for `doorward exec --renew`.
package job

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os/exec"
	"sync"
	"syscall"

	"github.com/doorward/doorward/cmd/doorward/credserver"
)

// Job is a program with the source of its sessions.
type Job struct {
	// Program has not been started. [Job.Run] replaces the sources of credentials in its Env.
	Program *exec.Cmd
	Source  Source
	// Config is the program's AWS config file, without credentials.
	Config string
	Log    *slog.Logger
	// Print writes one line to standard error.
	Print func(format string, args ...any)
}

// ExitStatus is the exit code of a program that has failed, and has reported the reason itself.
type ExitStatus int

func (s ExitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

// Run serves sessions to the program until it has exited, and then revokes them. Once the program runs, the end of ctx has no
// effect, because the program may still save a checkpoint.
func (j *Job) Run(ctx context.Context) error {
	signals := startRelay(j.Print)
	defer signals.stop()
	token := rand.Text() + rand.Text()
	files, err := createFiles(token, j.Config)
	if err != nil {
		return err
	}
	defer files.remove()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer l.Close()
	j.Program.Env = buildEnvironment(j.Program.Env, endpoint{credserver.URL(l), token, files.dir})

	sessions := &sessions{source: j.Source}
	defer sessions.revokeAll(context.WithoutCancel(ctx), j.Print)
	server, err := credserver.New(ctx, sessions, func() (string, error) { return token, nil }, j.Log)
	if err != nil {
		return err
	}
	var serving sync.WaitGroup
	defer serving.Wait()
	whileRunning, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	serving.Go(func() {
		if err := server.Serve(whileRunning, l); err != nil {
			j.Log.Error("sessions are no longer served", "error", err)
		}
	})

	if err := signals.start(ctx, j.Program); err != nil {
		return err
	}
	err = signals.wait(j.Program)
	if !server.HasServed() {
		j.Print("Warning: the program fetched no session. If it accessed S3, it used other credentials.")
	}
	return asExitStatus(err)
}

// asExitStatus converts the failure of a program to its exit code. As in a shell, that is 128 plus the number of a fatal signal.
func asExitStatus(err error) error {
	failed, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return err
	}
	if status, ok := failed.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return ExitStatus(128 + int(status.Signal()))
	}
	return ExitStatus(failed.ExitCode())
}
