// Command doorward-s3 is Doorward's S3 server, with objects as plain files, for a gateway on the same host.
// It serves a private directory for `doorward dev --s3` or with --service, or with --shared a directory in which users also work from a shell.
//
// It is a separate program and module because nodes and sidecars do not need it, but would pay for it. Measured with
// versitygw 1.8, doorward would grow from 49 to 81 MB, use 10 MB more memory and take two more CPU minutes to compile,
// and the module graph for importers of embed and sidecar/client would grow from 156 to 217 modules. versitygw also
// changes the working directory of its process.
//
// The parent process writes one line ACCESSKEY:SECRET to standard input, and the server runs until standard input is
// closed. So it never outlives its parent, even after a crash, and the key appears in no file, argument or environment
// variable. As a service, it reads the key from --key-file instead, and runs until SIGTERM.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/versity/versitygw/embedgw"
	"github.com/versity/versitygw/s3api"
)

func main() {
	var err error
	switch args := os.Args[1:]; {
	case len(args) > 0 && args[0] == "--shared":
		err = runShared(args[1:])
	case len(args) > 0 && args[0] == "--service":
		err = runService(os.Stdin, args[1:])
	case len(args) == 3:
		err = serve(os.Stdin, args[0], args[1], args[2])
	default:
		fmt.Fprintln(os.Stderr, "Usage:\n  doorward-s3 SOCKET OBJECTS METADATA   as `doorward dev --s3` starts it\n  "+serviceUsage+"\n  "+sharedUsage)
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "doorward-s3:", err)
		os.Exit(1)
	}
}

// serve serves a private directory until input is closed. Current objects are files below objects; metadata holds
// noncurrent versions and whatever does not fit into extended attributes.
func serve(input io.Reader, socket, objects, metadata string) error {
	syscall.Umask(0o077) // all files, especially the socket, are private to this user
	config, err := newConfig(socket)
	if err != nil {
		return err
	}
	ctx, err := readKeyFromParent(input, config)
	if err != nil {
		return err
	}
	files, err := openPrivate(config, objects, metadata)
	if err != nil {
		return err
	}
	return embedgw.RunVersityGW(ctx, files, config)
}

// openPrivate opens a private directory, and adds its checks to config.
func openPrivate(config *embedgw.Config, objects, metadata string) (*fileBackend, error) {
	config.S3Options = append(config.S3Options, s3api.WithMiddleware("/", checkRequestPaths))
	return openBackend(Config{Objects: objects, Metadata: metadata, Log: os.Stderr})
}

func newConfig(socket string) (*embedgw.Config, error) {
	if !filepath.IsAbs(socket) || strings.Contains(socket, ":") {
		return nil, fmt.Errorf("socket %q: want an absolute path without a colon", socket) // otherwise it may be parsed as HOST:PORT
	}
	return configFor(socket), nil
}

// configFor returns the configuration of a server at a socket or a TCP address.
func configFor(address string) *embedgw.Config {
	return &embedgw.Config{
		Ports: []string{address}, SocketPerm: "0600",
		MaxConnections: 4096, MaxRequests: 4096, MultipartMaxParts: 10000,
		KeepAlive: true, Quiet: true,
		S3Options: []s3api.Option{s3api.WithMiddleware("/", checkQueryIDs)},
	}
}

// setKey sets the access key from ACCESSKEY:SECRET, and reports whether the text has that form.
func setKey(config *embedgw.Config, text string) bool {
	config.RootUserAccess, config.RootUserSecret, _ = strings.Cut(strings.TrimSpace(text), ":")
	return config.RootUserAccess != "" && config.RootUserSecret != ""
}

// readKeyFromParent reads the access key, and returns a context that is done when input is closed.
func readKeyFromParent(input io.Reader, config *embedgw.Config) (context.Context, error) {
	// Ctrl-C in a terminal also reaches this process, but requests in flight must finish first.
	signal.Ignore(os.Interrupt)
	lines := bufio.NewReader(input)
	if line, err := lines.ReadString('\n'); err != nil || !setKey(config, line) {
		return nil, errors.New("want a line ACCESSKEY:SECRET on standard input, which must stay open")
	}
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, lines)
		stop()
	}()
	return ctx, nil
}
