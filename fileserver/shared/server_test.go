//go:build linux

package shared

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/modeltest"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/tier"
)

const alice, bob, users = 61001, 61002, 61000

const colleague, project = 61003, 61010 // a further uid and gid

var must = servertest.Must

// openWithoutRoot returns a server that tells its callers apart, but accesses all files as this process.
func openWithoutRoot(t *testing.T, config Config) *server {
	own := identity{uid: os.Geteuid(), gid: os.Getegid()}
	config.MinUID = 1000
	s := &server{Config: config, own: own, anonymous: own, assume: func(identity) error { return nil }}
	must(t, s.openFiles())
	return s
}

// openFiles has the steps of [Open] that need no privileges.
func (s *server) openFiles() error {
	s.probeTimeout = time.Hour
	for _, step := range []func() error{s.openTop, s.openDefaultState, s.checkDefaultState, s.openBuckets} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// openAsRoot is [Open] without dropping the capabilities of the test. The kernel ignores them for other uids than 0.
func openAsRoot(t *testing.T, config Config) *server {
	servertest.RequireRoot(t)
	config.MinUID = 1000
	s := &server{Config: config, assume: identity.assume}
	must(t, s.checkProcess())
	must(t, s.openFiles())
	return s
}

// site is a server with a bucket that every user can write, and a client of alice.
type site struct {
	*servertest.Client
	server *server
	folder string // of the bucket
	log    *servertest.Log
	stop   func()
}

func startSite(t *testing.T, dir string, open func(*testing.T, Config) *server) *site {
	s := &site{folder: filepath.Join(dir, "bucket"), log: new(servertest.Log)}
	must(t, os.Chmod(dir, 0o755))
	must(t, os.MkdirAll(s.folder, 0o777))
	must(t, os.Chmod(s.folder, 0o777))
	s.server = open(t, Config{Dir: dir, Log: servertest.NewLogger(s.log)})
	client, stop := servertest.Serve(t, s.server, servertest.NewConfig(servertest.NewSocket(t)))
	s.stop = stop
	s.Client = client.As(alice, users)
	return s
}

func (s *site) path(names ...string) string { return filepath.Join(s.folder, filepath.Join(names...)) }

func TestConformance(t *testing.T) {
	servertest.Conformance(t, false, func(t *testing.T, disk durable.Syncer, log io.Writer) (fileserver.Backend, string, string) {
		dir := t.TempDir()
		return openWithoutRoot(t, Config{Dir: dir, Disk: disk, Log: servertest.NewLogger(log)}), dir, dir
	})
}

func TestModel(t *testing.T) {
	tier.CI(t)
	files := openWithoutRoot(t, Config{Dir: t.TempDir(), Disk: durable.Off, Log: servertest.NewLogger(t.Output())})
	client, _ := servertest.Serve(t, files, servertest.NewConfig(servertest.NewSocket(t)))
	modeltest.Run(t, modeltest.Server{Client: client})
}

func TestABucketWhoseStatFailsIsListedWithoutATime(t *testing.T) {
	s := openWithoutRoot(t, Config{Dir: t.TempDir(), Log: servertest.NewLogger(t.Output())})
	if _, err := s.ReadCreationTime("deleted"); !durable.IsMissing(err) {
		t.Errorf("a deleted bucket has the error %v", err)
	}
	if created, err := s.ReadCreationTime("invalid\x00"); err != nil || created.Unix() != 0 {
		t.Errorf("the time is %v, %v", created, err)
	}
}
