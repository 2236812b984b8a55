package stage

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

// Ceph is a cluster of one monitor and one OSD in memory, with a radosgw in front, from
// Debian's packages radosgw, ceph-mon and ceph-osd.
type Ceph struct {
	URL string // of the radosgw

	dir   string
	parts []*process.Process
}

// CephPrograms are the main programs that [StartCeph] and [Ceph.AddKey] run.
var CephPrograms = []string{"ceph", "ceph-mon", "ceph-osd", "radosgw", "radosgw-admin"}

const cephConfig = `[global]
fsid = %[2]s
mon host = v2:%[3]s
mon data = %[1]s/mon
osd data = %[1]s/osd
keyring = %[1]s/keyring
run dir = %[1]s
admin socket = %[1]s/$name.sock
log file = %[1]s/$name.log
public addr = 127.0.0.1
cluster addr = 127.0.0.1
osd objectstore = memstore
memstore device bytes = 1073741824
osd pool default size = 1
osd pool default min size = 1
osd pool default pg num = 4
osd pool default pg autoscale mode = off
osd crush chooseleaf type = 0
mon allow pool size one = true
[client.rgw]
rgw data = %[1]s/rgw
rgw frontends = beast endpoint=%[4]s tcp_nodelay=1
rgw enable apis = s3
rgw thread pool size = 16
%[5]s
`

// StartCeph starts the cluster with its files in dir. settings are additional configuration lines for the radosgw. On error
// nothing is left running.
func StartCeph(ctx context.Context, dir, settings string) (*Ceph, error) {
	c := &Ceph{dir: dir}
	if err := c.start(ctx, settings); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Close kills the processes in reverse order. They store nothing permanently, so they need no graceful shutdown.
// It reports a process that has crashed.
func (c *Ceph) Close() (err error) {
	for i := len(c.parts) - 1; i >= 0; i-- {
		err = errors.Join(err, c.parts[i].Ended(), c.parts[i].Kill())
	}
	return err
}

// AddKey creates a radosgw user with an access key. more holds additional flags for radosgw-admin.
func (c *Ceph) AddKey(ctx context.Context, user, key, secret string, more ...string) error {
	return c.run(ctx, "radosgw-admin", append([]string{"-n", "client.rgw", "user", "create", "--uid", user, "--display-name", user, "--access-key", key, "--secret", secret}, more...)...)
}

func (c *Ceph) start(ctx context.Context, settings string) error {
	free, err := freeport.Addresses(2)
	if err != nil {
		return err
	}
	monitor, address := free[0], free[1]
	fsid := uuid()
	for _, dir := range []string{"mon", "osd", "rgw"} {
		if err := os.Mkdir(c.path(dir), 0o700); err != nil {
			return err
		}
	}
	if err := os.WriteFile(c.path("ceph.conf"), fmt.Appendf(nil, cephConfig, c.dir, fsid, monitor, address, settings), 0o600); err != nil {
		return err
	}
	steps := [][]string{{"ceph-authtool", "--create-keyring", c.path("keyring"), "--gen-key", "-n", "mon.", "--cap", "mon", "allow *"}}
	for _, name := range []string{"client.admin", "client.rgw", "osd.0"} {
		steps = append(steps, []string{"ceph-authtool", c.path("keyring"), "--gen-key", "-n", name, "--cap", "mon", "allow *", "--cap", "osd", "allow *"})
	}
	steps = append(steps,
		[]string{"monmaptool", "--create", "--fsid", fsid, "--addv", "a", "[v2:" + monitor + "]", c.path("monmap")},
		[]string{"ceph-mon", "--mkfs", "-i", "a", "--monmap", c.path("monmap"), "--keyring", c.path("keyring")})
	for _, step := range steps {
		if err := c.run(ctx, step[0], step[1:]...); err != nil {
			return err
		}
	}
	osd := uuid()
	if err := c.serve(ctx, func() error { return c.run(ctx, "ceph", "--connect-timeout", "2", "osd", "new", osd) }, "ceph-mon", "-i", "a", "-f"); err != nil {
		return err
	}
	if err := c.run(ctx, "ceph", "auth", "import", "-i", c.path("keyring")); err != nil {
		return err
	}
	if err := c.run(ctx, "ceph-osd", "-i", "0", "--mkfs", "--osd-uuid", osd); err != nil {
		return err
	}
	if err := c.serve(ctx, func() error { return nil }, "ceph-osd", "-i", "0", "-f"); err != nil {
		return err
	}
	c.URL = "http://" + address
	return c.serve(ctx, func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	}, "radosgw", "-n", "client.rgw", "-f")
}

func (c *Ceph) path(name string) string { return filepath.Join(c.dir, name) }

func (c *Ceph) environment() []string { return []string{"CEPH_CONF=" + c.path("ceph.conf")} }

// run runs a program to completion.
func (c *Ceph) run(ctx context.Context, program string, args ...string) error {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), c.environment()...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, out)
	}
	return nil
}

// serve starts a program, and waits until answers returns nil.
func (c *Ceph) serve(ctx context.Context, answers func() error, program string, args ...string) error {
	p, err := process.Start(ctx, c.path("out-"+strconv.Itoa(len(c.parts))), c.environment(), program, args...)
	if err != nil {
		return err
	}
	c.parts = append(c.parts, p)
	return p.Until(ctx, answers)
}

func uuid() string {
	var b [16]byte
	rand.Read(b[:])
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	h := hex.EncodeToString(b[:])
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}
