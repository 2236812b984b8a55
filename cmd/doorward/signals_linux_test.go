package main

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/internal/wait"
)

// signaledJob is `doorward exec --renew` in a session of its own, with a program that prints the signals that it receives.
type signaledJob struct {
	t                        *testing.T
	cmd                      *exec.Cmd
	lines                    *bufio.Scanner
	terminal                 *os.File
	parent, witness, program int
	isRevoked                atomic.Bool
	beforeRevoke             atomic.Pointer[func()]
}

// printSignals ends at SIGALRM, or with its parent. Its sleep ignores the signals, so that the shell reports no death of a child.
const printSignals = `for s in HUP INT TERM USR1; do trap "echo $s" $s; done; trap exit ALRM; echo $$
	while kill -0 $PPID; do (trap '' HUP INT TERM USR1; sleep 0.02); done`

func startSignaledJob(t *testing.T, wrapper ...string) *signaledJob {
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(s) { // as under nohup; the job would inherit that
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
	j := &signaledJob{t: t}
	store := httptest.NewServer(http.HandlerFunc(j.serveStore))
	t.Cleanup(store.Close)
	args := slices.Concat([]string{"exec", "--renew", "--endpoint", store.URL, "--"}, wrapper, []string{"sh", "-c", printSignals})
	j.cmd = exec.CommandContext(t.Context(), "doorward", args...)
	j.cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "AWS_ACCESS_KEY_ID=ann", "AWS_SECRET_ACCESS_KEY=s"}
	j.cmd.Stderr = t.Output()
	j.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	j.terminal, j.cmd.Stdin = openTerminal(t)
	out, err := j.cmd.StdoutPipe()
	if err == nil {
		err = j.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { j.cmd.Wait() })
	out.(*os.File).SetReadDeadline(time.Now().Add(time.Minute)) // a lost signal fails the test instead of blocking it
	j.lines = bufio.NewScanner(out)
	j.parent = j.cmd.Process.Pid
	if j.program, err = strconv.Atoi(j.readLine()); err != nil {
		t.Fatal(err)
	}
	for _, child := range listChildren(j.parent) {
		if child != j.program {
			j.witness = child
		}
	}
	if j.witness == 0 {
		t.Fatal("the program is the only child")
	}
	return j
}

