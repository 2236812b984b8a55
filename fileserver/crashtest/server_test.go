//go:build linux

package crashtest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/fileserver/private"
	"github.com/doorward/doorward/fileserver/shared"
)

// childVariable makes the test binary a server. It has a [childConfig].
const childVariable = "DOORWARD_CRASHTEST_SERVER"

type childConfig struct {
	Dir, Socket string
	IsShared    bool
	Omit        string // FILE:LINE of a call whose syncs are left out, or omitAll
}

const omitAll = "all"

// expiryCommand, in place of the number of a sync, makes the server expire all old versions.
const expiryCommand = -1

// jobsCommand makes the server run its further jobs once.
const jobsCommand = -2

func TestMain(m *testing.M) {
	text := os.Getenv(childVariable)
	if text == "" {
		servertest.EnterMountNamespace()
		m.Run()
		return
	}
	var config childConfig
	if err := json.Unmarshal([]byte(text), &config); err != nil {
		log.Fatal(err)
	}
	log.Fatal(serve(config))
}

// serve reads a number n from standard input, confirms it on descriptor 3, and then ends the process at its nth sync.
func serve(config childConfig) error {
	signal.Ignore(os.Interrupt)
	var remaining atomic.Int64
	disk := func(f *os.File) error {
		if remaining.Add(-1) == 0 {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {}
		}
		if config.Omit == omitAll || config.Omit != "" && isCalledFrom(config.Omit) {
			return nil
		}
		if caller, _, _, _ := runtime.Caller(1); strings.HasSuffix(runtime.FuncForPC(caller).Name(), ".SyncFileSystem") {
			return durable.Syncer(nil).SyncFileSystem(f.Name())
		}
		return durable.Syncer(nil).SyncFile(f)
	}
	files, err := open(config, disk)
	if err != nil {
		return err
	}
	go func() {
		confirmations := os.NewFile(3, "")
		for {
			var n int64
			if _, err := fmt.Scanln(&n); err != nil {
				os.Exit(0)
			}
			if n == expiryCommand {
				files.(*private.Backend).ApplyExpiry(context.Background(), private.VersionExpiry{Age: time.Nanosecond, Buckets: []string{private.AllBuckets}})
			}
			if n == jobsCommand {
				for _, job := range files.Jobs() {
					job.Run(context.Background())
				}
			}
			remaining.Store(n)
			fmt.Fprintln(confirmations)
		}
	}()
	return fileserver.Serve(context.Background(), files, servertest.NewConfig(config.Socket))
}

func open(config childConfig, disk durable.Syncer) (fileserver.Backend, error) {
	if config.IsShared {
		syscall.Umask(0o027)
		return shared.Open(shared.Config{Dir: config.Dir, MinUID: 1000, Disk: disk, Log: servertest.NewLogger(os.Stderr)})
	}
	syscall.Umask(0o077)
	return private.Open(private.Config{Objects: filepath.Join(config.Dir, "s3"), Metadata: filepath.Join(config.Dir, "backend"), Disk: disk, Log: servertest.NewLogger(os.Stderr)})
}

func isCalledFrom(site string) bool {
	counters := make([]uintptr, 64)
	frames := runtime.CallersFrames(counters[:runtime.Callers(0, counters)])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if strings.HasSuffix(fmt.Sprint(frame.File, ":", frame.Line), "/fileserver/"+site) {
			return true
		}
	}
	return false
}

// child is a server in a process of its own.
type child struct {
	t             *testing.T
	command       *exec.Cmd
	input         io.Writer
	confirmations *os.File
	log           bytes.Buffer // complete when the process has ended
	ended         chan error
}

func startChild(t *testing.T, config childConfig) *child {
	text, err := json.Marshal(config)
	must(t, err)
	c := &child{t: t, command: exec.Command(os.Args[0]), ended: make(chan error, 1)}
	c.command.Env = []string{childVariable + "=" + string(text)}
	c.command.Stderr = &c.log
	c.input, err = c.command.StdinPipe()
	must(t, err)
	var sender *os.File
	c.confirmations, sender, err = os.Pipe()
	must(t, err)
	defer sender.Close()
	c.command.ExtraFiles = []*os.File{sender}
	must(t, c.command.Start())
	go func() {
		err := c.command.Wait()
		c.ended <- fmt.Errorf("%w: %s", err, &c.log)
		close(c.ended)
	}()
	servertest.Await(t, config.Socket, c.ended)
	return c
}

// endAtSync makes the server end before its nth sync from now.
func (c *child) endAtSync(n int) { must(c.t, c.send(n)) }

func (c *child) send(command int) error {
	if _, err := fmt.Fprintln(c.input, command); err != nil {
		return err
	}
	_, err := c.confirmations.Read(make([]byte, 1))
	return err
}

func (c *child) kill() {
	_ = c.command.Process.Kill() // it may have ended itself
	<-c.ended
	c.confirmations.Close()
}
