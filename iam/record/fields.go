package record

import (
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/doorward/doorward/iam"
)

// Fields are those of a record: the ones that it began with, and those that came later.
type Fields[R any] struct {
	first  func(*Codec, *R)
	count  int                  // of the first fields
	told   bool                 // sidecars are told of them
	secret func(*R) *iam.Sealed // the one among them; nil: there is none
	later  []Later[R]
}

// Later are fields that a record got with a feature level. While they and those behind them are zero they are not
// written, so that builds of lower levels read the rest. Sidecars are not told of them, unless they say so.
type Later[R any] struct {
	level uint16
	code  func(*Codec, *R)
	count int
	told  bool
	lone  bool // counts without its length while it is the only thing that is hidden
}

// Told describes records whose first fields sidecars are told.
func Told[R any](first func(*Codec, *R), later ...Later[R]) *Fields[R] {
	f := Untold(first, later...)
	f.told = true
	return f
}

// Untold describes records of which sidecars are told nothing.
func Untold[R any](first func(*Codec, *R), later ...Later[R]) *Fields[R] {
	f := &Fields[R]{first: first, later: later}
	f.count = countOf(first)
	for i := range later {
		later[i].count = countOf(later[i].code)
		if i > 0 && later[i].level < later[i-1].level {
			panic(fmt.Sprintf("record: fields of level %d are declared after fields of level %d", later[i].level, later[i-1].level))
		}
	}
	as(f.Code)
	return f
}

// standing describes records that are written and summed as others, and never read.
func standing[R, S any](as *Fields[S], form func(*R) *S) *Fields[R] {
	return &Fields[R]{count: as.count, told: as.told, first: func(c *Codec, r *R) {
		if c.form == reading || c.form == unpacking {
			c.Fail("a %T is never stored as itself", r)
			return
		}
		as.first(c, form(r))
	}}
}

// Since describes fields that came with a feature level. What came with one level and is set together stands
// together.
func Since[R any](level uint16, code func(*Codec, *R)) Later[R] {
	return Later[R]{level: level, code: code}
}

// Told makes sidecars told of the fields. Those of older builds skip them and then have another checksum than the
// store: no store may have such fields before its sidecars know them.
func (l Later[R]) Told() Later[R] {
	l.told = true
	return l
}

// lone is Since for a text whose released sum is that of its bytes alone.
func lone[R any](level uint16, code func(*Codec, *R)) Later[R] {
	return Later[R]{level: level, code: code, lone: true}
}

func countOf[R any](code func(*Codec, *R)) int {
	c := &Codec{form: counting}
	code(c, new(R))
	return c.left
}

// sealing says where the sealed secret is among the first fields.
func (f *Fields[R]) sealing(secret func(*R) *iam.Sealed) *Fields[R] {
	f.secret = secret
	return f
}

// Told reports whether sidecars are told of such records.
func (f *Fields[R]) Told() bool { return f.told }

// Code writes or reads a record.
func (f *Fields[R]) Code(c *Codec, r *R) {
	switch c.form {
	case writing:
		f.write(c, r)
	case reading:
		f.read(c, r)
	case counting:
		c.left++
	default:
		f.first(c, r)
	}
}

// Whole is Code for a record that is always there. A reader makes it.
func (f *Fields[R]) Whole(c *Codec, r **R) {
	if c.form == reading {
		if c.left == 0 {
			c.Fail("record is missing")
			return
		}
		*r = &room[R](c, 1)[0]
	}
	f.Code(c, *r)
}

func (f *Fields[R]) write(c *Codec, r *R) {
	later := f.later[:f.last(c, r, c.Public)]
	n := f.count
	for i := range later {
		n += later[i].count
	}
	c.writeArray(n)
	f.first(c, r)
	for i := range later {
		if l := &later[i]; c.Public && !l.told {
			l.code(c, new(R))
		} else {
			l.code(c, r)
		}
	}
	if len(later) > 0 {
		c.Newest = max(c.Newest, later[len(later)-1].level)
	}
}