func (j *signaledJob) serveStore(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Amzn-Requestid", "1")
	if strings.HasPrefix(r.URL.Path, "/v1/") {
		if do := j.beforeRevoke.Load(); do != nil {
			(*do)()
		}
		j.isRevoked.Store(true)
		io.WriteString(w, "{}")
		return
	}
	fmt.Fprintf(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>ASIA1</AccessKeyId><SecretAccessKey>s</SecretAccessKey>`+
		`<Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`, time.Now().Add(time.Hour).Format(time.RFC3339))
}

// readStat returns a process's name, and the fields after it, which begin with its state and its parent.
func readStat(pid int) (name string, fields []string) {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	name, rest, _ := strings.CutLast(string(stat), ")")
	return name, strings.Fields(rest)
}

func listChildren(parent int) (children []int) {
	paths, _ := filepath.Glob("/proc/[0-9]*")
	for _, path := range paths {
		pid, _ := strconv.Atoi(filepath.Base(path))
		if _, fields := readStat(pid); len(fields) > 1 && fields[1] == strconv.Itoa(parent) {
			children = append(children, pid)
		}
	}
	return children
}

func (j *signaledJob) readLine() string {
	j.lines.Scan()
	return j.lines.Text()
}

// send signals processes, or a group for a negative ID.
func (j *signaledJob) send(s syscall.Signal, pids ...int) {
	j.t.Helper()
	for _, pid := range pids {
		if err := syscall.Kill(pid, s); err != nil {
			j.t.Fatal(err)
		}
	}
}

// whileStopped keeps a process from running during a function, as a busy host does.
func (j *signaledJob) whileStopped(pid int, do func()) {
	j.send(syscall.SIGSTOP, pid)
	defer j.send(syscall.SIGCONT, pid)
	j.waitForState(pid, "T")
	do()
}

// waitForState also returns if the process is gone.
func (j *signaledJob) waitForState(pid int, state string) {
	wait.Until(j.t, "the state "+state, func() bool {
		_, fields := readStat(pid)
		return len(fields) == 0 || fields[0] == state
	})
}

func (j *signaledJob) want(name string) {
	j.t.Helper()
	if got := j.readLine(); got != name {
		j.t.Fatalf("the program got %q, want %s", got, name)
	}
}

// finish checks that the program gets no further signal, and that nothing of the job remains when the command returns. The last
// signal is forwarded after all earlier ones.
func (j *signaledJob) finish() {
	j.t.Helper()
	j.send(syscall.SIGALRM, j.parent)
	for j.lines.Scan() {
		j.t.Errorf("the program also got %s", j.lines.Text())
	}
	if err := j.lines.Err(); err != nil {
		j.t.Fatal(err)
	}
	j.cmd.Wait()
	if !j.cmd.ProcessState.Exited() || !j.isRevoked.Load() {
		j.t.Errorf("the command has ended with %v; its session is revoked: %v", j.cmd.ProcessState, j.isRevoked.Load())
	}
	if _, fields := readStat(j.witness); len(fields) > 0 {
		j.t.Error("the witness outlives the command")
	}
}

func TestAJobGetsEachSignalOnce(t *testing.T) {
	t.Parallel()
	for name, play := range map[string]func(*signaledJob){
		"to the command, in order": func(j *signaledJob) {
			for _, s := range []syscall.Signal{syscall.SIGTERM, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGUSR1} {
				j.send(s, j.parent)
				j.want(strings.TrimPrefix(unix.SignalName(s), "SIG"))
			}
		},
		"to the group": func(j *signaledJob) {
			j.send(syscall.SIGUSR1, -j.parent)
			j.want("USR1")
		},
		"to the group, while the command is not scheduled": func(j *signaledJob) {
			j.whileStopped(j.parent, func() {
				j.send(syscall.SIGTERM, -j.parent)
				j.want("TERM")
			})
		},
		"to each process": func(j *signaledJob) {
			j.whileStopped(j.parent, func() {
				j.send(syscall.SIGHUP, j.parent, j.program, j.witness)
				j.want("HUP")
			})
		},
		"to the group, and another to the command": func(j *signaledJob) {
			j.send(syscall.SIGHUP, -j.parent)
			j.want("HUP")
			j.send(syscall.SIGTERM, j.parent)
			j.want("TERM")
		},
		"to the group, and later again to the command": func(j *signaledJob) {
			j.send(syscall.SIGHUP, -j.parent)
			j.want("HUP")
			for range 2 { // each round trip outlasts the window of the signals before it
				j.send(syscall.SIGUSR1, j.parent)
				j.want("USR1")
			}
			j.send(syscall.SIGHUP, j.parent)
			j.want("HUP")
		},
		"from the terminal": func(j *signaledJob) {
			j.terminal.WriteString("\x03")
			j.want("INT")
		},
		"to each process with the name doorward": func(j *signaledJob) {
			name, _ := readStat(j.witness)
			line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", j.witness))
			if strings.Contains(name+string(line), "doorward") {
				j.t.Error("pkill would signal the witness, and the program would get nothing")
			}
		},
		"after the witness was killed": func(j *signaledJob) {
			j.send(syscall.SIGKILL, j.witness)
			j.send(syscall.SIGTERM, j.parent)
			j.want("TERM")
		},
		"while the witness is stopped": func(j *signaledJob) {
			j.whileStopped(j.witness, func() {
				j.send(syscall.SIGTERM, j.parent)
				j.want("TERM")
			})
		},
		"except SIGPIPE": func(j *signaledJob) {
			j.send(syscall.SIGPIPE, j.parent)
			j.send(syscall.SIGTERM, j.parent)
			j.want("TERM")
		},
		"and none interrupts the revocation": func(j *signaledJob) {
			j.beforeRevoke.Store(new(func() { syscall.Kill(j.parent, syscall.SIGHUP) }))
		},
	} {
		t.Run(name, func(t *testing.T) {
			j := startSignaledJob(t)
			play(j)
			j.finish()
		})
	}
}

func TestAProgramThatLeavesTheGroupGetsItsSignals(t *testing.T) {
	t.Parallel()
	j := startSignaledJob(t, "setsid")
	j.send(syscall.SIGTERM, -j.parent)
	j.want("TERM")
	j.finish()
}

func TestTheWitnessEndsWithAKilledCommand(t *testing.T) {
	t.Parallel()
	j := startSignaledJob(t)
	j.send(syscall.SIGKILL, j.parent)
	j.waitForState(j.witness, "Z")
	j.send(syscall.SIGKILL, j.program)
}

// openTerminal returns both ends of a new pseudoterminal.
func openTerminal(t *testing.T) (master, slave *os.File) {
	open := func(name string) *os.File {
		file, err := os.OpenFile(name, os.O_RDWR|syscall.O_NOCTTY, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { file.Close() })
		return file
	}
	master = open("/dev/ptmx")
	number, err := unix.IoctlGetUint32(int(master.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	return master, open(fmt.Sprint("/dev/pts/", number))
}
