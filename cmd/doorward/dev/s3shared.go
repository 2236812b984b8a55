package dev

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/internal/service"
)

// s3Program serves a shared file system. It is a process of its own, because it changes its capabilities and its umask.
const s3Program = "doorward-s3"

// stopTime is the time that the S3 server has to finish requests at shutdown.
const stopTime = 10 * time.Second

// startSharedS3 starts doorward-s3. Its socket is in a directory that other users cannot access, and its access key exists only in
// the memory of the two processes.
func startSharedS3(config Config, dir string) (*s3Server, error) {
	program, err := findS3()
	if err != nil {
		return nil, err
	}
	socket := filepath.Join(cmp.Or(config.socketDir, dir), "s3.sock")
	backend := gateway.Config{Key: sigv4.Credentials{AccessKeyID: s3AccessKey, Secret: rand.Text()}, Region: s3Region}
	transport, args := backend.UseSharedFiles(socket), append(config.sharedOptions(), socket, config.Objects)
	s := &s3Server{await: func(ctx context.Context) (gateway.Config, error) { return backend, awaitSocket(ctx, socket) }}
	s.Part = service.Start("S3 server", func(ctx context.Context) error {
		// The server does not exit while it waits for the first request on a connection that the transport has in reserve.
		context.AfterFunc(ctx, transport.CloseIdleConnections)
		command := exec.CommandContext(ctx, program, args...)
		command.Env, command.Stderr = []string{}, config.Err
		input, err := command.StdinPipe()
		if err != nil {
			return err
		}
		// The server exits when its input is closed, so it never outlives this process.
		command.Cancel, command.WaitDelay = input.Close, stopTime
		if err := command.Start(); err != nil {
			return err
		}
		if _, err := fmt.Fprintf(input, "%s:%s\n", backend.Key.AccessKeyID, backend.Key.Secret); err != nil {
			return errors.Join(err, command.Wait())
		}
		if err := command.Wait(); err != nil && ctx.Err() == nil {
			return err
		}
		if ctx.Err() == nil {
			return errors.New("the process exited unexpectedly")
		}
		return nil
	})
	return s, nil
}

// findS3 returns the path of the S3 server: in this program's directory, or else in PATH.
func findS3() (string, error) {
	if own, err := os.Executable(); err == nil {
		beside := filepath.Join(filepath.Dir(own), s3Program)
		if info, err := os.Stat(beside); err == nil && info.Mode().IsRegular() {
			return beside, nil
		}
	}
	found, err := exec.LookPath(s3Program)
	if err != nil {
		return "", fmt.Errorf("the S3 server %s is neither in this program's directory nor in PATH: the packages include it, and `make builtin-s3` builds it", s3Program)
	}
	return filepath.Abs(found)
}

// awaitSocket returns when the server accepts connections or ctx is done.
func awaitSocket(ctx context.Context, socket string) error {
	for {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
		if err == nil {
			return conn.Close()
		}
		select {
		case <-ctx.Done():
			return errS3NotReady
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// sharedOptions returns the S3 server's options.
func (c *Config) sharedOptions() []string {
	options := []string{"--shared", "--min-uid", fmt.Sprint(c.MinUID)}
	for _, gid := range c.GIDs {
		options = append(options, "--allow-gids", fmt.Sprint(gid))
	}
	if c.Buckets != "" {
		options = append(options, "--buckets", c.Buckets)
	}
	if c.ReadLinks {
		options = append(options, "--read-links")
	}
	if c.FolderObjects {
		options = append(options, "--folder-objects")
	}
	if c.NoSync {
		options = append(options, "--no-sync")
	}
	if c.UploadExpiry != 0 {
		options = append(options, "--expire-uploads", c.UploadExpiry.String())
	}
	return options
}
