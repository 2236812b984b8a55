package config

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// Sidecar is what a sidecar is told. [DefaultSidecar] fills what has a default.
type Sidecar struct {
	// Nodes are addresses of store nodes (their peer.listen). One will do: a node tells
	// the others.
	Nodes []string `yaml:"nodes"`
	// Site is where this sidecar stands: it follows a node of that site while one can serve it.
	Site string `yaml:"site"`
	// Name is what this sidecar would like to be called when it joins; with a
	// certificate, it is called what that says. Default: the host's name.
	Name string `yaml:"name"`
	// State is the directory of the certificate and of the local snapshot. Default
	// /var/lib/doorward-sidecar.
	State string `yaml:"state"`
	// Certificate, Key and Authority are PEM files. Default: the sidecar joins with a
	// token, keeps its certificate in State and renews it.
	Certificate string `yaml:"certificate"`
	Key         string `yaml:"key"`
	Authority   string `yaml:"authority"`
	// Plain does without certificates, to nodes on loopback only.
	Plain bool `yaml:"plain"`
	// SnapshotKey says where the key is that seals the local snapshot. Default: a file
	// snapshot.key in State, which is made. None: no snapshot, so that the sidecar
	// cannot start without the store.
	SnapshotKey SnapshotKey `yaml:"snapshot_key"`

	// BackendName is the S3 server's name in the store.
	BackendName string `yaml:"backend_name"`
	// Region is the S3 server's own, Regions others that are accepted, AnyRegion all.
	Region    string   `yaml:"region"`
	Regions   []string `yaml:"regions"`
	AnyRegion bool     `yaml:"any_region"`
	// Endpoints are the S3 server's host names, for bucket names in Host.
	Endpoints []string `yaml:"endpoints"`
	// HideBuckets has only the store's first account list buckets.
	HideBuckets bool `yaml:"hide_buckets"`
	// Supports are the operations and groups that the S3 server behind a proxy supports beyond the core operations.
	Supports []string `yaml:"backend_supports"`
	// BucketPolicyCacheMiB is the maximum memory of compiled bucket policies; 0: the default.
	BucketPolicyCacheMiB int `yaml:"bucket_policy_cache_mib"`

	// Socket is the path of the socket with frames;
	// HTTP is the loopback address of the HTTP doors; at Metrics other hosts get
	// health and metrics, and nothing else. Empty: none.
	Socket  string `yaml:"socket"`
	HTTP    string `yaml:"http"`
	Metrics string `yaml:"metrics"`
	// Users are those that may connect to the sockets, names or numbers; default: the
	// process's own and root. The others narrow that for one operation: checks, verifying
	// and chunks; default: Users.
	// KeyUsers may ask for signing keys; default: the process's own and root. Group owns
	// the sockets.
	Users       []string `yaml:"users"`
	CheckUsers  []string `yaml:"check_users"`
	VerifyUsers []string `yaml:"verify_users"`
	ChunkUsers  []string `yaml:"chunk_users"`
	KeyUsers    []string `yaml:"key_users"`
	Group       string   `yaml:"group"`
	// Proxy is the kind of proxy that asks at /auth; each kind then also asks at /auth/KIND. Empty closes
	// these paths and Keystone's. MinIOToken
	// is a file with what MinIO sends in Authorization; empty closes the webhook. MinIOBehindProxy says
	// that a proxy in front of MinIO tells it the addresses of clients.
	Proxy            string `yaml:"proxy"`
	MinIOToken       string `yaml:"minio_token_file"`
	MinIOBehindProxy bool   `yaml:"minio_behind_proxy"`

	// DecisionLog is a file that decisions are appended to, - for standard output.
	// One in Allows allowed requests is written, each refused one is.
	DecisionLog string `yaml:"decision_log"`
	Allows      int    `yaml:"decision_log_allows"`

	LogLevel  string `yaml:"log_level"`
	LogFormat string `yaml:"log_format"`
}

