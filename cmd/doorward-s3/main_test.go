package main

import (
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/fileserver"
)

// TestItsFilesAreClosedToOtherUsers in a directory that all can write.
func TestItsFilesAreClosedToOtherUsers(t *testing.T) {
	dir := newShortDir(t)
	must(t, os.Chmod(dir, 0o777))
	startProgram(t, "", dir, false).run("testdata/stored-writes.txt")
	var count int
	must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if count++; err == nil && path != dir && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
		return err
	}))
	if count < 20 {
		t.Errorf("the directory has only %d files", count)
	}
}

func TestTheKeyOfAParentLastsUntilItsInputIsClosed(t *testing.T) {
	input, parent := io.Pipe()
	go io.WriteString(parent, "key:secret\n")
	defer signal.Reset()
	var config fileserver.Config
	ctx, err := readKey("", input, &config)
	if err != nil || ctx.Err() != nil || config.Secret != "secret" {
		t.Fatalf("%+v, %v", config, err)
	}
	parent.Close() // as when the process that started it is killed
	<-ctx.Done()
}

func TestItDoesNotBeginWithoutAKeyOrASocket(t *testing.T) {
	for _, row := range []struct{ input, socket, want string }{
		{"", "/s", "standard input"},
		{"key:secret", "/s", "standard input"}, // the line did not end
		{"key\n", "/s", "standard input"},
		{":secret\n", "/s", "standard input"},
		{"key:secret\n", ":7070", "absolute path"},
		{"key:secret\n", "127.0.0.1:7070", "absolute path"},
		{"key:secret\n", "/tmp/a:7070", "without a colon"},
	} {
		if err := run([]string{"--shared", row.socket, ""}, strings.NewReader(row.input), t.Output()); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%q at %q: %v, want %q", row.input, row.socket, err, row.want)
		}
	}
}
