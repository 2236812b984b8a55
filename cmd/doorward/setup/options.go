package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"strings"
)

// Options are the flags of a run. An empty field keeps the choice of the previous run.
type Options struct {
	Host           string
	S3URL          string // if clients use another address than the host's
	Region         string
	TrustedProxies []string

	CertificateFile, KeyFile, CAFile string

	Storage
	DisksEncrypted   bool // with AddStorage, those of the added storage
	AddStorage       bool // Storage is served beside the present storage
	RemoveOldStorage bool // the added storage becomes the only one
	BackendKeyFile   string
	Trial            string // the data directory of `doorward dev`

	Join              []string // peer addresses of the nodes of an existing store
	Token             string
	EncryptionKeyFile string // makes the host join as a node, unless it is restored

	Restore                      string // a backup, or a folder of backups
	ReplaceStore, WithoutObjects bool

	DryRun bool

	backendKey []byte // entered on the terminal
}

// Storage is where the objects are. At most one field is set; none on a host without a gateway.
type Storage struct {
	Backend string `json:"backend,omitempty"` // URL of an existing S3 server
	Builtin bool   `json:"builtin,omitempty"`
	Shared  string `json:"shared,omitempty"` // directory
}

// choices are the options that last from one run to the next. They contain no secret.
type choices struct {
	Host           string   `json:"host,omitempty"`
	S3URL          string   `json:"s3_url,omitempty"`
	Region         string   `json:"region,omitempty"`
	TrustedProxies []string `json:"trusted_proxies,omitempty"`

	// The installed copies.
	Certificate string `json:"certificate,omitempty"`
	Key         string `json:"key,omitempty"`
	CA          string `json:"ca,omitempty"`

	Storage
	// Added is a file server with its own key and address. It equals Storage after the old storage was removed.
	Added Storage `json:"added,omitzero"`
	Trial string  `json:"trial,omitempty"`

	DisksEncrypted      bool `json:"disks_encrypted,omitempty"`
	AddedDisksEncrypted bool `json:"added_disks_encrypted,omitempty"`

	Join        []string `json:"join,omitempty"`
	JoinsAsNode bool     `json:"joins_as_node,omitempty"`

	// The settings listen, which each run takes from the files.
	nodeListen, gatewayListen string
}

func (c *choices) isFirstHost() bool { return len(c.Join) == 0 }
func (c *choices) hasNode() bool     { return c.isFirstHost() || c.JoinsAsNode }
func (c *choices) hasGateway() bool  { return c.Storage != Storage{} }
func (c *choices) hasBuiltin() bool  { return c.Builtin || c.Added.Builtin }
func (c *choices) hasTLS() bool      { return c.Certificate != "" }

// merge returns the choices with the options applied, except those that name files to install.
func (c choices) merge(o *Options) choices {
	c.Host = cmp.Or(strings.ToLower(o.Host), c.Host)
	c.S3URL = cmp.Or(strings.TrimSuffix(o.S3URL, "/"), c.S3URL)
	c.Region = cmp.Or(o.Region, c.Region)
	c.Trial = cmp.Or(o.Trial, c.Trial)
	if o.AddStorage {
		c.AddedDisksEncrypted = c.AddedDisksEncrypted || o.DisksEncrypted
	} else {
		c.DisksEncrypted = c.DisksEncrypted || o.DisksEncrypted
		c.Storage = cmp.Or(o.Storage, c.Storage, Storage{Builtin: o.Trial != ""})
	}
	c.JoinsAsNode = c.JoinsAsNode || o.EncryptionKeyFile != ""
	if o.Restore != "" { // the host becomes the first of its store
		c.Join, c.JoinsAsNode = nil, false
	}
	if o.TrustedProxies != nil {
		c.TrustedProxies = o.TrustedProxies
	}
	if len(o.Join) > 0 {
		c.Join = nil
	}
	for _, address := range o.Join {
		if _, _, err := net.SplitHostPort(address); err != nil {
			address = net.JoinHostPort(address, peerPort)
		}
		c.Join = append(c.Join, address)
	}
	return c
}

// makePathsAbsolute resolves the paths against the working directory.
func (o *Options) makePathsAbsolute() (err error) {
	for _, path := range []*string{&o.CertificateFile, &o.KeyFile, &o.CAFile, &o.BackendKeyFile, &o.EncryptionKeyFile, &o.Shared, &o.Trial, &o.Restore} {
		if *path != "" && err == nil {
			*path, err = filepath.Abs(*path)
		}
	}
	return err
}

var hostName = regexp.MustCompile(`^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$`)

var backendPattern = regexp.MustCompile(`^((?i:https?)://[^/?@\s]+/?|unix:///.+)$`)

func isHost(text string) bool { return hostName.MatchString(text) || net.ParseIP(text) != nil }

// validate rejects choices that are malformed or contradict each other.
func (c *choices) validate() error {
	switch {
	case c.Host != "" && !isHost(c.Host):
		return hostQuestion.blame(fmt.Errorf("--host is %q: want a host name without scheme and port, such as s3.example.org", c.Host))
	case c.Backend != "" && !backendPattern.MatchString(c.Backend):
		return backendQuestion.blame(fmt.Errorf("--backend is %q: want a URL without a path, such as http://127.0.0.1:9000", c.Backend))
	case c.JoinsAsNode && c.isFirstHost():
		return errors.New("--encryption-key-file is for a node that joins a store: add --join, or --restore")
	case c.JoinsAsNode && !c.hasTLS():
		return errors.New("other hosts must reach a node that joins, so it needs a certificate: add --tls-certificate and --tls-key")
	case len(c.TrustedProxies) > 0 && !c.hasGateway():
		return errors.New("--trusted-proxies is for a gateway, and this host has only a node: set trusted_proxies in " + serverFile)
	case !c.isFirstHost() && c.Trial != "":
		return errors.New("a trial has its own store: remove --trial or --join")
	case !c.isFirstHost() && c.hasBuiltin():
		return errors.New("the built-in S3 server stores its objects on one host, so a further gateway cannot share them: use --backend or --shared.\n" + rejoinAdvice)
	}
	for _, address := range c.Join {
		if host, _, _ := net.SplitHostPort(address); !isHost(host) {
			return fmt.Errorf("--join has %q: want the host name of a node, such as store-1", address)
		}
	}
	return nil
}