// maxCacheMiB rejects a size that was given in bytes.
const maxCacheMiB = 1 << 18

// proxies are the kinds of proxy that can ask.
var proxies = []string{"caddy", "haproxy", "nginx", "traefik"}

// SnapshotKey is where the key of the local snapshot can be.
type SnapshotKey struct {
	File       string `yaml:"file"`
	Credential string `yaml:"credential"`
	None       bool   `yaml:"none"`
}

// SidecarSettings are those of a sidecar, in the order of the file.
var SidecarSettings = []Setting[Sidecar]{
	{"nodes", "`ADDRESSES` of store nodes (their peer.listen)", func(s *Sidecar) any { return &s.Nodes }},
	{"site", "`NAME` of this host's site, if the store has several; nodes at the same site are preferred", func(s *Sidecar) any { return &s.Site }},
	{"name", "`NAME` that this sidecar requests when it joins; default: the host name", func(s *Sidecar) any { return &s.Name }},
	{"state", "`DIR` of the certificate and the local snapshot", func(s *Sidecar) any { return &s.State }},
	{"certificate", "`FILE` of the certificate, PEM; default: obtained with a join token and saved in the state directory", func(s *Sidecar) any { return &s.Certificate }},
	{"key", "`FILE` of the private key, PEM", func(s *Sidecar) any { return &s.Key }},
	{"authority", "`FILE` of the certificate authority that signed the members' certificates, PEM", func(s *Sidecar) any { return &s.Authority }},
	{"plain", "`BOOL`: connect without certificates, for nodes on loopback", func(s *Sidecar) any { return &s.Plain }},
	{"snapshot_key.file", "`FILE` of the key that encrypts the local snapshot; default: snapshot.key in the state directory, which is created", func(s *Sidecar) any { return &s.SnapshotKey.File }},
	{"snapshot_key.credential", "`NAME` of the systemd credential that holds the snapshot key", func(s *Sidecar) any { return &s.SnapshotKey.Credential }},
	{"snapshot_key.none", "`BOOL`: do not save a local snapshot", func(s *Sidecar) any { return &s.SnapshotKey.None }},
	{"backend_name", "`NAME` of the S3 server, in a store with several servers; the buckets of other servers are not served", func(s *Sidecar) any { return &s.BackendName }},
	{"region", "`REGION` of the S3 server", func(s *Sidecar) any { return &s.Region }},
	{"regions", "additional `REGIONS` that are accepted in signatures", func(s *Sidecar) any { return &s.Regions }},
	{"any_region", "`BOOL`: accept signatures for every region, except an empty one", func(s *Sidecar) any { return &s.AnyRegion }},
	{"endpoints", "`HOSTS` of the S3 server, for virtual-hosted-style requests", func(s *Sidecar) any { return &s.Endpoints }},
	{"hide_buckets", "`BOOL`: only the store's first account may list buckets, because your own S3 server lists the buckets of all accounts. That always applies to proxies and Envoy. Not for the sidecar of a gateway", func(s *Sidecar) any { return &s.HideBuckets }},
	{"backend_supports", "`NAMES` of S3 operations, such as PutBucketWebsite, and of groups, such as versioning, that the S3 server behind a proxy or Envoy supports beyond the core operations; all others get 501", func(s *Sidecar) any { return &s.Supports }},
	{"bucket_policy_cache_mib", "maximum `MIB` of memory for compiled bucket policies, used on demand; 0: the default of 128", func(s *Sidecar) any { return &s.BucketPolicyCacheMiB }},
	{"socket", "`PATH` of the socket for S3 servers (docs/reference/protocol.md)", func(s *Sidecar) any { return &s.Socket }},
	{"http", "loopback `ADDRESS` of /auth, /minio/authz, /rustfs/authz, Keystone's /v3, health and metrics", func(s *Sidecar) any { return &s.HTTP }},
	{"metrics", "`ADDRESS` of health and metrics for other hosts, such as :8476; empty: served only at the http address", func(s *Sidecar) any { return &s.Metrics }},
	{"users", "`USERS` that may connect to the sockets, in addition to this process's user; default: root", func(s *Sidecar) any { return &s.Users }},
	{"check_users", "`USERS` that may submit raw requests for authorization; default: users", func(s *Sidecar) any { return &s.CheckUsers }},
	{"verify_users", "`USERS` that may request signature verification; default: users", func(s *Sidecar) any { return &s.VerifyUsers }},
	{"chunk_users", "`USERS` that may request chunk signature verification; default: users", func(s *Sidecar) any { return &s.ChunkUsers }},
	{"key_users", "`USERS` that may request signing keys; default: this process's user and root", func(s *Sidecar) any { return &s.KeyUsers }},
	{"group", "`GROUP` that owns the sockets", func(s *Sidecar) any { return &s.Group }},
	{"proxy", "`KIND` of proxy that calls /auth: " + strings.Join(proxies, ", ") + "; any value also opens /auth/KIND and Keystone's /v3 to every user of this host; empty: they return 404", func(s *Sidecar) any { return &s.Proxy }},
	{"minio_token_file", "`FILE` with the Authorization header that MinIO's or RustFS's webhook sends", func(s *Sidecar) any { return &s.MinIOToken }},
	{"minio_behind_proxy", "`BOOL`: all clients reach MinIO through a proxy that overwrites X-Forwarded-For with the client's address. Otherwise a policy with aws:SourceIp denies requests that have X-Forwarded-For, X-Real-IP or Forwarded, because MinIO takes the address from those headers", func(s *Sidecar) any { return &s.MinIOBehindProxy }},
	{"decision_log", "`FILE` that decisions are appended to; - is standard output", func(s *Sidecar) any { return &s.DecisionLog }},
	{"decision_log_allows", "log one in every `NUMBER` allowed requests", func(s *Sidecar) any { return &s.Allows }},
	{"log_level", "log `LEVEL`: debug, info, warn or error", func(s *Sidecar) any { return &s.LogLevel }},
	{"log_format", "log `FORMAT`: text or json", func(s *Sidecar) any { return &s.LogFormat }},
}

