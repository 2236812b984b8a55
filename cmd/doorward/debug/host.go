package debug

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/doorward/doorward/internal/debugsocket"
)

// Options configure the collection from the processes of this host.
type Options struct {
	PIDs    []int         // empty: all processes
	CPUTime time.Duration // zero: no CPU profile
	Timeout time.Duration // for each response
}

func (o Options) selects(pid int) bool { return len(o.PIDs) == 0 || slices.Contains(o.PIDs, pid) }

// maxBytes limits the responses of all sockets together, because any local user can create a socket.
const maxBytes = 512 << 20

// CollectHost adds the files of each selected process on this host.
func (a *Archive) CollectHost(ctx context.Context, o Options) {
	sockets, err := debugsocket.Find()
	if err != nil {
		a.AddMissing("processes", err)
		return
	}
	sockets = slices.DeleteFunc(sockets, func(s debugsocket.Socket) bool { return !o.selects(s.PID) })
	servers := findServers(o)
	for _, pid := range o.PIDs {
		if servers[pid] == "" {
			servers[pid] = "process"
		}
	}
	room := newBudget(maxBytes)
	pids := make([]int, len(sockets))
	var collecting sync.WaitGroup
	for i, name := range nameFolders(sockets) {
		c := &collector{archive: a, options: o, socket: sockets[i], folder: name, room: room}
		collecting.Go(func() { pids[i] = c.collect(ctx) })
	}
	collecting.Wait()
	found := len(sockets)
	for pid, role := range servers {
		if !slices.Contains(pids, pid) {
			a.AddMissing(fmt.Sprintf("%s-%d", role, pid), errNoSocket)
			found++
		}
	}
	if found == 0 {
		a.AddMissing("processes", errors.New("no node, gateway, sidecar or file server runs here: run the command on the server's host, or in its container"))
	}
}

var errNoSocket = errors.New("no debug socket was found for this process: it may have exited, or run in a container, where you can run this command")

// nameFolders returns a distinct folder for each socket. The containers of a pod can have the same process ID.
func nameFolders(sockets []debugsocket.Socket) (names []string) {
	seen := map[string]int{}
	for _, s := range sockets {
		name := fmt.Sprintf("%s-%d", s.Role, s.PID)
		seen[name]++
		if seen[name] > 1 {
			name += fmt.Sprint("-", seen[name])
		}
		names = append(names, name)
	}
	return names
}

// findServers returns the roles of the selected processes that should have a socket, by process ID.
func findServers(o Options) map[int]debugsocket.Role {
	servers := map[int]debugsocket.Role{}
	folders, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, folder := range folders {
		pid, _ := strconv.Atoi(filepath.Base(folder))
		if !o.selects(pid) {
			continue
		}
		// The name is checked first, because reading the command line of a process with a hung disk can block.
		name, _ := os.ReadFile(folder + "/comm")
		if !strings.HasPrefix(string(name), "doorward") {
			continue
		}
		if role := roleOf(readCommandLine(folder)); role != "" {
			servers[pid] = role
		}
	}
	return servers
}

// readCommandLine returns nothing if the process has exited, or the read blocks.
func readCommandLine(folder string) []string {
	result := make(chan []byte, 1)
	go func() { // ends with the read, or with the command
		line, _ := os.ReadFile(folder + "/cmdline")
		result <- line
	}()
	select {
	case line := <-result:
		return strings.Split(string(line), "\x00")
	case <-time.After(time.Second):
		return nil
	}
}

var commandRoles = map[string]debugsocket.Role{
	"server": debugsocket.Node, "gateway": debugsocket.Gateway, "sidecar": debugsocket.Sidecar, "dev": debugsocket.Dev,
}

// roleOf returns the role of the process with these arguments, or "" if it is not a server.
func roleOf(args []string) debugsocket.Role {
	switch {
	case len(args) < 2 || slices.Contains(args, "--check") || slices.Contains(args, "probe"):
		return ""
	case filepath.Base(args[0]) == "doorward-s3":
		return debugsocket.FileServer
	}
	return commandRoles[args[1]]
}
