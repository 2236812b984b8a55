package login

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/filelock"
	"github.com/doorward/doorward/internal/textfile"
)

// Saved is the state of one login name. It remains after a logout, so that the next login needs no URL.
type Saved struct {
	Endpoint string `json:"endpoint"`
	Account  string `json:"account,omitempty"`
	CABundle string `json:"ca_bundle,omitempty"`
	S3       string `json:"s3_url,omitempty"`
	S3Fixed  bool   `json:"s3_url_fixed,omitempty"` // the user has specified S3, so the store's value does not replace it
	// Sessions has the newest session first. Running programs may still use the others, so only a logout revokes them.
	Sessions []Session `json:"sessions,omitempty"`
}

// Add makes a session the current one, and drops those that have expired.
func (s *Saved) Add(session Session, now time.Time) {
	s.Sessions = append([]Session{session}, slices.DeleteFunc(s.Sessions, func(old Session) bool { return !old.Expires.After(now) })...)
}

// Dir is a directory with a file for each login name.
type Dir string

var validName = regexp.MustCompile(`^\w[\w.@-]{0,63}$`)

// CheckName accepts a name that needs no quoting as a file, an AWS profile, an rclone remote and an argument.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("%q is not a valid name for a login: use up to 64 letters, digits and the characters _ . @ -", name)
	}
	return nil
}

// File returns the path of a login's file.
func (d Dir) File(name string) string { return filepath.Join(string(d), name+".json") }

// Read returns a login. Its endpoint is empty if there is none.
func (d Dir) Read(name string) (s Saved, err error) {
	if err := CheckName(name); err != nil {
		return s, err
	}
	text, err := textfile.Read(d.File(name), 1<<20)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = textfile.JSON(text, &s)
	}
	if err != nil {
		return Saved{}, fmt.Errorf("read the login %s: %w: delete the file and log in again", d.File(name), err)
	}
	return s, nil
}

// Write replaces a login's file atomically. Only its owner can read it.
func (d Dir) Write(name string, s Saved) error {
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return durable.Replace(d.File(name), append(text, '\n'), 0o600)
}

// Locked runs change while no other login or logout of this user changes files.
func (d Dir) Locked(change func() error) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	lock, err := filelock.Wait(filepath.Join(string(d), ".lock"))
	if err != nil {
		return err
	}
	defer lock.Close()
	return change()
}
