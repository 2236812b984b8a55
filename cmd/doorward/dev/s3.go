package dev

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/internal/service"
)

// s3Program is the bundled S3 server. Its main.go explains why it is a separate program.
const s3Program = "doorward-s3"

// stopTime is the time that the S3 server has to finish requests at shutdown.
const stopTime = 10 * time.Second

// s3Server is a running S3 server. Only this process's gateway can use it: its socket is in a directory that other
// users cannot access, and its access key exists only in the memory of the two processes.
type s3Server struct {
	*service.Part
	socket  string
	backend gateway.Config // the gateway's configuration for this server
}

// startS3 starts an S3 server with its objects in config.Objects. The server is ready when its wait method returns.
func startS3(config Config) (*s3Server, error) {
	program, err := findS3()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(config.Dir, "backend")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if err := os.Chmod(dir, 0o700); err != nil { // it may already exist, with another mode or owner
		return nil, err
	}
	s := &s3Server{socket: filepath.Join(cmp.Or(config.socketDir, dir), "s3.sock")}
	s.backend = gateway.Config{Key: sigv4.Credentials{AccessKeyID: "gateway", Secret: rand.Text()}, Region: "us-east-1"}
	transport, args := gateway.NewTransport(), append(config.serverOptions(), s.socket, config.Objects, dir)
	if config.Shared {
		transport, args = s.backend.UseSharedFiles(s.socket), append(config.serverOptions(), s.socket, config.Objects)
	} else {
		dial := transport.DialContext // its connections retain a response that arrives during an upload
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, "unix", s.socket) }
		s.backend.Backend, s.backend.Transport = &url.URL{Scheme: "http", Host: s3Program}, transport
	}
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
		if _, err := fmt.Fprintf(input, "%s:%s\n", s.backend.Key.AccessKeyID, s.backend.Key.Secret); err != nil {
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
		return "", fmt.Errorf("the S3 server %s is neither in this program's directory nor in PATH: the packages include it, and `make run` builds it", s3Program)
	}
	return filepath.Abs(found)
}

// wait returns when the server accepts connections or ctx is done, as it is when the server exits. There is no
// timeout, because the first start migrates the metadata of every object of an earlier release.
func (s *s3Server) wait(ctx context.Context) error {
	for {
		conn, err := s.dial(ctx)
		if err == nil {
			return conn.Close()
		}
		select {
		case <-ctx.Done():
			return errors.New("the S3 server is not responding")
		case <-time.After(10 * time.Millisecond):
		}
	}
}

func (s *s3Server) dial(ctx context.Context) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "unix", s.socket)
}

// serverOptions returns the S3 server's options.
func (c *Config) serverOptions() (options []string) {
	if c.Shared {
		options = []string{"--shared", "--min-uid", fmt.Sprint(c.MinUID)}
		for _, gid := range c.GIDs {
			options = append(options, "--allow-gids", fmt.Sprint(gid))
		}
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
	if s := c.Standalone; s != nil && s.ExpireVersions != "" {
		options = append(options, "--expire-versions", s.ExpireVersions, "--expire-versions-in", "*")
	}
	return options
}
