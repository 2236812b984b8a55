package sidecar

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"os"
	"os/user"
	"slices"
	"strconv"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/internal/textfile"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/daemon"
	"github.com/doorward/doorward/sidecar/frontend"
	"github.com/doorward/doorward/sidecar/protocol"
	"github.com/doorward/doorward/sidecar/server"
)

// The names of the sockets that may be held (FileDescriptorName= of systemd).
const (
	framesSocket  = "sidecar"
	httpSocket    = "http"
	metricsSocket = "metrics"
)

// access says who may ask what at the sockets.
type access struct {
	operations map[protocol.Type][]int
	frames     sidecar.Socket
	frontend   frontend.Config
}

// readAccess looks up the users, the group and the token that the settings name.
func readAccess(s *config.Sidecar, p Process) (a access, err error) {
	if a.operations, err = operationUsers(s); err != nil {
		return a, err
	}
	a.frames = sidecar.Socket{Path: s.Socket}
	if a.frames.Users, err = userIDs("users", s.Users); err != nil {
		return a, err
	}
	a.frames.Refused = refusedAt(p.Log, s.Socket, "users")
	if a.frames.Group, err = groupID(s.Group); err != nil {
		return a, err
	}
	if len(a.frames.Users) > 0 { // it can read what this process keeps, and the gateway's unit runs as it
		a.frames.Users = append(a.frames.Users, os.Getuid())
	}
	a.frontend, err = frontDoors(s, p)
	return a, err
}

// refusedAt returns what logs a user of this host who may not connect to a socket, with the setting that allows it.
func refusedAt(log *slog.Logger, path, setting string) func(server.Peer) {
	return func(peer server.Peer) {
		name := strconv.Itoa(peer.UID)
		if u, err := user.LookupId(name); err == nil {
			name = u.Username
		}
		log.Warn("rejected a connection from a local user", "user", name, "socket", path, "setting", setting)
	}
}

// takeSockets takes the sockets that are held and makes the others.
func takeSockets(s *config.Sidecar, held service.Inherited, p Process) (sockets daemon.Sockets, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, sockets.Close())
		}
	}()
	if err := held.CloseOthers(framesSocket, httpSocket, metricsSocket); err != nil {
		return sockets, err
	}
	access, err := readAccess(s, p)
	if err != nil {
		return sockets, err
	}
	sockets = daemon.Sockets{Server: sidecar.DefaultServerConfig(), Frontend: access.frontend, Log: p.Log}
	sockets.Server.Name, sockets.Server.Logger = "doorward "+p.Version, p.Log.With("part", "socket")
	sockets.Server.Users = access.operations
	if sockets.Frames, err = takeSocket(held, framesSocket, access.frames); err != nil {
		return sockets, describeSocketError("socket", err)
	}
	if sockets.HTTP, err = held.Listen(httpSocket, s.HTTP); err != nil {
		return sockets, fmt.Errorf("http: %w", err)
	}
	if sockets.Metrics, err = held.Listen(metricsSocket, s.Metrics); err != nil {
		return sockets, fmt.Errorf("metrics: %w", err)
	}
	return sockets, nil
}

// describeSocketError names the setting of a Unix socket that cannot be opened.
func describeSocketError(setting string, err error) error {
	if errors.Is(err, fs.ErrPermission) { // not wrapped, or the command would suggest a chown of the data directory
		return fmt.Errorf("setting %s: %s; choose a path that this user can write, or an empty one to disable the socket", setting, err.Error())
	}
	return fmt.Errorf("setting %s: %w", setting, err)
}

// tryDoors says which socket could not be made, beside those that would be taken over.
func tryDoors(s *config.Sidecar, own map[string]string, p Process) error {
	rest := *s
	for _, socket := range []struct {
		name    string
		address *string
	}{
		{framesSocket, &rest.Socket}, {httpSocket, &rest.HTTP}, {metricsSocket, &rest.Metrics},
	} {
		address, found := own[socket.name]
		if systemd := found && address == ""; systemd || slices.Contains(slices.Collect(maps.Values(own)), *socket.address) {
			*socket.address = ""
		}
	}
	sockets, err := takeSockets(&rest, nil, p)
	if err != nil {
		return err
	}
	return sockets.Close()
}

