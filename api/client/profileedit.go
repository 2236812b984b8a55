package client

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/platform"
)

// ProcessProfile is a profile in the AWS config file that gets its credentials from a program.
type ProcessProfile struct {
	Name string
	// Program and Arguments form the credential_process. An existing profile is changed only if it has the same arguments.
	Program, Arguments string
	Endpoint           string
	Region             string // of a new profile; default us-east-1
	// KeepEndpoint leaves the endpoint_url of an existing profile as it is.
	KeepEndpoint bool
}

// ErrProfileTaken reports that a profile exists with other credentials.
var ErrProfileTaken = errors.New("the profile exists and has other credentials")

// String returns the profile as a new section.
func (p ProcessProfile) String() string {
	header := "[profile " + p.Name + "]"
	if p.Name == "default" {
		header = "[default]"
	}
	// Without signature_version, boto3 presigns with Signature Version 2.
	return fmt.Sprintf("%s\ncredential_process = %s %s\nregion = %s\nendpoint_url = %s\ns3 =\n  signature_version = s3v4\n",
		header, p.Program, p.Arguments, cmp.Or(p.Region, region), p.Endpoint)
}

// Check returns the error that Save would return because of the files' contents.
func (p ProcessProfile) Check(getenv func(string) string) error {
	_, _, err := p.prepare(getenv)
	return err
}

// Save adds the profile to the config file, or updates it there. Every other byte of the file is preserved, and so are its mode and a
// symbolic link to it. The file is replaced atomically, and only if it changes.
func (p ProcessProfile) Save(getenv func(string) string) error {
	before, after, err := p.prepare(getenv)
	if err != nil || before == after {
		return err
	}
	if err := replaceOwnFile(configFile(getenv), after); err != nil {
		return fmt.Errorf("write %s: %w", configFile(getenv), err)
	}
	return nil
}

// prepare returns the text of the config file without and with the change.
func (p ProcessProfile) prepare(getenv func(string) string) (before, after string, err error) {
	keys, err := readFileSection(credentialsFile(getenv), p.Name)
	if err != nil {
		return "", "", err
	}
	if len(keys.values) > 0 { // they would take precedence
		return "", "", fmt.Errorf("profile %s in %s: %w", p.Name, keys.file, ErrProfileTaken)
	}
	text, err := os.ReadFile(configFile(getenv))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", "", err
	}
	if after, err = p.applyTo(string(text)); err != nil {
		return "", "", fmt.Errorf("profile %s in %s: %w", p.Name, configFile(getenv), err)
	}
	return string(text), after, nil
}

// applyTo returns the text of a config file with the profile.
func (p ProcessProfile) applyTo(text string) (string, error) {
	if values := p.Name + p.Program + p.Arguments + p.Endpoint + p.Region; !utf8.ValidString(values) || strings.ContainsFunc(values, unicode.IsControl) {
		return "", errors.New("a value contains a line break or another control character")
	}
	if strings.Contains(text, "\x00") {
		return "", errors.New("the file is not UTF-8 text, which the AWS tools require")
	}
	newline := "\n"
	if strings.Contains(text, "\r\n") {
		newline = "\r\n"
	}
	lines := strings.SplitAfter(text, "\n")
	keys, sections := findKeys(lines, "profile "+p.Name)
	if sections == 0 {
		if text != "" && !strings.HasSuffix(text, "\n") {
			text += newline
		}
		if text != "" {
			text += newline
		}
		return text + strings.ReplaceAll(p.String(), "\n", newline), nil
	}
	process, found := keys["credential_process"]
	if sections > 1 || !found || !strings.HasSuffix(strings.TrimSpace(lines[process]), " "+p.Arguments) {
		return "", ErrProfileTaken
	}
	set := func(i int, key, value string) {
		if _, old, _ := cutKeyValue(lines[i]); strings.TrimSpace(old) != value {
			lines[i] = key + " = " + value + newline
		}
	}
	set(process, "credential_process", p.Program+" "+p.Arguments)
	switch endpoint, found := keys["endpoint_url"]; {
	case p.KeepEndpoint:
	case found:
		set(endpoint, "endpoint_url", p.Endpoint)
	default:
		lines = slices.Insert(lines, process, "endpoint_url = "+p.Endpoint+newline)
	}
	return strings.Join(lines, ""), nil
}

// findKeys returns the line index of each key in a section, and how often the section occurs. Indented keys may be nested in another
// key, so they are omitted.
func findKeys(lines []string, header string) (keys map[string]int, sections int) {
	keys = map[string]int{}
	inside := false
	for i, line := range lines {
		if title, isHeader := strings.CutPrefix(strings.TrimSpace(strings.TrimPrefix(line, "\ufeff")), "["); isHeader {
			title, _, _ = strings.Cut(title, "]")
			if inside = matchesHeader(title, header); inside {
				sections++
			}
		} else if key, _, isPair := cutKeyValue(line); inside && isPair {
			keys[strings.ToLower(strings.TrimRight(key, " \t"))] = i
		}
	}
	return keys, sections
}

// replaceOwnFile replaces a file, or creates it. A rename would succeed for a file that is read-only or belongs to another user, so
// both are rejected first.
func replaceOwnFile(name, text string) error {
	if _, err := os.Lstat(name); errors.Is(err, fs.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return err
		}
		return durable.Replace(name, []byte(text), 0o600)
	}
	target, err := filepath.EvalSymlinks(name)
	if err != nil {
		return err
	}
	info, err := os.Stat(target)
	if err != nil {
		return err
	}
	switch owner, known := platform.OwnerOf(info); {
	case !info.Mode().IsRegular():
		return errors.New("it is not a regular file")
	case info.Mode().Perm()&0o200 == 0:
		return errors.New("it is read-only")
	case known && owner.UID != os.Getuid():
		return errors.New("it belongs to another user")
	}
	return durable.Replace(target, []byte(text), info.Mode().Perm())
}
