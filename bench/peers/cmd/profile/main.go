// Command profile measures where answers, changes and the gateway spend their time, and writes a processor
// profile for the builds to come on its output.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/cmd/doorward/cli"
	"github.com/doorward/doorward/internal/glob"
)

// profiles names, to the nodes of the store that is measured, the directory for their profiles.
const profiles = "PROFILES"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if dir := os.Getenv(profiles); dir != "" {
		os.Exit(node(ctx, dir))
	}
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "profile:", err)
		os.Exit(1)
	}
}

// node is the program doorward, and keeps a profile of itself.
func node(ctx context.Context, dir string) (status int) {
	err := measure.Profile(filepath.Join(dir, fmt.Sprint(os.Getpid())), func() error {
		status = cli.Main(ctx, cli.Process{Args: os.Args[1:], In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Getenv: os.Getenv})
		return nil
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "profile:", err)
		return 1
	}
	return status
}

// run measures answers in this process, changes in the nodes of stores of their own, and requests in a gateway.
func run(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "doorward-profile-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.Setenv(profiles, dir); err != nil {
		return err
	}
	figures := report.New(report.NewRun(""))
	if err := measure.Profile(filepath.Join(dir, "answers"), func() error { return bench.DefaultVerify().Run(ctx, figures) }); err != nil {
		return err
	}
	const clients, long = 128, 5 * time.Second
	if err := (bench.Write{Program: self, Nodes: 3, Writers: []int{clients}, For: long}).Run(ctx, figures); err != nil {
		return err
	}
	if err := loadSessions(ctx, bench.Write{Program: self, Nodes: 3, Writers: []int{clients}, For: long}); err != nil {
		return err
	}
	if err := loadGateway(ctx, self, long); err != nil {
		return err
	}
	files, err := glob.In(dir, "*")
	if err != nil {
		return err
	}
	return merge(os.Stdout, files)
}
