package setup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/platform"
)

// execute runs a program with the given standard input. The error includes the program's output. The program gets none
// of the caller's variables, which could override settings.
func execute(ctx context.Context, input, name string, args ...string) error {
	output, err := readOutput(ctx, io.Discard, input, name, args...)
	if err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, output)
	}
	return nil
}

func readOutput(ctx context.Context, log io.Writer, input, name string, args ...string) (string, error) {
	command := exec.CommandContext(ctx, name, args...)
	command.Dir = "/"
	command.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
	command.Stdin = strings.NewReader(input)
	output := &outputBuffer{log: log}
	command.Stdout, command.Stderr = output, output
	err := command.Run()
	return strings.TrimSpace(string(output.text)), err
}

// outputBuffer collects the output of a program, and copies its log messages to log while it runs.
type outputBuffer struct {
	log  io.Writer
	text []byte
}

func (b *outputBuffer) Write(text []byte) (int, error) {
	if bytes.HasPrefix(text, []byte("time=")) {
		_, _ = b.log.Write(text) // the program must not fail for it
	}
	b.text = append(b.text, text...)
	return len(text), nil
}

// executeAs runs a command of doorward as a system user.
func executeAs(ctx context.Context, owner, input string, args ...string) error {
	_, err := readOutputAs(ctx, io.Discard, owner, input, args...)
	return err
}

func readOutputAs(ctx context.Context, log io.Writer, owner, input string, args ...string) (string, error) {
	output, err := readOutput(ctx, log, input, "/sbin/runuser", append([]string{"-u", owner, "--", program}, args...)...)
	if err != nil && output != "" {
		return "", errors.New(strings.TrimPrefix(output, "doorward: "))
	}
	return output, err
}

func systemctl(ctx context.Context, args ...string) error {
	return execute(ctx, "", "systemctl", args...)
}

// isRunning reports whether a unit has a process, which may still be starting.
func isRunning(ctx context.Context, unit string) bool {
	pid, err := readOutput(ctx, io.Discard, "", "systemctl", "show", "--value", "--property", "MainPID", unit)
	return err == nil && pid != "0"
}

// describeFailure adds the last log messages of a unit to an error.
func describeFailure(ctx context.Context, unit string, err error) error {
	_, _ = readOutput(ctx, io.Discard, "", "journalctl", "--sync") // without it, the last message may be missing
	log, _ := readOutput(ctx, io.Discard, "", "journalctl", "--unit", unit, "--lines", "8", "--output", "cat", "--no-pager")
	return fmt.Errorf("%w\nThe log of %s ends with:\n%s", err, unit, log)
}

func lookupOwner(name string) (uid, gid int, err error) {
	found, err := user.Lookup(name)
	if err != nil {
		return 0, 0, fmt.Errorf("%w: the package creates this system user", err)
	}
	if uid, err = strconv.Atoi(found.Uid); err != nil {
		return 0, 0, err
	}
	gid, err = strconv.Atoi(found.Gid)
	return uid, gid, err
}

// write stores a file completely or not at all. A secret replaces no file. Any other file keeps the owner and mode of
// the file that it replaces.
func (f file) write() error {
	if f.isRemoved {
		return durable.Remove(f.path)
	}
	if dir := filepath.Dir(f.path); os.Mkdir(dir, 0o755) == nil {
		if err := os.Chmod(dir, 0o755); err != nil { // whatever the umask
			return err
		}
	}
	path, place := f.path, os.Rename
	if f.owner != "" {
		place = os.Link
	} else if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	fill := func(draft *os.File) error { return errors.Join(durable.Content(f.content)(draft), f.setAccess(draft)) }
	if err := durable.Publish(path, place, fill); err != nil {
		return fmt.Errorf("write %s: %w", f.path, err)
	}
	return nil
}

func (f file) setAccess(draft *os.File) error {
	if f.owner != "" {
		uid, gid, err := lookupOwner(f.owner)
		if err != nil {
			return err
		}
		return draft.Chown(uid, gid)
	}
	old, err := os.Stat(f.path)
	if err != nil {
		return draft.Chmod(0o644)
	}
	owner, _ := platform.OwnerOf(old)
	return errors.Join(draft.Chown(owner.UID, owner.GID), draft.Chmod(old.Mode().Perm()))
}

// ensurePrivateDir creates a directory for a system user. Of existing directories, it takes only an empty one of root,
// as an interrupted run leaves it: in a shared directory, any user may have prepared the name.
func ensurePrivateDir(dir, owner string) error {
	uid, gid, err := lookupOwner(owner)
	if err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	info, err := os.Lstat(dir)
	if err != nil {
		return err
	}
	present, _ := platform.OwnerOf(info)
	files := tree{root: os.DirFS("/")}
	switch {
	case info.IsDir() && present.UID == uid:
		return nil
	case info.IsDir() && present.UID == 0 && !files.hasData(dir) && files.err == nil:
		return os.Lchown(dir, uid, gid)
	}
	return fmt.Errorf("%s exists, but is not a directory of the system user %s: move it away, or change its owner", dir, owner)
}
