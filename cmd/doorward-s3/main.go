// Command doorward-s3 is the S3 server of `doorward dev --s3`: versitygw, with objects as plain
// files, on a unix socket.
//
// It is a program and a module of its own because inside doorward it would serve no node and no sidecar,
// and cost each of them: measured with versitygw 1.8, the program grows from 49 to 81 MB and takes 10 MB
// more memory, compiling takes two more minutes of a processor, and the module graph that importers of embed
// and sidecar/client load grows from 156 to 217 modules. Besides, versitygw changes the working directory of
// its process.
//
// Whoever starts it writes one line ACCESSKEY:SECRET to its standard input, and keeps that open for
// as long as it shall serve. So it never outlives its parent, however that ends, and the key is in
// no file, argument or environment.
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

// serve answers on a unix socket until the input ends. Current objects are files below objects;
// metadata holds noncurrent versions and whatever does not fit into extended attributes.
func serve(input io.Reader, socket, objects, metadata string) error {
	if !filepath.IsAbs(socket) || strings.Contains(socket, ":") {
		return fmt.Errorf("socket %q: want an absolute path without a colon", socket) // else it may be taken for HOST:PORT
	}
	// A terminal's Ctrl-C reaches this process too, and requests in flight are to end first.
	signal.Ignore(os.Interrupt)
	syscall.Umask(0o077) // whatever is made here, the socket first of all, is for this user alone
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
