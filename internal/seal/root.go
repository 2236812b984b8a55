package seal

import (
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/textfile"
)

// RootSize is the length of an encryption key in bytes.
const RootSize = 32

// Root is the encryption key of a store. Every other key is derived from it, so every
// node has the same one.
type Root struct{ key Secret }

// Derive returns size bytes that are bound to purpose and independent of what
// any other purpose gets (HKDF-SHA256, RFC 5869).
func (r *Root) Derive(purpose string, size int) []byte {
	out, err := hkdf.Key(sha256.New, r.key.Reveal(), nil, "doorward "+purpose, size)
	if err != nil {
		panic("seal: derive " + purpose + ": " + err.Error()) // size beyond 8160 bytes
	}
	return out
}

// NewRoot returns an encryption key of fresh randomness.
func NewRoot() *Root {
	key := make([]byte, RootSize)
	rand.Read(key)
	return &Root{NewSecret(key)}
}

// ID returns the id of the key that seals with it, as [Keyring.ID] does.
func (r *Root) ID() string { return fmt.Sprintf("%x", r.Derive("seal id 1", keyIDSize)) }

// RootFromBytes makes an encryption key of 32 bytes, which it copies.
func RootFromBytes(key []byte) (*Root, error) {
	if len(key) != RootSize {
		return nil, fmt.Errorf("encryption key has %d bytes, it must have %d", len(key), RootSize)
	}
	if [RootSize]byte(key) == [RootSize]byte{} {
		return nil, errors.New("encryption key is all zeros")
	}
	return &Root{NewSecret(append([]byte(nil), key...))}, nil
}

// Source says where an encryption key is. Exactly one field is set.
type Source struct {
	// File holds the key as base64 text; mode 0600 or stricter.
	File string
	// Env names an environment variable that holds the key as base64 text. It is
	// removed from the environment once read, so that children do not inherit it.
	Env string
	// Credential names a systemd credential (LoadCredential=, systemd.exec(5)):
	// a file in $CREDENTIALS_DIRECTORY that holds the key as base64 text.
	Credential string
	// Passphrase is a file, mode 0600 or stricter, whose first line is stretched
	// into the key with argon2id. Every node needs the same passphrase.
	Passphrase string
	// Command is run by /bin/sh, and prints the key as base64 text.
	Command string
}

// String says where the key is, for people.
func (s Source) String() string {
	switch {
	case s.File != "":
		return "file " + s.File
	case s.Env != "":
		return "environment variable " + s.Env
	case s.Credential != "":
		return "credential " + s.Credential
	case s.Command != "":
		return "a command" // whose text may contain a secret
	}
	return "passphrase file " + s.Passphrase
}

// LoadRoot reads the encryption key from where s says. The salt counts for a
// passphrase only: the cluster id, so that two stores with one passphrase have
// different keys.
func LoadRoot(s Source, salt string) (*Root, error) {
	set := 0
	for _, field := range []string{s.File, s.Env, s.Credential, s.Passphrase, s.Command} {
		if field != "" {
			set++
		}
	}
	switch {
	case set != 1:
		return nil, fmt.Errorf("encryption key: %d sources given, exactly one of file, environment variable, credential, passphrase file and command is needed", set)
	case s.File != "":
		return rootFromFile(s.File, 0o077)
	case s.Env != "":
		return rootFromEnv(s.Env)
	case s.Credential != "":
		return rootFromCredential(s.Credential)
	case s.Command != "":
		return rootFromCommand(s.Command, commandTimeout)
	}
	return rootFromPassphrase(s.Passphrase, salt)
}

// CreateRootFile writes a fresh encryption key to a new file with mode 0600 and returns
// it. An existing file is never overwritten: errors.Is(err, fs.ErrExist).
func CreateRootFile(path string) (*Root, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, fmt.Errorf("create encryption key file: %w", err)
	}
	root := NewRoot()
	if err := durable.Create(path, append(base64.StdEncoding.AppendEncode(nil, root.key.Reveal()), '\n')); err != nil {
		return nil, fmt.Errorf("create encryption key file: %w", err)
	}
	return root, nil
}

// RepairMode removes the group's access from a key that this program has created in its own state directory. Kubernetes adds
// that access at each mount of a volume with fsGroup. [LoadRoot] reports a file that remains readable.
func RepairMode(path string) {
	if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() && info.Mode()&0o070 != 0 {
		_ = os.Chmod(path, info.Mode().Perm()&^0o070)
	}
}

func rootFromFile(path string, forbidden fs.FileMode) (*Root, error) {
	text, err := readPrivate(path, forbidden)
	if err != nil {
		return nil, fmt.Errorf("encryption key file: %w", err)
	}
	root, err := parseRoot(text)
	if err != nil {
		return nil, fmt.Errorf("encryption key file %s: %w", path, err)
	}
	return root, nil
}

// takenFromEnv holds the variables that were removed from the environment. A node reads its key again after a takeover or rejoin.
var takenFromEnv sync.Map

func rootFromEnv(name string) (*Root, error) {
	if text, isSet := os.LookupEnv(name); isSet {
		takenFromEnv.Store(name, text)
		os.Unsetenv(name)
	}
	text, ok := takenFromEnv.Load(name)
	if !ok {
		return nil, fmt.Errorf("encryption key: environment variable %s is not set", name)
	}
	root, err := parseRoot(text.(string))
	if err != nil {
		return nil, fmt.Errorf("encryption key in environment variable %s: %w", name, err)
	}
	return root, nil
}

func rootFromCredential(name string) (*Root, error) {
	dir := os.Getenv("CREDENTIALS_DIRECTORY")
	if dir == "" {
		return nil, fmt.Errorf("encryption key credential %s: $CREDENTIALS_DIRECTORY is not set (is LoadCredential=%s:… in the unit?)", name, name)
	}
	if name != filepath.Base(name) {
		return nil, fmt.Errorf("encryption key credential %q: a name is needed, not a path", name)
	}
	// systemd makes credentials readable to the unit's group as well.
	return rootFromFile(filepath.Join(dir, name), 0o007)
}

// readPrivate reads a small file that nobody else may read.
func readPrivate(path string, forbidden fs.FileMode) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() || info.Size() > 4096 {
		return "", fmt.Errorf("%s: not a regular file of at most 4096 bytes", path)
	}
	if mode := info.Mode().Perm(); mode&forbidden != 0 && !textfile.Private(info) {
		return "", fmt.Errorf("%s has mode %04o, so others can read it: chmod 600 %s", path, mode, path)
	}
	text, err := io.ReadAll(f)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return string(text), nil
}

func parseRoot(text string) (*Root, error) {
	plain, err := textfile.Decode([]byte(text))
	if err != nil {
		return nil, err
	}
	typed := strings.TrimSpace(string(plain))
	switch key, err := hex.DecodeString(typed); {
	case textfile.Quoted(typed):
		return nil, errors.New("there are quotation marks around it: remove them")
	case err == nil && len(key) == RootSize:
		return nil, errors.New("it is in hexadecimal form, and base64 is needed: xxd -r -p FILE | base64")
	}
	key, err := base64.StdEncoding.DecodeString(typed)
	if err != nil {
		// The decoder's message would quote the text.
		return nil, fmt.Errorf("not base64; %d random bytes as base64 text are needed", RootSize)
	}
	return RootFromBytes(key)
}
