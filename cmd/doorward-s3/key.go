package main

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/internal/textfile"
)

const maxKeyFile = 64 << 10

// readKey sets the access key, and returns a context that is done when the server must stop. The file - is input.
// Without a file, the key comes from the parent process.
func readKey(file string, input io.Reader, config *fileserver.Config) (context.Context, error) {
	if file == "" {
		return readKeyFromParent(input, config)
	}
	read := textfile.Read
	if file == "-" {
		read = func(_ string, most int64) ([]byte, error) { return textfile.ReadFrom(input, most) }
	}
	text, err := read(file, maxKeyFile)
	if err != nil {
		return nil, err
	}
	if !setKey(config, string(text)) {
		return nil, errors.New("the key file must have one line ACCESSKEY:SECRET")
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	context.AfterFunc(ctx, stop)
	return ctx, nil
}

// setKey sets the access key from ACCESSKEY:SECRET, and reports whether the text has that form.
func setKey(config *fileserver.Config, text string) bool {
	config.AccessKey, config.Secret, _ = strings.Cut(strings.TrimSpace(text), ":")
	return config.AccessKey != "" && config.Secret != ""
}

// readKeyFromParent reads the access key, and returns a context that is done when input is closed.
func readKeyFromParent(input io.Reader, config *fileserver.Config) (context.Context, error) {
	// Ctrl-C and a service manager also signal this process, but the gateway must first finish its requests and store its access log.
	signal.Ignore(os.Interrupt, syscall.SIGTERM)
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
