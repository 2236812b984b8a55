//go:build linux

package shared

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"unicode"

	"github.com/doorward/doorward/internal/printable"
	"github.com/doorward/doorward/internal/textfile"
)

// mapping has each bucket that the operator's file names.
type mapping map[string]mappedBucket

type mappedBucket struct {
	dir   string
	state string // its state directory; empty for the default one
}

func (s *server) isMapped(bucket string) bool { return s.mapped[bucket].dir != "" }

// mappedPaths matches a line after its bucket.
var mappedPaths = regexp.MustCompile(`^("(?:[^"\\]|\\.)*"|.*?)(?:\s+state=(.*))?$`)

// mistypedField matches an unquoted path that seems to be followed by a comment or a further field.
var mistypedField = regexp.MustCompile(`^/.*\s(#|/|\w+\s*=)`)

// parseMapping parses lines of the form BUCKET DIRECTORY [state=DIRECTORY]. A directory can be a quoted string.
func parseMapping(text string) (mapping, error) {
	m := mapping{}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if err := m.addLine(line); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return m, nil
}

func (m mapping) addLine(line string) error {
	bucket := strings.Fields(line)[0]
	paths := mappedPaths.FindStringSubmatch(strings.TrimSpace(line[len(bucket):]))
	dir, isDir := parsePath(paths[1])
	state, isState := parsePath(paths[2])
	switch {
	case !isBucketName(bucket):
		return fmt.Errorf("%q is not a bucket name: use 3 to 63 lowercase letters, digits, dots and hyphens", bucket)
	case m[bucket].dir != "":
		return fmt.Errorf("the bucket %s is mapped twice: remove one line", bucket)
	case mistypedField.MatchString(paths[1]) || mistypedField.MatchString(paths[2]):
		return errors.New("the line is not BUCKET DIRECTORY [state=DIRECTORY]: write a comment on a line of its own, and a path with such characters in double quotes")
	case !isDir:
		return fmt.Errorf("%q is not the absolute path of a directory below /: write a line such as: %s /projects/%[2]s", paths[1], bucket)
	case !isState && paths[0] != paths[1]:
		return fmt.Errorf("%q is not the absolute path of a directory below /: end the line with a word such as state=/projects/%s", paths[2], stateDir)
	}
	m[bucket] = mappedBucket{dir, state}
	return nil
}

// parsePath returns the clean form of an absolute path below /.
func parsePath(text string) (dir string, ok bool) {
	if unquoted, err := strconv.Unquote(text); err == nil {
		text = unquoted
	}
	if !path.IsAbs(text) || strings.Contains(text+"/", "/../") || strings.Contains(text, "\x00") || path.Clean(text) == "/" {
		return "", false
	}
	return path.Clean(text), true
}

// formatLine returns the line that maps a bucket.
func formatLine(bucket, dir string) string {
	if quoted := strconv.Quote(dir); quoted[1:len(quoted)-1] != dir || strings.ContainsFunc(dir, unicode.IsSpace) {
		dir = quoted
	}
	return bucket + " " + dir
}

