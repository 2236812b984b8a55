//go:build linux

package shared

import (
	"os"
	"path"
	"slices"
	"strings"
)

// mountTable lists the mounts of this process. Reading it accesses no file system, so it never hangs.
type mountTable []mountEntry

// mountEntry shows the directory root of a device at point.
type mountEntry struct{ device, root, point string }

func readMountTable() (mountTable, error) {
	text, err := os.ReadFile("/proc/self/mountinfo")
	return parseMountTable(string(text)), err
}

var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

func parseMountTable(text string) (t mountTable) {
	for line := range strings.Lines(text) {
		if fields := strings.Split(line, " "); len(fields) > 5 {
			t = append(t, mountEntry{fields[2], mountEscapes.Replace(fields[3]), mountEscapes.Replace(fields[4])})
		}
	}
	return t
}

// locate returns the device of a path without links, and the path within that device.
func (t mountTable) locate(name string) (device, inside string) {
	longest := 0
	for _, m := range t {
		if rest, isInside := cutDir(name, m.point); isInside && len(m.point) >= longest {
			longest = len(m.point)
			device, inside = m.device, path.Join(m.root, rest)
		}
	}
	return device, inside
}

// leadsThrough reports whether a path without links is on a device, or below a folder of that device.
func (t mountTable) leadsThrough(name, device string) bool {
	return slices.ContainsFunc(t, func(m mountEntry) bool { return m.device == device && isWithin(name, m.point) })
}

// listAliases returns dir, and the other paths at which bind mounts show it or a part of it.
func (t mountTable) listAliases(dir string) []string {
	aliases := t.appendAliases([]string{dir}, dir)
	for _, m := range t {
		if m.point != dir && isWithin(m.point, dir) {
			aliases = t.appendAliases(aliases, m.point)
		}
	}
	return aliases
}

func (t mountTable) appendAliases(aliases []string, dir string) []string {
	device, inside := t.locate(dir)
	for _, m := range t {
		if m.device != device {
			continue
		}
		alias := m.point
		if rest, isInside := cutDir(inside, m.root); isInside {
			alias = path.Join(m.point, rest)
		}
		if shown, at := t.locate(alias); shown == device && isWithin(at, inside) {
			aliases = append(aliases, alias)
		}
	}
	return aliases
}