// takeSocket takes a socket that was open before, or makes one, if it has a path.
func takeSocket(held service.Inherited, name string, unix sidecar.Socket) (net.Listener, error) {
	before, found := held[name]
	switch {
	case found && before.Own == "":
		return unix.Adopt(before.Listener)
	case found && before.Own == unix.Path:
		return unix.Resume(before.Listener)
	case found: // the settings have changed
		if err := errors.Join(before.Close(), os.Remove(before.Own)); err != nil {
			return nil, err
		}
	}
	if unix.Path == "" {
		return nil, nil
	}
	return unix.Listen()
}

// open are the sockets that are open, by name.
func open(sockets daemon.Sockets) map[string]net.Listener {
	all := map[string]net.Listener{framesSocket: sockets.Frames, httpSocket: sockets.HTTP, metricsSocket: sockets.Metrics}
	maps.DeleteFunc(all, func(_ string, l net.Listener) bool { return l == nil })
	return all
}

// ownAddresses returns where this process listens at each open socket; empty for systemd's.
func ownAddresses(s *config.Sidecar, sockets daemon.Sockets, held service.Inherited) map[string]string {
	own := map[string]string{framesSocket: s.Socket, httpSocket: s.HTTP, metricsSocket: s.Metrics}
	maps.DeleteFunc(own, func(name, _ string) bool { return open(sockets)[name] == nil })
	for name, before := range held {
		if _, found := own[name]; found && before.Own == "" {
			own[name] = ""
		}
	}
	return own
}

// hold keeps the open sockets for the program that begins next.
func hold(r *service.Renewal, sockets daemon.Sockets, own map[string]string) error {
	for name, socket := range open(sockets) {
		file, err := sidecar.Hold(socket)
		if err != nil {
			return fmt.Errorf("keep socket %s open: %w", name, err)
		}
		r.Hold(name, file, own[name])
	}
	return nil
}

func frontDoors(s *config.Sidecar, p Process) (frontend.Config, error) {
	c := frontend.Config{Logger: p.Log.With("part", "http"), Proxy: frontend.Proxies[s.Proxy], MinIOBehindProxy: s.MinIOBehindProxy}
	if s.MinIOToken != "" {
		var err error
		if c.MinIOToken, err = textfile.ReadToken(s.MinIOToken, 1<<20); err != nil {
			return c, fmt.Errorf("minio_token_file: %w", err)
		}
		if c.MinIOToken == "" {
			return c, fmt.Errorf("minio_token_file %s is empty: write the value of MINIO_POLICY_PLUGIN_AUTH_TOKEN to it", s.MinIOToken)
		}
	}
	return c, nil
}

// operationUsers returns who may ask what, where not everybody may who can connect.
func operationUsers(s *config.Sidecar) (map[protocol.Type][]int, error) {
	users := make(map[protocol.Type][]int)
	for _, o := range []struct {
		operation protocol.Type
		setting   string
		names     []string
	}{
		{protocol.TypeCheck, "check_users", s.CheckUsers},
		{protocol.TypeVerify, "verify_users", s.VerifyUsers},
		{protocol.TypeChunk, "chunk_users", s.ChunkUsers},
		{protocol.TypeSigningKey, "key_users", s.KeyUsers},
	} {
		ids, err := userIDs(o.setting, o.names)
		if err != nil {
			return nil, err
		}
		users[o.operation] = ids
	}
	return users, nil
}

// userIDs returns the numbers of users that are given by name or number.
func userIDs(setting string, names []string) (ids []int, err error) {
	for _, name := range names {
		id, err := strconv.Atoi(name)
		if err != nil {
			u, unknown := user.Lookup(name)
			if unknown != nil {
				return nil, fmt.Errorf("%s has %q: %w", setting, name, unknown)
			}
			if id, err = strconv.Atoi(u.Uid); err != nil {
				return nil, fmt.Errorf("%s has %q, whose id is %q", setting, name, u.Uid)
			}
		}
		if err := server.Distinct(id); err != nil {
			return nil, fmt.Errorf("%s has %q: %w", setting, name, err)
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// groupID returns the number of a group, -1 for none.
func groupID(name string) (int, error) {
	if name == "" {
		return -1, nil
	}
	if id, err := strconv.Atoi(name); err == nil {
		return id, nil
	}
	g, err := user.LookupGroup(name)
	if err != nil {
		return -1, fmt.Errorf("group is %q: %w", name, err)
	}
	return strconv.Atoi(g.Gid)
}
