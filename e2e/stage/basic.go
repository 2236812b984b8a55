package stage

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
)

// BasicServer is an S3 server at which the gateway starts without tags and versioning. `make basic-servers` installs all of them.
type BasicServer struct {
	Name string
	// Start takes the directory of the programs that make has built, and a key from [NewHexKey].
	Start func(ctx context.Context, bin, dir string, key sigv4.Credentials) (*Server, error)
}

// BasicServers lists each [BasicServer].
var BasicServers = []BasicServer{{"garage", startGarageWithKey}, {"s3proxy", startS3Proxy}, {"rclone 1.73", startRclone}}

// NewHexKey returns a key in the only format that Garage accepts.
func NewHexKey() sigv4.Credentials {
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID("GK" + randomHex(12)), Secret: randomHex(32)}
}

func randomHex(size int) string {
	random := make([]byte, size)
	rand.Read(random)
	return fmt.Sprintf("%x", random)
}

// Garage is one node of Garage, which has no key yet.
type Garage struct {
	*Server
	Program, Config string
}

const garageConfig = `metadata_dir = "%[1]s/meta"
data_dir = "%[1]s/data"
db_engine = "lmdb"
lmdb_map_size = "1G"
replication_factor = 1
rpc_bind_addr = %[2]q
rpc_public_addr = %[2]q
rpc_secret = %[3]q
[s3_api]
api_bind_addr = %[4]q
s3_region = %[5]q
`

// StartGarage runs a node, and applies its layout.
func StartGarage(ctx context.Context, bin, dir, region string) (*Garage, error) {
	addresses, err := freeport.Addresses(2)
	if err != nil {
		return nil, err
	}
	g := GarageIn(bin, dir)
	if err := os.WriteFile(g.Config, fmt.Appendf(nil, garageConfig, dir, addresses[1], randomHex(32), addresses[0], region), 0o600); err != nil {
		return nil, err
	}
	p, err := process.Start(ctx, filepath.Join(dir, "server.log"), []string{"RUST_LOG=warn"}, g.Program, "-c", g.Config, "server")
	if err != nil {
		return nil, err
	}
	g.Server = &Server{URL: "http://" + addresses[0], Process: p}
	if err := g.applyLayout(ctx); err != nil {
		return nil, errors.Join(err, p.Kill())
	}
	return g, nil
}

// GarageIn returns the administration of the node that runs in a directory.
func GarageIn(bin, dir string) *Garage {
	return &Garage{Program: filepath.Join(bin, "conda/bin/garage"), Config: filepath.Join(dir, "garage.toml")}
}

func (g *Garage) applyLayout(ctx context.Context) error {
	err := g.Within(ctx, time.Minute, func() error {
		_, err := g.Run(ctx, "status")
		return err
	})
	if err != nil {
		return err
	}
	node, err := g.Run(ctx, "node", "id", "-q")
	if err != nil {
		return err
	}
	id, _, _ := strings.Cut(node, "@")
	if _, err := g.Run(ctx, "layout", "assign", "-z", "here", "-c", "1G", id); err != nil {
		return err
	}
	_, err = g.Run(ctx, "layout", "apply", "--version", "1")
	return err
}

// Run returns the output of an administrative command.
func (g *Garage) Run(ctx context.Context, args ...string) (string, error) {
	var failure strings.Builder
	command := exec.CommandContext(ctx, g.Program, append([]string{"-c", g.Config}, args...)...)
	command.Stderr = &failure
	out, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("garage %s: %w: %s", args[0], err, &failure)
	}
	return string(out), nil
}

// AddKey imports a key that can create buckets.
func (g *Garage) AddKey(ctx context.Context, key sigv4.Credentials) error {
	if _, err := g.Run(ctx, "key", "import", "--yes", "-n", "gateway", string(key.AccessKeyID), key.Secret); err != nil {
		return err
	}
	_, err := g.Run(ctx, "key", "allow", "--create-bucket", string(key.AccessKeyID))
	return err
}

func startGarageWithKey(ctx context.Context, bin, dir string, key sigv4.Credentials) (*Server, error) {
	g, err := StartGarage(ctx, bin, dir, defaultRegion)
	if err != nil {
		return nil, err
	}
	if err := g.AddKey(ctx, key); err != nil {
		return nil, errors.Join(err, g.Kill())
	}
	return g.Server, nil
}

const s3ProxyConfig = `s3proxy.endpoint=http://%s
s3proxy.authorization=aws-v2-or-v4
s3proxy.identity=%s
s3proxy.credential=%s
jclouds.provider=filesystem-nio2
jclouds.identity=none
jclouds.credential=none
jclouds.filesystem.basedir=%s
`

func startS3Proxy(ctx context.Context, bin, dir string, key sigv4.Credentials) (*Server, error) {
	objects, address, err := prepareFileServer(dir)
	if err != nil {
		return nil, err
	}
	config := filepath.Join(dir, "s3proxy.conf")
	if err := os.WriteFile(config, fmt.Appendf(nil, s3ProxyConfig, address, key.AccessKeyID, key.Secret, objects), 0o600); err != nil {
		return nil, err
	}
	return startServer(ctx, dir, address, defaultRegion, key, []string{"LC_ALL=C.UTF-8"},
		"java", "-XX:TieredStopAtLevel=1", "-jar", filepath.Join(bin, "s3proxy.jar"), "--properties", config)
}

// startRclone runs a release that calls itself AmazonS3, and ignores subresources.
func startRclone(ctx context.Context, bin, dir string, key sigv4.Credentials) (*Server, error) {
	objects, address, err := prepareFileServer(dir)
	if err != nil {
		return nil, err
	}
	return startServer(ctx, dir, address, defaultRegion, key, nil, filepath.Join(bin, "conda/bin/rclone"),
		"serve", "s3", "--config", "/dev/null", "--addr", address, "--auth-key", string(key.AccessKeyID)+","+key.Secret, objects)
}

func prepareFileServer(dir string) (objects, address string, err error) {
	objects = filepath.Join(dir, "objects")
	if err := os.Mkdir(objects, 0o700); err != nil {
		return "", "", err
	}
	address, err = freeport.Address()
	return objects, address, err
}
