package clients

import (
	"bufio"
	"context"
	_ "embed"
	"encoding/json"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

//go:embed fork.py
var fork string

// Separate fork servers for awscli and boto3, because importing one changes state that the other needs.
var (
	awscliForks = sync.OnceValues(func() (forkServer, error) {
		return startForkServer("import awscli.clidriver; awscli.clidriver.create_clidriver()")
	})
	boto3Forks = sync.OnceValues(func() (forkServer, error) { return startForkServer("import boto3; boto3.client('s3')") })
)

// forks is a running fork.py. It exits when its standard input closes, which happens when this process exits.
type forkServer struct {
	socket string
	input  io.Closer
}

func startForkServer(first string) (f forkServer, err error) {
	dir, err := os.MkdirTemp("", "doorward-python-")
	if err != nil {
		return f, err
	}
	f.socket = filepath.Join(dir, "s")
	cmd := exec.Command("/usr/bin/python3", "-c", fork, f.socket, first)
	cmd.Env, cmd.Stderr = environment(dir, Credential{}), os.Stderr
	if f.input, err = cmd.StdinPipe(); err != nil {
		return f, err
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err == nil {
		_, err = bufio.NewReader(out).ReadString('\n')
	}
	return f, err
}

// runPython runs a Python program like exec.Cmd, but in a fork of a process that has already imported boto3 or awscli. The import
// takes longer than the clients' own work.
func runPython(ctx context.Context, dir string, env []string, args ...string) Outcome {
	said, err := runInFork(ctx, dir, env, args)
	if err != nil {
		return Outcome{Output: err.Error()}
	}
	end := len(said) - 2
	if end < 0 || said[end] != 0 {
		return Outcome{Output: string(said) + "the program was killed"}
	}
	return Outcome{OK: said[end+1] == 0, Output: string(said[:end])}
}

func runInFork(ctx context.Context, dir string, env, args []string) ([]byte, error) {
	start := boto3Forks
	if args[0] == "/usr/bin/aws" {
		start = awscliForks
	}
	f, err := start()
	if err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unix", f.socket)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	variables := map[string]string{}
	for _, v := range env {
		name, value, _ := strings.Cut(v, "=")
		variables[name] = value
	}
	if err := json.NewEncoder(conn).Encode(map[string]any{"argv": args, "env": variables, "dir": dir}); err != nil {
		return nil, err
	}
	return io.ReadAll(conn)
}