// DefaultSidecar returns the values named at the fields of [Sidecar].
func DefaultSidecar() Sidecar {
	return Sidecar{
		State: "/var/lib/doorward-sidecar", BackendName: iam.MainBackend, Region: "us-east-1",
		Socket: "/run/doorward/sidecar.sock", HTTP: "127.0.0.1:8475",
		Allows: 1, LogLevel: "info", LogFormat: "text",
	}
}

// LoadedSidecar is Loaded for a sidecar.
type LoadedSidecar struct {
	Sidecar
	Origin map[string]string
}

// LoadSidecar is Load for a sidecar.
func LoadSidecar(file string, getenv func(string) string, flags map[string]string) (*LoadedSidecar, error) {
	l := &LoadedSidecar{Sidecar: DefaultSidecar()}
	var err error
	l.Origin, err = load(SidecarSettings, &l.Sidecar, file, getenv, flags)
	return l, err
}

// Complete fills in what depends on other settings.
func (s *Sidecar) Complete(hostname string) {
	s.Name = cmp.Or(s.Name, hostname)
	if s.SnapshotKey == (SnapshotKey{}) {
		s.SnapshotKey.File = filepath.Join(s.State, "snapshot.key")
	}
}

// Validate says the first thing that cannot work, by the setting's name, and what
// would.
func (s *Sidecar) Validate() error {
	switch {
	case len(s.Nodes) == 0:
		return errors.New("nodes is empty: list at least one store node, such as store-1:8471")
	case count(s.Certificate, s.Key, s.Authority)%3 != 0:
		return errors.New("only some of certificate, key and authority are set: set all three or none")
	case s.Plain && s.Certificate != "":
		return errors.New("plain and certificate are both set: set only one of them")
	case s.State == "":
		return errors.New("state is empty: set it to a directory")
	case s.Socket == "" && s.HTTP == "":
		return errors.New("socket and http are empty: set at least one, so that clients can connect")
	case s.Region == "":
		return errors.New("region is empty: set it to the region of the S3 server, such as us-east-1")
	case s.BucketPolicyCacheMiB < 0 || s.BucketPolicyCacheMiB > maxCacheMiB:
		return fmt.Errorf("bucket_policy_cache_mib is %d: want 1 to %d MiB, or 0 for the default", s.BucketPolicyCacheMiB, maxCacheMiB)
	case s.Allows < 1:
		return fmt.Errorf("decision_log_allows is %d: want 1 or more", s.Allows)
	case s.SnapshotKey.None && (s.SnapshotKey.File != "" || s.SnapshotKey.Credential != ""), s.SnapshotKey.File != "" && s.SnapshotKey.Credential != "":
		return errors.New("several of snapshot_key.file, .credential and .none are set: set one or none of them")
	case s.Proxy != "" && !slices.Contains(proxies, s.Proxy):
		return fmt.Errorf("proxy is %q: want %s", s.Proxy, strings.Join(proxies, ", "))
	case s.HTTP == "" && (s.Proxy != "" || s.MinIOToken != ""):
		return errors.New("http is empty, but proxy or minio_token_file is set: set it, such as 127.0.0.1:8475")
	}
	for _, node := range s.Nodes {
		host, _, _ := net.SplitHostPort(node)
		if !isAddress(node) {
			return fmt.Errorf("nodes has %q: want HOST:PORT, such as store-1:8471", node)
		}
		if s.Plain && !Loopback(host) {
			return fmt.Errorf("plain is set, and nodes has %q, which is not on loopback: use certificates", node)
		}
	}
	if err := validateSite("site", s.Site); err != nil {
		return err
	}
	if s.Metrics != "" && !isAddress(s.Metrics) {
		return fmt.Errorf("metrics is %q: want an address such as :8476", s.Metrics)
	}
	if err := iam.CheckBackendName(s.BackendName); err != nil {
		return fmt.Errorf("backend_name: %s", err.Message)
	}
	if err := errors.Join(validateRegions("region", s.Region), validateRegions("regions", s.Regions...)); err != nil && !s.AnyRegion {
		return err
	}
	if _, err := s3.ParseSupported(s.Supports); err != nil {
		return fmt.Errorf("backend_supports: %w", err)
	}
	if err := s.validateHTTP(); err != nil {
		return err
	}
	if err := validateHosts("endpoints", s.Endpoints); err != nil {
		return err
	}
	return validateLog(s.LogLevel, s.LogFormat)
}

