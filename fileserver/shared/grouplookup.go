//go:build linux

package shared

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// idProgram reports the groups of a user. A program without cgo sees only /etc/group, and neither SSSD nor LDAP.
const idProgram = "/usr/bin/id"

const (
	timeoutProgram     = "/usr/bin/timeout"
	groupLookupTimeout = 10 * time.Second
	maxGroupLookups    = 8
)

// lookupScript responds to each uid with one line: the exit status of [idProgram], and the groups. Without the plus sign, the
// program would prefer a user whose name is that number.
const lookupScript = `while read -r uid; do groups=$("$1" -s KILL "$2" "$3" -G "+$uid"); echo "$?" "$groups"; done`

// lookupShell is a shell that runs [lookupScript], and exits with the server. The server cannot start [idProgram] itself: a new process
// closes its copies of all open files, which waits for any hung mount. The zero value is not running.
type lookupShell struct {
	process *exec.Cmd
	input   io.Writer
	output  *bufio.Reader
}

// idleShells has the shells that no lookup is using.
var idleShells = func() chan *lookupShell {
	idle := make(chan *lookupShell, maxGroupLookups)
	for range maxGroupLookups {
		idle <- new(lookupShell)
	}
	return idle
}()

// startLookupShells must run before the server opens a file on a mapped mount.
func startLookupShells() error {
	for _, program := range []string{idProgram, timeoutProgram} {
		if _, err := os.Stat(program); err != nil {
			return fmt.Errorf("cannot look up the groups of users: %w: install coreutils", err)
		}
	}
	for range maxGroupLookups {
		shell := <-idleShells
		err := shell.ensureRunning()
		idleShells <- shell
		if err != nil {
			return fmt.Errorf("cannot look up the groups of users: %w", err)
		}
	}
	return nil
}

func (s *lookupShell) ensureRunning() error {
	if s.process != nil {
		return nil
	}
	process := exec.Command("/bin/sh", "-c", lookupScript, "doorward-s3-groups", timeoutProgram, fmt.Sprint(groupLookupTimeout.Seconds()), idProgram)
	process.Dir = "/"
	input, err := process.StdinPipe()
	if err != nil {
		return err
	}
	output, err := process.StdoutPipe()
	if err != nil {
		return err
	}
	if err := process.Start(); err != nil {
		return err
	}
	*s = lookupShell{process, input, bufio.NewReader(output)}
	return nil
}

// query returns the line for a uid. After an error, the shell is not running.
func (s *lookupShell) query(uid int) (line string, _ error) {
	if err := s.ensureRunning(); err != nil {
		return "", err
	}
	_, err := fmt.Fprintln(s.input, uid)
	if err == nil {
		line, err = s.output.ReadString('\n')
	}
	if err != nil {
		_ = s.process.Process.Kill()
		_ = s.process.Wait()
		*s = lookupShell{}
	}
	return line, err
}

// lookUpGroups returns those groups of a user on this host that are allowed.
func lookUpGroups(uid int, allows func(gid int) bool) (groups []int, err error) {
	line, err := queryIdleShell(uid)
	if err == nil {
		groups, err = parseGroups(line, allows)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot look up the groups of uid %d: %w", uid, err)
	}
	return groups, nil
}

func queryIdleShell(uid int) (string, error) {
	select {
	case shell := <-idleShells:
		defer func() { idleShells <- shell }()
		if line, err := shell.query(uid); err == nil {
			return line, nil
		}
		return shell.query(uid) // the shell may have been killed while it was idle
	case <-time.After(groupLookupTimeout):
		return "", errors.New("other lookups have not ended")
	}
}

// errUnknownUser is also the result while the host cannot reach its directory.
var errUnknownUser = errors.New("the host does not find the user")

func parseGroups(line string, allows func(gid int) bool) (groups []int, _ error) {
	status, list, _ := strings.Cut(line, " ")
	if status == "1" {
		return nil, errUnknownUser
	}
	if status != "0" {
		return nil, fmt.Errorf("%s has failed or exceeded %v: exit status %s", idProgram, groupLookupTimeout, status)
	}
	for field := range strings.FieldsSeq(list) {
		if gid, err := strconv.Atoi(field); err == nil && allows(gid) {
			groups = append(groups, gid)
		}
	}
	return groups, nil
}
