package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/internal/platform"
)

// sourceVariables select sources of credentials that AWS SDKs try before the container endpoint.
var sourceVariables = []string{
	"AWS_ROLE_ARN", "AWS_ROLE_SESSION_NAME", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CREDENTIAL_FILE", "AWS_CREDENTIAL_PROFILES_FILE",
	"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
}

// childStatus is the exit code of a child that has failed, and has reported the reason itself.
type childStatus int

func (s childStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

// runJob runs a child, serves it sessions until it has ended, and then revokes them. An interrupt does not end the service, because
// the child may still save a checkpoint.
func (a *app) runJob(ctx context.Context, child *exec.Cmd, source issuer, profile string, settings map[string]string) error {
	config, err := client.CopyProfileSettings(a.Getenv, profile)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "doorward-exec-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer l.Close()
	if err := writeJobFiles(dir, config, l.Addr(), settings); err != nil {
		return err
	}
	child.Env = replaceVariables(os.Environ(), slices.Concat(keyVariables, sourceVariables), settings)
	child.Stdin, child.Stdout, child.Stderr = os.Stdin, os.Stdout, os.Stderr

	sessions := &jobSessions{source: source}
	defer sessions.revokeAll(context.WithoutCancel(ctx), a.say)
	d := &dispenser{token: settings["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"], log: a.logger("info", "text"), renewing: make(chan struct{}, 1)}
	if err := sessions.attach(ctx, d); err != nil {
		return err
	}

	var serving sync.WaitGroup
	defer serving.Wait()
	whileRunning, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	serving.Go(func() {
		if err := d.serve(whileRunning, l); err != nil {
			d.log.Error("sessions are no longer served", "error", err)
		}
	})
	return runChild(ctx, child)
}

// writeJobFiles writes the files that replace the caller's AWS files, and adds the variables for them and the endpoint to settings.
func writeJobFiles(dir, config string, endpoint net.Addr, settings map[string]string) error {
	token := rand.Text() + rand.Text()
	settings["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = fmt.Sprintf("http://%s/credentials", endpoint)
	settings["AWS_CONTAINER_AUTHORIZATION_TOKEN"] = token
	settings["AWS_EC2_METADATA_DISABLED"] = "true" // some SDKs try it next if the endpoint fails
	for variable, content := range map[string]string{
		"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": token, // Rust's object_store ignores the endpoint without it
		"AWS_CONFIG_FILE":                        config,
		"AWS_SHARED_CREDENTIALS_FILE":            "",
		"BOTO_CONFIG":                            "",
	} {
		path, err := filepath.Abs(filepath.Join(dir, variable))
		if err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			return err
		}
		settings[variable] = path
	}
	return nil
}

// runChild runs a child, and forwards signals to it. It starts none if ctx is done.
func runChild(ctx context.Context, child *exec.Cmd) error {
	signals := make(chan os.Signal, 16)
	// A signal that nohup has set to be ignored stays so for the child.
	signal.Notify(signals, slices.DeleteFunc(slices.Clone(platform.RelayedSignals), signal.Ignored)...)
	defer signal.Stop(signals)
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := child.Start(); err != nil {
		return fmt.Errorf("run %s: %w", child.Path, err)
	}
	ended := make(chan error)
	go func() { ended <- child.Wait() }()
	for {
		select {
		case s := <-signals:
			if platform.NeedsForwarding(s) {
				_ = child.Process.Signal(s) // it may just have ended
			}
		case err := <-ended:
			return asChildStatus(err)
		}
	}
}

// asChildStatus converts the failure of a child to its exit code. As in a shell, that is 128 plus the number of a fatal signal.
func asChildStatus(err error) error {
	failed, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return err
	}
	if status, ok := failed.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return childStatus(128 + int(status.Signal()))
	}
	return childStatus(failed.ExitCode())
}