// readMapping rejects a file that users can change.
func (s *server) readMapping(name string) (mapping, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("%w: create the file, and let uid %d read it", err, s.own.uid)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if owner := int(info.Sys().(*syscall.Stat_t).Uid); owner != 0 && owner != s.own.uid || info.Mode()&0o022 != 0 {
		return nil, fmt.Errorf("other users can change %s. Run: chown root %[1]s; chmod go-w %[1]s", printable.ShellWord(name))
	}
	text, err := io.ReadAll(f)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	m, err := parseMapping(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return m, nil
}

// loadMapping reads the operator's file, and checks that no bucket contains another bucket or a file of the server. It
// accesses no mapped directory, so a hung mount does not prevent the start.
func (s *server) loadMapping() (err error) {
	if s.Buckets != "" {
		s.mapped, err = s.readMapping(s.Buckets)
		if err != nil {
			return err
		}
	}
	s.realDir, err = filepath.EvalSymlinks(s.Dir)
	if err != nil {
		return err
	}
	s.realState, err = filepath.EvalSymlinks(s.defaultState.dir)
	if err != nil {
		return err
	}
	mounts, err := readMountTable()
	if err != nil {
		return err
	}
	for _, bucket := range slices.Sorted(maps.Keys(s.mapped)) {
		if other := s.findOverlap(mounts.listAliases(s.mapped[bucket].dir), bucket); other != "" {
			return fmt.Errorf("%s: the directory of the bucket %s overlaps %s: map only directories that no other bucket contains", s.Buckets, bucket, other)
		}
	}
	return errors.Join(s.checkOutsideBuckets(mounts, s.Buckets), s.checkOutsideBuckets(mounts, s.State), s.checkMappedStates(mounts))
}

// checkMappedStates fails if a request could reach a state directory, or if one state directory contains another.
func (s *server) checkMappedStates(mounts mountTable) error {
	all := map[string]bool{s.realState: true}
	for _, m := range s.mapped {
		all[cmp.Or(m.state, s.realState)] = true
	}
	for _, dir := range slices.Sorted(maps.Keys(all)) {
		if dir == s.realState {
			continue
		}
		aliases := mounts.listAliases(dir)
		if other := s.findOverlap(aliases, ""); other != "" {
			return fmt.Errorf("%s: the state directory %s overlaps %s, so requests could change it: choose one outside all buckets", s.Buckets, dir, other)
		}
		for other := range all {
			if other != dir && slices.ContainsFunc(aliases, func(alias string) bool { return overlaps(alias, other) }) {
				return fmt.Errorf("%s: the state directory %s overlaps the state directory %s: use one path for both, or separate them", s.Buckets, dir, other)
			}
		}
	}
	return nil
}

// checkOutsideBuckets fails if a request could reach a file of the server.
func (s *server) checkOutsideBuckets(mounts mountTable, name string) error {
	if name == "" {
		return nil
	}
	resolved, err := filepath.EvalSymlinks(name)
	if err != nil {
		return err
	}
	if other := s.findOverlap(mounts.listAliases(resolved), ""); other != "" {
		return fmt.Errorf("%s overlaps %s, so requests could change it: move it outside all buckets", name, other)
	}
	return nil
}

// findOverlap names what contains one of the paths or is inside one, other than the bucket own. It returns "" if nothing does.
func (s *server) findOverlap(paths []string, own string) string {
	for _, name := range paths {
		if isWithin(s.realDir, name) {
			return "the served directory " + s.Dir
		}
		if rest, isInside := cutDir(name, s.realDir); isInside {
			first, _, _ := strings.Cut(rest, "/")
			if isBucketName(first) && !s.isMapped(first) {
				return "the bucket " + first + " in " + s.Dir
			}
			if first == stateDir && own != "" {
				return "the server's directory " + stateDir
			}
		}
		for bucket, m := range s.mapped {
			if bucket != own && overlaps(name, m.dir) {
				return "the bucket " + bucket
			}
		}
	}
	return ""
}

// cutDir returns a clean path relative to dir, and whether it is dir or below it.
func cutDir(name, dir string) (rest string, isInside bool) {
	if name == dir {
		return "", true
	}
	return strings.CutPrefix(name, strings.TrimSuffix(dir, "/")+"/")
}

func isWithin(name, dir string) bool {
	_, isInside := cutDir(name, dir)
	return isInside
}

func overlaps(a, b string) bool { return isWithin(a, b) || isWithin(b, a) }

// locate returns the path for a shell of a name that begins with its bucket.
func (s *server) locate(name string) string {
	bucket, rest, _ := strings.Cut(name, "/")
	if dir := s.mapped[bucket].dir; dir != "" {
		return path.Join(dir, rest)
	}
	return path.Join(s.Dir, name)
}