// validateHosts asks what finds buckets in host names whether it could with these.
func validateHosts(setting string, hosts []string) error {
	for _, host := range hosts {
		if _, err := s3.New(s3.Config{Endpoints: []string{host}}); err != nil {
			return fmt.Errorf("%s has %q: want only a host name, such as s3.example.org", setting, host)
		}
	}
	return nil
}

func (s *Sidecar) validateHTTP() error {
	if s.HTTP == "" {
		return nil
	}
	host, _, _ := net.SplitHostPort(s.HTTP)
	if !isAddress(s.HTTP) {
		return fmt.Errorf("http is %q: want HOST:PORT, such as 127.0.0.1:8475", s.HTTP)
	}
	if !Loopback(host) {
		return fmt.Errorf("http is %q, which other hosts can reach: callers at this address are trusted, so use 127.0.0.1, ::1 or localhost", s.HTTP)
	}
	return nil
}

func validateLog(level, format string) error {
	var l slog.Level
	if err := l.UnmarshalText([]byte(level)); err != nil || strings.TrimSpace(level) == "" {
		return fmt.Errorf("log_level is %q: want debug, info, warn or error", level)
	}
	if format != "text" && format != "json" {
		return fmt.Errorf("log_format is %q: want text or json", format)
	}
	return nil
}
