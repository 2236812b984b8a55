package client

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/doorward/doorward/internal/textfile"
)

// profile holds the sections for one profile from the AWS credentials file and config file, in this order.
type profile struct {
	name  string
	named bool // false if the default profile is used because none was specified
	files [2]section
}

// section is a part of a file. The keys of a nested section follow that section's name and a dot.
type section struct {
	file   string
	values map[string]string
}

// readProfile reads a profile. An empty name selects AWS_PROFILE or AWS_DEFAULT_PROFILE, or else the default profile. A missing
// file or section is treated as empty.
func readProfile(getenv func(string) string, name string) (p profile, err error) {
	one, other := getenv("AWS_PROFILE"), getenv("AWS_DEFAULT_PROFILE")
	if name == "" && one != "" && other != "" && one != other { // boto3 prefers the second, version 2 of the AWS CLI the first
		return p, fmt.Errorf("AWS_PROFILE is %q and AWS_DEFAULT_PROFILE is %q, and the AWS tools disagree on which takes precedence: unset one", one, other)
	}
	name = cmp.Or(name, one, other)
	p.name, p.named = cmp.Or(name, "default"), name != ""
	if p.files[0], err = readFileSection(credentialsFile(getenv), p.name); err != nil {
		return p, err
	}
	p.files[1], err = readFileSection(configFile(getenv), "profile "+p.name)
	return p, err
}

// get returns the first value of a key, and the profile and file that it is from.
func (p *profile) get(key string) (value, source string) {
	for i, f := range p.files {
		if value := f.values[key]; value != "" {
			return value, p.source(i)
		}
	}
	return "", ""
}

func (p *profile) source(file int) string {
	return fmt.Sprintf("profile %q in %s", p.name, p.files[file].file)
}

// staticCredentials returns the access key in one of the files. A missing key is not an error.
func (p *profile) staticCredentials(file int) (Credentials, error) {
	values := p.files[file].values
	creds := Credentials{
		AccessKeyID:     values["aws_access_key_id"],
		SecretAccessKey: values["aws_secret_access_key"],
		SessionToken:    values["aws_session_token"],
		Source:          p.source(file),
		File:            p.files[file].file,
	}
	if creds.AccessKeyID != "" && creds.SecretAccessKey == "" {
		return Credentials{}, fmt.Errorf("%w: %s has no aws_secret_access_key", ErrNoCredentials, creds.Source)
	}
	return creds, creds.unquoted()
}

func credentialsFile(getenv func(string) string) string {
	return fileOr(getenv, "AWS_SHARED_CREDENTIALS_FILE", "credentials")
}

func configFile(getenv func(string) string) string {
	return fileOr(getenv, "AWS_CONFIG_FILE", "config")
}

var variableInPath = regexp.MustCompile(`\$(\w+|\{\w+\})`)

func fileOr(getenv func(string) string, variable, name string) string {
	if path := getenv(variable); path != "" {
		// As botocore does, expand $NAME if it is set, and then ~.
		path = variableInPath.ReplaceAllStringFunc(path, func(name string) string { return cmp.Or(getenv(strings.Trim(name, "${}")), name) })
		if rest, found := strings.CutPrefix(path, "~/"); found {
			return filepath.Join(getenv("HOME"), rest)
		}
		return path
	}
	return filepath.Join(getenv("HOME"), ".aws", name)
}

// readFileSection reads a section of a file. A missing file is treated as empty.
func readFileSection(path, header string) (section, error) {
	text, err := textfile.Read(path, 16<<20)
	if errors.Is(err, fs.ErrNotExist) {
		return section{file: path}, nil
	}
	if err != nil {
		return section{}, fmt.Errorf("read credentials: %w", err)
	}
	values, err := readSection(bytes.NewReader(text), header)
	if err != nil {
		return section{}, fmt.Errorf("read %s: %w", path, err)
	}
	return section{path, values}, nil
}

// matchesHeader reports whether a section header is the wanted one. The AWS CLI quotes a profile name that contains a space,
// and accepts extra spaces before the name.
func matchesHeader(title, wanted string) bool {
	if strings.Join(strings.Fields(title), " ") == wanted {
		return true
	}
	profile, isProfile := strings.CutPrefix(wanted, "profile ")
	if !isProfile { // the credentials file has plain names only
		return false
	}
	if profile == "default" && strings.TrimSpace(title) == "default" {
		return true
	}
	words, _ := splitWords(title) // none if a quotation mark is not closed
	return len(words) == 2 && words[0] == "profile" && words[1] == profile
}

// cutKeyValue splits a line at the first equals sign or colon.
func cutKeyValue(line string) (key, value string, found bool) {
	at := strings.IndexAny(line, "=:")
	if at < 0 {
		return line, "", false
	}
	return line[:at], line[at+1:], true
}

// readSection reads the key = value lines under [name]. Indented lines below a key without a value are nested in that key.
// As in botocore, the section inherits the values of [DEFAULT], and neither it nor a key in it may appear twice.
func readSection(r io.Reader, name string) (map[string]string, error) {
	var found, current map[string]string // current is nil in other sections
	inherited := map[string]string{}
	foundAt, above, margin := 0, "", 0
	lines := bufio.NewScanner(r)
	for n := 1; lines.Scan(); n++ {
		line := lines.Text()
		text := strings.TrimSpace(line)
		switch {
		case text == "" || text[0] == '#' || text[0] == ';':
		case text[0] == '[':
			title, _, closed := strings.Cut(text[1:], "]")
			current, above = nil, ""
			switch {
			case !closed:
				return nil, fmt.Errorf("line %d: section header without a closing bracket", n)
			case title == "DEFAULT" && name != title:
				current = inherited
			case matchesHeader(title, name) && found != nil:
				return nil, fmt.Errorf("line %d: [%s] is already defined on line %d: remove one of the two", n, title, foundAt)
			case matchesHeader(title, name):
				found, foundAt = map[string]string{}, n
				current = found
			}
		case current != nil:
			key, value, isPair := cutKeyValue(text)
			key = strings.ToLower(strings.TrimSpace(key))
			indent := len(line) - len(strings.TrimLeft(line, " \t"))
			_, twice := current[key]
			switch nested := above != "" && current[above] == "" && indent > margin; {
			case nested && isPair:
				current[above+"."+key] = strings.TrimSpace(value)
			case isPair && twice:
				return nil, fmt.Errorf("line %d: %s is set twice in this section: remove one of the two", n, key)
			case isPair:
				above, margin, current[key] = key, indent, strings.TrimSpace(value)
			case indent == 0:
				return nil, fmt.Errorf("line %d: want key = value", n)
			}
		}
	}
	if found == nil {
		return map[string]string{}, lines.Err()
	}
	maps.Copy(inherited, found)
	return inherited, lines.Err()
}
