package files

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/minio"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
)

// user is not the root user of any server.
var user = sigv4.Credentials{AccessKeyID: "alice", Secret: UserSecret}

// Stacks starts S3 services, each on a new file system. Those in this file are complete, as their users reach them: with TLS, at a
// loopback address, and with a user's key.
type Stacks struct {
	dir     string
	pemFile string // the certificate and key of all servers
	client  *http.Client
	stops   []func() error
}

// NewStacks keeps all files in dir.
func NewStacks(dir string) (*Stacks, error) {
	if err := checkDisk(dir); err != nil {
		return nil, err
	}
	authority, err := pki.NewAuthority("bench", time.Now())
	if err != nil {
		return nil, err
	}
	certificate, key, err := authority.Issue(pki.Node, "server", []string{"127.0.0.1"}, time.Now())
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(authority.Certificate())
	s := &Stacks{dir: dir, pemFile: filepath.Join(dir, "public.crt")} // MinIO needs these two names
	s.client = &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: trusted}, DisableCompression: true, MaxIdleConnsPerHost: MaxClients, IdleConnTimeout: idleTimeout,
	}}
	return s, errors.Join(os.WriteFile(s.pemFile, slices.Concat(certificate, authority.Certificate()), 0o600), os.WriteFile(s.keyFile(), key, 0o600))
}

func (s *Stacks) keyFile() string { return filepath.Join(s.dir, "private.key") }

// Close stops all processes, and unmounts their file systems.
func (s *Stacks) Close() (err error) {
	for _, stop := range slices.Backward(s.stops) {
		err = errors.Join(err, stop())
	}
	return err
}

func (s *Stacks) start(ctx context.Context, name, address string, env []string, program string, args ...string) (*Server, error) {
	p, err := process.Start(ctx, filepath.Join(s.dir, name+".log"), env, program, args...)
	if err != nil {
		return nil, err
	}
	s.stops = append(s.stops, p.Kill)
	return &Server{Process: p, client: s.client, url: "https://" + address, key: user, bucket: "bench", dir: filepath.Join(s.dir, name)}, nil
}

// StartShared runs a store, a gateway and `doorward-s3 --shared` with options.
func (s *Stacks) StartShared(ctx context.Context, program, name string, options ...string) (*Server, error) {
	files, err := s.StartPlainShared(ctx, program, name, options...)
	if err != nil {
		return nil, err
	}
	return s.startFront(ctx, program, name, files, "unix://"+files.address)
}

// StartBuiltIn runs a store, a gateway and the built-in server with options.
func (s *Stacks) StartBuiltIn(ctx context.Context, program, name string, options ...string) (*Server, error) {
	files, err := s.StartPlainBuiltIn(ctx, program, name, options...)
	if err != nil {
		return nil, err
	}
	if err := writeKey(files.dir + ".key"); err != nil {
		return nil, err
	}
	files.dir = filepath.Join(files.dir, "s3")
	return s.startFront(ctx, program, name, files, files.Endpoint())
}

// startFront starts a store and a gateway, and returns when the gateway writes its access log.
func (s *Stacks) startFront(ctx context.Context, program, name string, files *Server, backend string) (*Server, error) {
	store, err := s.startStore(ctx, program, name)
	if err != nil {
		return nil, err
	}
	gateway, err := s.startGateway(ctx, program, name, store, files, backend)
	if err != nil {
		return nil, err
	}
	return gateway, gateway.Until(ctx, func() error {
		if err := gateway.Send(ctx, 0, http.MethodPut, "/logged", nil); err != nil {
			return err
		}
		return findEvents(filepath.Join(files.dir, v1.AccessLogBucket))
	})
}

// findEvents fails unless a folder has a file of the access log.
func findEvents(dir string) error {
	missing := errors.New("the gateway writes no access log")
	err := filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		if filepath.Ext(name) == ".gz" {
			missing = nil
		}
		return err
	})
	return errors.Join(missing, err)
}

// startStore returns a store with the user and the access log.
func (s *Stacks) startStore(ctx context.Context, program, name string) (*stores.Store, error) {
	store, err := stores.Start(ctx, stores.Config{Program: program, Dir: filepath.Join(s.dir, name+"-store"), Nodes: 1})
	if err != nil {
		return nil, err
	}
	s.stops = append(s.stops, store.Close)
	admin, err := store.Client(0)
	if err != nil {
		return nil, err
	}
	if _, err := admin.EnableAccessLog(ctx, v1.AccessLogBucket); err != nil {
		return nil, err
	}
	return store, addUser(ctx, admin)
}

