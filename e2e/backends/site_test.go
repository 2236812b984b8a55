package backends

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// site is an S3 server with a gateway and an identity store.
type site struct {
	dev     *stage.BuiltIn
	gateway endpoint // with the root user's key
	backend endpoint // the server itself, with its key; the gateway again for the built-in server
	// objects and oldVersions are the directories of a server whose files are the objects; otherwise empty.
	objects, oldVersions string
	// hidesFolders is true for MinIO, where an object d hides the objects below d/ from listings. The manual names that limit.
	hidesFolders bool
	// isBasic is true for a server without tags, versioning and Object Lock.
	isBasic bool
	// lacksPartCopy is true for a server without UploadPartCopy.
	lacksPartCopy bool
	// createGlobalBucket is set for Garage, whose preflights ignore the CORS rules of a bucket without a global alias.
	createGlobalBucket func(t *testing.T, name string)
	// shellUser is set for a shared file system, which has no versioning.
	shellUser *shellUser
}

// servers start each S3 server in a directory. The built-in server is started by `doorward dev`.
var servers = map[string]func(t *testing.T, dir string, key sigv4.Credentials) (url string){
	"built-in":  nil,
	"versitygw": func(t *testing.T, dir string, key sigv4.Credentials) string { return startVersitygw(t, dir, key).URL },
	"ceph":      startCeph,
	"minio":     startOptional("minio", stage.StartMinIO),
	"seaweedfs": startOptional("weed", stage.StartSeaweedFS),
}

func TestServers(t *testing.T) {
	for name, start := range servers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, key := shortTempDir(t), newBackendKey()
			var s *site
			if start == nil {
				s = startSite(t, "--s3")
				s.objects, s.oldVersions = filepath.Join(s.dev.Data, "s3"), filepath.Join(s.dev.Data, "backend", "versions")
			} else {
				url := start(t, dir, key)
				s = startGateway(t, url, key, map[string][]string{"versitygw": {"--backend-supports", "object-lock"}}[name]...)
				s.hidesFolders = name == "minio"
				if name == "versitygw" {
					s.objects, s.oldVersions = filepath.Join(dir, "objects"), filepath.Join(dir, "versions")
				}
				t.Run("probe", func(t *testing.T) { testProbe(t, name, s.backend) })
				t.Run("transparency", func(t *testing.T) { testTransparency(t, s) })
				if name == "seaweedfs" {
					t.Run("behind nginx", func(t *testing.T) { testSeaweedFSBehindNginx(t, s.backend) })
				}
			}
			t.Run("tags", func(t *testing.T) { testDenyOnTags(t, s) })
			t.Run("preflights", func(t *testing.T) { testPreflights(t, s) })
			t.Run("uploads of a deleted bucket", func(t *testing.T) { testUploadsOfADeletedBucket(t, s) })
			t.Run("confinement", func(t *testing.T) { testConfinement(t, s) })
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// shortTempDir returns a directory whose path is short enough for sockets.
func shortTempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "backend")
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func newBackendKey() sigv4.Credentials {
	return sigv4.Credentials{AccessKeyID: "gateway", Secret: rand.Text()}
}

// program returns the path of a program that make has built.
func program(t *testing.T, name string) string {
	path, err := filepath.Abs(filepath.Join("../../bin", name))
	must(t, err)
	return path
}

func startVersitygw(t *testing.T, dir string, key sigv4.Credentials) *stage.Server {
	server, err := stage.StartVersitygw(context.Background(), program(t, "versitygw"), dir, key)
	must(t, err)
	t.Cleanup(func() { _ = server.Kill() })
	return server
}

// startOptional returns a function that starts a program of the suite servers.
func startOptional(name string, start func(context.Context, string, string, sigv4.Credentials) (*stage.Server, error)) func(*testing.T, string, sigv4.Credentials) string {
	return func(t *testing.T, dir string, key sigv4.Credentials) string {
		tier.Long(t, tier.Servers)
		server, err := start(context.Background(), program(t, name), dir, key)
		must(t, err)
		t.Cleanup(func() {
			if err := server.Ended(); err != nil {
				t.Error(err)
			}
			_ = server.Kill()
		})
		return server.URL
	}
}

func startCeph(t *testing.T, dir string, key sigv4.Credentials) string {
	tier.Long(t, tier.Servers)
	stage.Require(t, stage.CephPrograms...)
	ceph, err := stage.StartCeph(context.Background(), dir, "")
	must(t, err)
	t.Cleanup(func() {
		if err := ceph.Close(); err != nil {
			t.Error(err)
		}
	})
	must(t, ceph.AddKey(t.Context(), "gateway", string(key.AccessKeyID), key.Secret))
	return ceph.URL
}

// startGateway starts an identity store with a gateway in front of a server.
func startGateway(t *testing.T, url string, key sigv4.Credentials, flags ...string) *site {
	s := startSite(t, append(flags, "--backend", url, "--backend-key-file", writeKey(t, key))...)
	s.backend = endpoint{url, key}
	return s
}

func startSite(t *testing.T, flags ...string) *site { return startSiteIn(t, shortTempDir(t), flags...) }

// startSiteIn starts `doorward dev` with its state in dir/data.
func startSiteIn(t *testing.T, dir string, flags ...string) *site {
	dev, err := stage.StartDev(context.Background(), stage.Config{Doorward: program(t, "doorward"), Dir: dir}, flags...)
	if err != nil {
		t.Fatalf("%v (make test-all builds the programs)", err)
	}
	t.Cleanup(func() {
		if err := dev.Close(); err != nil {
			t.Error(err)
		}
	})
	root := endpoint{dev.S3, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(dev.AccessKey), Secret: dev.SecretKey}}
	return &site{dev: dev, gateway: root, backend: root}
}

// createUser returns the gateway with the key of a new user who has a policy.
func (s *site) createUser(t *testing.T, name, document string) endpoint {
	c, err := client.New(client.Config{Endpoint: s.dev.Endpoint, Credentials: client.Credentials{AccessKeyID: s.dev.AccessKey, SecretAccessKey: s.dev.SecretKey}})
	must(t, err)
	_, _, err = client.Do(t.Context(), c, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: name}})
	must(t, err)
	policy, _, err := c.CreatePolicy(t.Context(), name, "/", "", document)
	must(t, err)
	_, err = c.AttachPolicy(t.Context(), client.UserNamed(name), policy.ARN)
	must(t, err)
	key, _, err := c.CreateAccessKey(t.Context(), name)
	must(t, err)
	return endpoint{s.gateway.url, sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}}
}

// The shared mode is tested in shared_test.go.
func TestTheConfinementTestRunsAgainstEveryTrustedServer(t *testing.T) {
	for _, product := range compat.Tested {
		name := strings.ToLower(string(product))
		if product == compat.BuiltIn {
			name = "built-in"
		}
		isBasic := slices.ContainsFunc(stage.BasicServers, func(s stage.BasicServer) bool { return s.Name == name })
		if _, isStarted := servers[name]; !isStarted && !isBasic && product != compat.SharedFiles {
			t.Errorf("%s loses guards by its name, but no confinement test starts it", product)
		}
	}
}
