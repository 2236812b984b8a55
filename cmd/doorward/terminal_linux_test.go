package main

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestExecForwardsAnInterruptUnlessItsTerminalSendsIt signals only the parent, first with SIGINT and then with SIGTERM. The child
// reports which of them reach it.
func TestExecForwardsAnInterruptUnlessItsTerminalSendsIt(t *testing.T) {
	t.Parallel()
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Amzn-Requestid", "1")
		fmt.Fprintf(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>ASIA1</AccessKeyId><SecretAccessKey>s</SecretAccessKey>`+
			`<Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`, time.Now().Add(time.Hour).Format(time.RFC3339))
	}))
	defer store.Close()
	const child = `trap 'echo INT' INT; trap 'echo TERM; exit' TERM; echo ready; while kill -0 $PPID; do sleep 0.02; done`
	for hasTerminal, want := range map[bool]string{false: "INT TERM", true: "TERM"} {
		cmd := exec.CommandContext(t.Context(), "doorward", "exec", "--renew", "--endpoint", store.URL, "--", "sh", "-c", child)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "AWS_ACCESS_KEY_ID=ann", "AWS_SECRET_ACCESS_KEY=s"}
		cmd.Stderr = t.Output()
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: hasTerminal}
		if hasTerminal {
			cmd.Stdin = openTerminal(t)
		}
		out, err := cmd.StdoutPipe()
		if err == nil {
			err = cmd.Start()
		}
		lines := bufio.NewReader(out)
		if err == nil {
			_, err = lines.ReadString('\n')
		}
		if err != nil {
			t.Fatal(err)
		}
		cmd.Process.Signal(syscall.SIGINT)
		var first string
		if !hasTerminal {
			first, _ = lines.ReadString('\n')
		}
		cmd.Process.Signal(syscall.SIGTERM)
		rest, _ := io.ReadAll(lines)
		cmd.Wait()
		if got := strings.Join(strings.Fields(first+string(rest)), " "); got != want {
			t.Errorf("terminal %v: the child got %q, want %q", hasTerminal, got, want)
		}
	}
}

// openTerminal returns the slave of a new pseudoterminal.
func openTerminal(t *testing.T) *os.File {
	open := func(name string) *os.File {
		file, err := os.OpenFile(name, os.O_RDWR|syscall.O_NOCTTY, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { file.Close() })
		return file
	}
	master := int(open("/dev/ptmx").Fd())
	number, err := unix.IoctlGetUint32(master, unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(master, unix.TIOCSPTLCK, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	return open(fmt.Sprint("/dev/pts/", number))
}
