package record

import (
	"encoding/binary"

	"github.com/doorward/doorward/iam"
)

// The extensions of a record are its replicated fields after [iam.BaseLevel]. Older sidecars skip them, so they do not count in
// [Fields.Sum]. Their packed form has one section for each level that has a nonzero field: the level, and then all replicated
// fields of that level as one length-prefixed string.

// HasExtensions reports whether such records can have extensions.
func (f *Fields[R]) HasExtensions() bool { return len(f.extensions) > 0 }

// SumExtensions appends the extensions of a record, in the form that is hashed.
func (f *Fields[R]) SumExtensions(c *Codec, r *R) {
	c.form = summing
	for _, level := range f.extensions {
		start, isSet := len(c.Buf), false
		for i := range level {
			isSet = isSet || level[i].isSet(c, r)
		}
		if !isSet {
			continue
		}
		for i := range level {
			level[i].code(c, r)
		}
		fields := string(c.Buf[start:])
		c.Buf = AppendText(binary.AppendUvarint(c.Buf[:start], uint64(level[0].level)), fields)
	}
}

// CutExtension returns the level and the fields of the first section. The level is zero if there is no valid section.
func CutExtension(packed []byte) (level uint16, fields, rest []byte) {
	number, n := binary.Uvarint(packed)
	if n <= 0 || number <= iam.BaseLevel || number > maxLevel {
		return 0, nil, nil
	}
	size, m := binary.Uvarint(packed[n:])
	if m <= 0 || size > uint64(len(packed)-n-m) {
		return 0, nil, nil
	}
	packed = packed[n+m:]
	return uint16(number), packed[:size], packed[size:]
}

// maxLevel bounds the memory that a damaged section can claim for checksums.
const maxLevel = 1024

// UnpackExtensions reads into r what SumExtensions has written. It returns false if the bytes are invalid, or have a level that this
// build does not support.
func (f *Fields[R]) UnpackExtensions(packed []byte, r *R) bool {
	for _, known := range f.extensions {
		level, fields, rest := CutExtension(packed)
		if level != known[0].level {
			continue
		}
		c := Codec{form: unpacking, packed: string(fields)}
		for i := range known {
			known[i].code(&c, r)
		}
		if c.err != nil || c.packed != "" {
			return false
		}
		packed = rest
	}
	return len(packed) == 0
}

// RestrictingLevel returns the highest level of the record's nonzero extensions that are declared with [Restricts], or zero.
func (f *Fields[R]) RestrictingLevel(c *Codec, r *R) (highest uint16) {
	for _, level := range f.extensions {
		for i := range level {
			if l := &level[i]; l.restricts && l.isSet(c, r) {
				highest = l.level
			}
		}
	}
	return highest
}

// groupExtensions returns the extensions among the later fields of a record, level by level.
func groupExtensions[R any](later []Later[R]) (levels [][]Later[R]) {
	for _, l := range later {
		switch last := len(levels) - 1; {
		case !l.extends:
		case last >= 0 && levels[last][0].level == l.level:
			levels[last] = append(levels[last], l)
		default:
			levels = append(levels, []Later[R]{l})
		}
	}
	return levels
}
