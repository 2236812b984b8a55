package dev

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
)

// placeSockets names the sockets that the user has not chosen. They are in the data directory, unless its path is too long, or its
// file system cannot have sockets, like some shared folders of a laptop.
func (p *parts) placeSockets() (err error) {
	if cause := p.checkSockets(p.Dir); cause != nil {
		if p.socketDir, err = p.makeSocketDir(); err != nil {
			return fmt.Errorf("the data directory cannot have Unix sockets: %w: %w", cause, err)
		}
	}
	p.Frames = cmp.Or(p.Frames, filepath.Join(cmp.Or(p.socketDir, p.Dir), "sidecar.sock"))
	return nil
}

// makeSocketDir creates a private directory, which is removed at the stop.
func (p *parts) makeSocketDir() (string, error) {
	for _, parent := range []string{os.TempDir(), "/tmp", "/dev/shm"} {
		dir, err := os.MkdirTemp(parent, "doorward-")
		if err != nil {
			continue
		}
		p.stops = append(p.stops, func() error { return os.RemoveAll(dir) })
		if p.checkSockets(dir) == nil {
			return dir, nil
		}
	}
	return "", errors.New("set TMPDIR to a short path, or in a container, mount a tmpfs at /tmp")
}

// checkSockets creates a socket whose name is as long as the longest real name.
func (p *parts) checkSockets(dir string) error {
	if p.Shared && strings.Contains(dir, ":") {
		return errors.New("the S3 server would take a path with a colon for HOST:PORT")
	}
	name := ("." + rand.Text())[:len("sidecar.sock.new")]
	probe, err := net.Listen("unix", filepath.Join(dir, name))
	if err != nil {
		return err
	}
	return probe.Close()
}
