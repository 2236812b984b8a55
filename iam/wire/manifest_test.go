package wire

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
)

// Each release has a manifest in testdata/released: the commands, tables, frames and fields of its feature level, and the digests
// of its golden files. A released node stops at a command or field that it does not support, so a manifest never changes.

var release = flag.String("release", "", "create the manifest of the current feature level for this `commit`")

const manifestName = "testdata/released/level-%d-%s"

type manifest struct {
	path  string
	level uint16
	lines []string
}

func readManifests(t *testing.T) (all []manifest) {
	t.Helper()
	paths, _ := filepath.Glob("testdata/released/*")
	for _, path := range paths {
		m := manifest{path: path}
		if _, err := fmt.Sscanf(filepath.ToSlash(path), manifestName, &m.level, new(string)); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		m.lines = strings.Split(strings.TrimSpace(string(text)), "\n")
		all = append(all, m)
	}
	if len(all) == 0 {
		t.Fatal("testdata/released has no manifest")
	}
	return all
}

func (m manifest) has(prefix string) bool {
	return slices.ContainsFunc(m.lines, func(line string) bool { return strings.HasPrefix(line+" ", prefix+" ") })
}

// isReleasedGolden reports whether a manifest has the digest of a golden file.
func isReleasedGolden(t *testing.T, name string) bool {
	return slices.ContainsFunc(readManifests(t), func(m manifest) bool { return m.has("golden " + name) })
}

// describer lists what the code declares for one feature level.
type describer struct {
	level   uint16
	lines   []string
	seen    map[reflect.Type]bool
	include func(prefix string) bool
}

// describeLevel returns the lines of a manifest. Readers skip unknown frames, so frames have no level. include selects them, the
// golden files, and the fields of the next level that a release already sends in frames.
func describeLevel(t *testing.T, level uint16, include func(prefix string) bool) []string {
	d := describer{level: level, include: include, seen: map[reflect.Type]bool{reflect.TypeFor[iam.Change](): true}}
	for _, k := range kinds {
		if k.level <= level {
			d.add(k.of, "command %02d %s level %d", k.number, k.of.Name(), k.level)
		}
	}
	for slot := range reflect.TypeFor[iam.Change]().Fields() {
		var c iam.Change
		reflect.ValueOf(&c).Elem().FieldByIndex(slot.Index).Set(reflect.New(slot.Type.Elem()))
		if fields := record.Declarations(slot.Type.Elem()); len(fields) > 0 && fields[0].Level <= level {
			d.add(slot.Type, "table %02d %s", c.Table(), slot.Name)
		}
	}
	for number, f := range frames {
		if f.of != nil && include(fmt.Sprintf("frame %02d", number)) {
			d.add(f.of, "frame %02d %s", number, f.of.Name())
		}
	}
	paths, _ := filepath.Glob("testdata/v1/*")
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if prefix := "golden " + filepath.Base(path); include(prefix) {
			d.lines = append(d.lines, fmt.Sprintf("%s %x", prefix, sha256.Sum256(content)))
		}
	}
	slices.Sort(d.lines)
	return d.lines
}

func (d *describer) add(t reflect.Type, format string, args ...any) {
	d.lines = append(d.lines, fmt.Sprintf(format, args...))
	d.addFields(t)
}

// addFields adds a line for each struct that t contains.
func (d *describer) addFields(t reflect.Type) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Array {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || d.seen[t] {
		return
	}
	d.seen[t] = true
	line := "fields " + shorten(t)
	for f := range t.Fields() {
		early := "early " + shorten(t) + "." + f.Name
		switch level := levelOfField(t, f); {
		case level <= d.level:
			line += " " + f.Name + ":" + shorten(f.Type)
			d.addFields(f.Type)
		case level == d.level+1 && d.include(early):
			d.add(f.Type, "%s %s position %d", early, shorten(f.Type), f.Index[0])
		}
	}
	d.lines = append(d.lines, line)
}

func shorten(t reflect.Type) string {
	return strings.NewReplacer("github.com/doorward/doorward/iam.", "", "iam.", "", " ", "").Replace(t.String())
}

func TestReleasedLevelsNeverChange(t *testing.T) {
	if *release != "" {
		createManifest(t, *release)
	}
	for _, m := range readManifests(t) {
		if diff := cmp.Diff(m.lines, describeLevel(t, m.level, m.has)); diff != "" {
			t.Errorf("level %d is released, and differs from %s. Declare new commands, tables and fields with a level that has no manifest, and raise FeatureLevel to it. A struct inside a record cannot get a field: add the field to the record, in iam/record/declarations.go (-released +now):\n%s",
				m.level, m.path, diff)
		}
	}
}

// createManifest never replaces a file.
func createManifest(t *testing.T, commit string) {
	f, err := os.OpenFile(fmt.Sprintf(manifestName, FeatureLevel, commit), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	lines := describeLevel(t, FeatureLevel, func(string) bool { return true })
	if _, err := fmt.Fprintln(f, strings.Join(lines, "\n")); err != nil {
		t.Fatal(err)
	}
}
