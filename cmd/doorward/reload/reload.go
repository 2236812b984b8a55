// Package reload makes a running gateway or sidecar reload, and waits for the result.
//
// The request is a signal, which every release understands. The result is on the debug socket: a process counts the reloads that it
// has rejected, and the program that takes over opens a socket with a new address.
package reload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"syscall"
	"time"

	"github.com/doorward/doorward/internal/debugsocket"
	"github.com/doorward/doorward/internal/platform"
)

const (
	pollInterval = 100 * time.Millisecond
	// maxSilence is how long a process can be without a debug socket that responds.
	maxSilence = time.Minute
)

// Request returns nil when a new program serves in the process. A gateway can take an hour for that, because it waits for long
// transfers. check returns why the new program could not start.
func Request(ctx context.Context, pid int, role debugsocket.Role, check func() error) error {
	process, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	defer process.Release()
	before, err := readState(ctx, pid)
	switch {
	case errors.Is(err, errNoSocket): // the process could not report a rejection
		err = check()
	case err == nil && before.Role != role:
		err = fmt.Errorf("process %d is a %s, not a %s", pid, before.Role, role)
	case err == nil && !before.IsServing:
		err = fmt.Errorf("process %d is still starting: reload it when it is ready", pid)
	}
	if err != nil {
		return err
	}
	if err := process.Signal(platform.RenewSignal); err != nil {
		return fmt.Errorf("signal process %d: %w", pid, err)
	}
	err = awaitResult(ctx, process, before)
	if errors.Is(err, errRejected) {
		return errors.Join(err, check())
	}
	return err
}

var errRejected = errors.New("the reload was rejected, so the previous binary and settings keep running; the log of the process has the reason")

func awaitResult(ctx context.Context, process *os.Process, before state) error {
	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	for seen := time.Now(); time.Since(seen) < maxSilence; {
		select {
		case <-ctx.Done():
			return fmt.Errorf("stopped waiting, and the reload continues: %w", ctx.Err())
		case <-poll.C:
		}
		if process.Signal(syscall.Signal(0)) != nil {
			return fmt.Errorf("process %d has exited during the reload; its log has the reason", process.Pid)
		}
		now, err := readState(ctx, process.Pid)
		switch {
		case err != nil: // the next program may not have opened its socket yet
		case now.address != before.address && now.IsServing:
			return nil
		case now.RejectedReloads > before.RejectedReloads:
			return errRejected
		default:
			seen = time.Now()
		}
	}
	return fmt.Errorf("process %d has not confirmed the reload within %v: its log shows whether it has rejected the reload, or is waiting for long transfers", process.Pid, maxSilence)
}

// state is what one program in a process reports.
type state struct {
	debugsocket.Info
	address string
}

var errNoSocket = errors.New("the process has no debug socket")

func readState(ctx context.Context, pid int) (state, error) {
	sockets, err := debugsocket.Find()
	if err != nil {
		return state{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, maxSilence)
	defer cancel()
	for _, socket := range sockets {
		if socket.PID != pid {
			continue
		}
		conn, peer, err := socket.Dial(ctx)
		if err != nil {
			continue
		}
		if peer.PID != pid { // any local user can create a socket with that name
			_ = conn.Close()
			continue
		}
		info, err := readInfo(ctx, conn)
		if err != nil {
			return state{}, fmt.Errorf("query process %d, which responds only to its user and to root: %w", pid, err)
		}
		return state{info, socket.Address}, nil
	}
	return state{}, errNoSocket
}

func readInfo(ctx context.Context, conn net.Conn) (info debugsocket.Info, err error) {
	defer conn.Close()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://process/info", nil)
	if err != nil {
		return info, err
	}
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return info, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(io.LimitReader(response.Body, 16<<20)).Decode(&info)
	return info, err
}
