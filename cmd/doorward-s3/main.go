// Command doorward-s3 is the S3 server of `doorward dev --s3`: versitygw, with objects as plain
// files, on a unix socket.
//
// It is a separate program and module because nodes and sidecars do not need it, but would pay for it. Measured with
// versitygw 1.8, doorward would grow from 49 to 81 MB, use 10 MB more memory and take two more CPU minutes to compile,
// and the module graph for importers of embed and sidecar/client would grow from 156 to 217 modules. versitygw also
// changes the working directory of its process.
//
// The parent process writes one line ACCESSKEY:SECRET to standard input, and the server runs until standard input is
// closed. So it never outlives its parent, even after a crash, and the key appears in no file, argument or environment
// variable.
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
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "`doorward dev --s3` starts this S3 server. Usage: doorward-s3 SOCKET OBJECTS METADATA")
		os.Exit(2)
	}
	if err := serve(os.Stdin, os.Args[1], os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, "doorward-s3:", err)
		os.Exit(1)
	}
}

// serve serves S3 on a unix socket until input is closed. Current objects are files below objects; metadata holds
// noncurrent versions and whatever does not fit into extended attributes.
func serve(input io.Reader, socket, objects, metadata string) error {
	if !filepath.IsAbs(socket) || strings.Contains(socket, ":") {
		return fmt.Errorf("socket %q: want an absolute path without a colon", socket) // otherwise it may be parsed as HOST:PORT
	}
	// Ctrl-C in a terminal also reaches this process, but requests in flight must finish first.
	signal.Ignore(os.Interrupt)
	syscall.Umask(0o077) // all files, especially the socket, are private to this user
	lines := bufio.NewReader(input)
	line, err := lines.ReadString('\n')
	id, secret, _ := strings.Cut(strings.TrimSpace(line), ":")
	if err != nil || id == "" || secret == "" {
		return errors.New("want a line ACCESSKEY:SECRET on standard input, which must stay open")
	}
	files, err := openBackend(objects, metadata, os.Stderr)
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, lines)
		stop()
	}()
	return embedgw.RunVersityGW(ctx, files, &embedgw.Config{
		RootUserAccess: id, RootUserSecret: secret,
		Ports: []string{socket}, SocketPerm: "0600",
		MaxConnections: 4096, MaxRequests: 4096, MultipartMaxParts: 10000,
		KeepAlive: true, Quiet: true,
		S3Options: []s3api.Option{s3api.WithMiddleware("/", checkQueryIDs)},
	})
}

// openBackend creates the directories if necessary and opens them. Notices for the user go to log.
func openBackend(objects, metadata string, log io.Writer) (*fileBackend, error) {
	objects, err1 := filepath.Abs(objects)
	metadata, err2 := filepath.Abs(metadata)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	dirs := layout{objects: objects, metadata: metadata}
	if err := errors.Join(os.MkdirAll(dirs.objects, 0o700), os.MkdirAll(dirs.versions(), 0o700)); err != nil {
		return nil, err
	}
	store, err := openAttributes(dirs, log)
	if err != nil {
		return nil, err
	}
	return newBackend(dirs, store)
}