func (s *Stacks) startGateway(ctx context.Context, program, name string, store *stores.Store, files *Server, backend string) (*Server, error) {
	dir := filepath.Join(s.dir, name)
	addresses, err := freeport.Addresses(2)
	if err != nil {
		return nil, err
	}
	args := []string{"gateway", "--backend", backend, "--backend-key-file", dir + ".key",
		"--listen", addresses[0], "--http", addresses[1], "--tls-certificate", s.pemFile, "--tls-key", s.keyFile(),
		"--plain", "--nodes", store.Nodes[0].Peer, "--name", name, "--state", dir + "-state", "--access-log-flush-seconds", "2"}
	gateway, err := s.start(ctx, name+"-gateway", addresses[0], nil, program, args...)
	if err != nil {
		return nil, err
	}
	gateway.behind = files
	gateway.dir = files.dir
	return gateway, gateway.await(ctx, http.MethodHead)
}

func addUser(ctx context.Context, c *client.Client) error {
	ids := &portable.POSIX{UID: new(uint32(FirstUID)), GID: new(uint32(gid))}
	_, _, err := client.Do(ctx, c, v1.CreateUser, v1.NewUserWith{
		NewUser: v1.NewUser{Name: string(user.AccessKeyID), SecretKey: user.Secret, POSIX: ids},
		Grants:  []v1.Grant{{Bucket: "bench", Access: []string{"read", "write"}}, {Bucket: versionedBucket, Access: []string{"read", "write", "delete", "versions"}}},
	})
	return err
}

// StartVersitygw runs versitygw with its POSIX backend and its own user database.
func (s *Stacks) StartVersitygw(ctx context.Context, program string) (*Server, error) {
	address, err := freeport.Address()
	if err != nil {
		return nil, err
	}
	objects, err := s.Mount(ctx, "versitygw")
	if err != nil {
		return nil, err
	}
	users := fmt.Appendf(nil, `{"accessAccounts":{%q:{"access":%[1]q,"secret":%q,"role":"userplus"}}}`, user.AccessKeyID, user.Secret)
	if err := os.WriteFile(filepath.Join(s.dir, "users.json"), users, 0o600); err != nil {
		return nil, err
	}
	server, err := s.start(ctx, "versitygw", address, versitygwEnv, program,
		"--quiet", "--keep-alive", "--port", address, "--cert", s.pemFile, "--key", s.keyFile(), "--iam-dir", s.dir, "posix", objects)
	if err != nil {
		return nil, err
	}
	return server, server.await(ctx, http.MethodPut)
}

// StartMinIO runs MinIO with one drive, and a user with the policy readwrite.
func (s *Stacks) StartMinIO(ctx context.Context, program string) (*Server, error) {
	objects, err := s.Mount(ctx, "minio")
	if err != nil {
		return nil, err
	}
	address, err := freeport.Address()
	if err != nil {
		return nil, err
	}
	server, err := s.start(ctx, "minio", address, minioEnv, program, "server", "--quiet", "--address", address, "--certs-dir", s.dir, objects)
	if err != nil {
		return nil, err
	}
	name := string(user.AccessKeyID)
	err = server.Until(ctx, func() error {
		return errors.Join(server.AddMinIOUser(ctx, name), server.AttachMinIOPolicy(ctx, name))
	})
	if err != nil {
		return nil, err
	}
	return server, server.await(ctx, http.MethodPut)
}

// sealedSecret is the body of add-user. Sealing it takes as long as the call.
var sealedSecret = sync.OnceValues(func() ([]byte, error) {
	return minio.Seal(key.Secret, fmt.Appendf(nil, `{"secretKey":%q,"status":"enabled"}`, user.Secret), rand.Reader)
})

// UserSecret is the secret key of every user.
const UserSecret = "Only-for-loopback-1"

// AddMinIOUser creates a user with [UserSecret].
func (s *Server) AddMinIOUser(ctx context.Context, name string) error {
	body, err := sealedSecret()
	if err != nil {
		return err
	}
	return s.administer(ctx, "add-user?accessKey="+name, body)
}

// AttachMinIOPolicy attaches the policy readwrite to a user.
func (s *Server) AttachMinIOPolicy(ctx context.Context, name string) error {
	return s.administer(ctx, "set-user-or-group-policy?policyName=readwrite&isGroup=false&userOrGroup="+name, nil)
}

// administer calls MinIO's admin API as the root user.
func (s *Server) administer(ctx context.Context, call string, body []byte) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPut, s.url+"/minio/admin/v3/"+call, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if err := sigv4.Sign(r, key, "us-east-1", sigv4.S3, sigv4.HexBody(body), iam.At(time.Now())); err != nil {
		return err
	}
	return s.do(r, io.Discard)
}
