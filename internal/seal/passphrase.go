package seal

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/crypto/argon2"
	"golang.org/x/text/encoding/unicode"

	"github.com/doorward/doorward/internal/textfile"
)

// The cost of turning a passphrase into an encryption key: argon2id over 64 MiB, three
// passes, four lanes (RFC 9106, section 4, second recommended option).
const (
	argonPasses = 3
	argonMemory = 64 << 10 // KiB
	argonLanes  = 4
)

// minPassphrase is the shortest passphrase accepted, in bytes.
const minPassphrase = 16

func rootFromPassphrase(path, salt string) (*Root, error) {
	raw, err := readPrivate(path, 0o077)
	if err != nil {
		return nil, fmt.Errorf("passphrase file: %w", err)
	}
	line, err := passphrase(raw)
	if err != nil {
		return nil, fmt.Errorf("passphrase file %s: %w", path, err)
	}
	return stretch(path, line, salt)
}

// passphrase returns the first line of a file as an editor shows it, so that typing the line again gives the same key.
func passphrase(raw string) (string, error) {
	text, err := textfile.Decode([]byte(raw))
	if err == nil {
		err = textfile.Valid(text)
	}
	line, _ := textfile.FirstLine(text)
	if err == nil && strings.TrimRight(line, " \t\u00a0") != line {
		err = textfile.ErrBlankEnd
	}
	return line, err
}

func stretch(path, line, salt string) (*Root, error) {
	if len(line) < minPassphrase {
		return nil, fmt.Errorf("passphrase file %s: first line has %d bytes, at least %d are needed", path, len(line), minPassphrase)
	}
	if salt == "" {
		return nil, fmt.Errorf("passphrase file %s: no cluster id to salt it with", path)
	}
	return RootFromBytes(argon2.IDKey([]byte(line), []byte("doorward root\x00"+salt), argonPasses, argonMemory, argonLanes, RootSize))
}

// Unrecorded is the encryption key id of a store whose nodes have not recorded the id.
const Unrecorded = "unrecorded"

// LoadRootOf is like [LoadRoot], for a store whose encryption key has the given id. The first releases used the raw bytes of
// a passphrase file, including Notepad's byte-order mark, PowerShell's NULs and trailing spaces. Such a store keeps its key,
// and bytewise is true. If no interpretation of the source matches the id, the result is the key from LoadRoot.
func LoadRootOf(s Source, salt, id string) (root *Root, bytewise bool, err error) {
	if s.Passphrase == "" {
		root, err = LoadRoot(s, salt)
		return root, false, err
	}
	raw, err := readPrivate(s.Passphrase, 0o077)
	if err != nil {
		return nil, false, fmt.Errorf("passphrase file: %w", err)
	}
	line, wrong := passphrase(raw)
	former := formerLines(raw, line)
	if id == Unrecorded {
		root, err = stretch(s.Passphrase, former[0], salt)
		return root, wrong != nil || former[0] != line, err
	}
	root, err = LoadRoot(s, salt)
	if err == nil && root.ID() == id {
		return root, false, nil
	}
	for _, bytes := range former {
		if old, short := stretch(s.Passphrase, bytes, salt); short == nil && old.ID() == id {
			return old, true, nil
		}
	}
	return root, false, err
}

// formerLines returns the passphrases that the first releases may have used: the raw first line of this file, and of the
// files that Notepad and PowerShell write for the same line.
func formerLines(raw, line string) []string {
	first, _, _ := strings.Cut(raw, "\n")
	wide := func(text string) string {
		out, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
		if err != nil {
			return ""
		}
		return out
	}
	return []string{strings.TrimSuffix(first, "\r"), "\ufeff" + line, wide(line + "\r"), wide(line)}
}

// Readable returns an error if a key exists but cannot be used. It is for checks before the store exists. A missing key is
// not an error, because it may still be created or copied.
func (s Source) Readable() error {
	if s.Env != "" && !isSet(s.Env) || s.Credential != "" && !isSet("CREDENTIALS_DIRECTORY") {
		return nil
	}
	_, err := LoadRoot(s, "a store to come")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func isSet(variable string) bool { return os.Getenv(variable) != "" }