// last returns how many of the later fields there are up to the last that is set, or that is set and told.
func (f *Fields[R]) last(c *Codec, r *R, told bool) int {
	for i := len(f.later) - 1; i >= 0; i-- {
		if l := &f.later[i]; (l.told || !told) && l.isSet(c, r) {
			return i + 1
		}
	}
	return 0
}

func (l *Later[R]) isSet(c *Codec, r *R) bool {
	form := c.form
	c.form, c.set = looking, false
	l.code(c, r)
	c.form = form
	return c.set
}

func (f *Fields[R]) read(c *Codec, r *R) {
	known := f.count
	for i := range f.later {
		known += f.later[i].count
	}
	outer, ok := c.open(known)
	if !ok {
		return
	}
	f.first(c, r)
	for i := 0; i < len(f.later) && c.left > 0; i++ {
		f.later[i].code(c, r)
	}
	c.close(outer)
}

// Sum appends what sidecars are told of a record, in the form that is hashed. Later fields count up to the last
// that is set.
func (f *Fields[R]) Sum(c *Codec, r *R) {
	c.form = summing
	f.first(c, r)
	for i := range f.last(c, r, true) {
		if l := &f.later[i]; l.told {
			l.code(c, r)
		}
	}
}

var unpackers = sync.Pool{New: func() any { return new(Codec) }}

// Unpack reads what Sum has written. The texts of the record share packed. It is false if the bytes are not those
// of a record.
func (f *Fields[R]) Unpack(packed string) (*R, bool) {
	c := unpackers.Get().(*Codec)
	c.form, c.packed, c.err = unpacking, packed, nil
	r := new(R)
	f.first(c, r)
	for i := 0; i < len(f.later) && c.packed != ""; i++ {
		if l := &f.later[i]; l.told {
			l.code(c, r)
		}
	}
	damaged := c.err != nil
	c.packed = ""
	unpackers.Put(c)
	if damaged {
		return nil, false
	}
	return r, true
}

// The sums of hidden fields are as they were released. Fields up to the level always count whenever anything is
// hidden, those up to the level bare while they are set, and newer ones behind the number of their place.
const (
	always = 8
	bare   = 10
)

// SumHidden appends what sidecars are not told of a record, in the form that is hashed: nothing if there is
// nothing.
func (f *Fields[R]) SumHidden(c *Codec, r *R) {
	set, others := f.setHidden(c, r)
	if f.secret != nil {
		secret := *f.secret(r)
		if !others {
			c.Buf = append(c.Buf, secret...)
			return
		}
		c.Buf = append(binary.AppendUvarint(c.Buf, uint64(len(secret))), secret...)
	}
	if set == 0 && f.told {
		return
	}
	start := len(c.Buf)
	c.form, c.hidden = summing, true
	if !f.told {
		f.first(c, r)
	}
	for i := range f.later {
		l := &f.later[i]
		if set>>i&1 == 0 && (!others || l.told || l.level > always) {
			continue
		}
		if l.level > bare {
			c.Buf = binary.AppendUvarint(c.Buf, uint64(i))
		}
		l.code(c, r)
	}
	c.hidden = false
	if f.told && !others {
		_, length := binary.Uvarint(c.Buf[start:])
		c.Buf = append(c.Buf[:start], c.Buf[start+length:]...)
	}
}

// setHidden returns a bit for each of the later fields that is hidden and set, and whether any of them is no lone
// text.
func (f *Fields[R]) setHidden(c *Codec, r *R) (set uint64, others bool) {
	for i := range f.later {
		if l := &f.later[i]; !l.told && l.isSet(c, r) {
			set |= 1 << i
			others = others || !l.lone
		}
	}
	return set, others
}

// Public returns a record as sidecars are told of it: a copy, or r itself if it has nothing to hide.
func (f *Fields[R]) Public(c *Codec, r *R) *R {
	if set, _ := f.setHidden(c, r); set == 0 && f.secret == nil {
		return r
	}
	public := *r
	if f.secret != nil {
		*f.secret(&public) = nil
	}
	c.form = clearing
	for i := range f.later {
		if l := &f.later[i]; !l.told {
			l.code(c, &public)
		}
	}
	return &public
}
