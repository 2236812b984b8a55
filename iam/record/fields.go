package record

import (
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/doorward/doorward/iam"
)

// Fields describes a record's original fields and the fields that were added later.
type Fields[R any] struct {
	first  func(*Codec, *R)
	count  int                  // of the first fields
	told   bool                 // the first fields are replicated to sidecars
	secret func(*R) *iam.Sealed // the sealed secret among them; nil: none
	later  []Later[R]

	extensions [][]Later[R] // see extension.go
}

// Later describes fields that a feature level added to a record. They are omitted while they and all later fields are zero,
// so that builds of lower levels can read the rest. They are replicated only after [Later.Told], or as extensions.
type Later[R any] struct {
	level uint16
	code  func(*Codec, *R)
	count int
	told  bool
	lone  bool // summed without its length while it is the only hidden field that is set

	extends   bool // replicated as an extension
	restricts bool // see [Restricts]
}

func (l *Later[R]) isReplicated() bool { return l.told || l.extends }

// Told describes records whose first fields are replicated to sidecars.
func Told[R any](first func(*Codec, *R), later ...Later[R]) *Fields[R] {
	f := Untold(first, later...)
	f.told = true
	return f
}

// Untold describes records that are not replicated to sidecars.
func Untold[R any](first func(*Codec, *R), later ...Later[R]) *Fields[R] {
	later = append(later, extensionsOf[R]()...)
	f := &Fields[R]{first: first, later: later}
	f.count = countOf(first)
	for i := range later {
		later[i].count = countOf(later[i].code)
		if i > 0 && later[i].level < later[i-1].level {
			panic(fmt.Sprintf("record: fields of level %d are declared after fields of level %d", later[i].level, later[i-1].level))
		}
	}
	f.extensions = groupExtensions(later)
	registerBinder(f.Code)
	return f
}

// encodedAs describes records that are written and summed as another record type, and never read.
func encodedAs[R, S any](as *Fields[S], form func(*R) *S) *Fields[R] {
	return &Fields[R]{count: as.count, told: as.told, first: func(c *Codec, r *R) {
		if c.form == reading || c.form == unpacking {
			c.Fail("a %T is never stored as itself", r)
			return
		}
		as.first(c, form(r))
	}}
}

// Since describes fields that a feature level added. Fields of one level that are set together belong in one call.
func Since[R any](level uint16, code func(*Codec, *R)) Later[R] {
	return Later[R]{level: level, code: code}
}

// Told sends the fields of a frame to its receiver. It is not for records, whose new fields are in declarations.go.
func (l Later[R]) Told() Later[R] {
	l.told = true
	return l
}

// lone is like Since, for a string that released builds sum without its length.
func lone[R any](level uint16, code func(*Codec, *R)) Later[R] {
	return Later[R]{level: level, code: code, lone: true}
}

func countOf[R any](code func(*Codec, *R)) int {
	c := &Codec{form: counting}
	code(c, new(R))
	return c.left
}

// withSecret declares which of the first fields is the sealed secret.
func (f *Fields[R]) withSecret(secret func(*R) *iam.Sealed) *Fields[R] {
	f.secret = secret
	return f
}

// Told reports whether such records are replicated to sidecars.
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

// Whole is like Code, for a required record. A reader allocates the record.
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
		if l := &later[i]; c.Public && !l.isReplicated() {
			l.code(c, new(R))
		} else {
			l.code(c, r)
		}
	}
	if len(later) > 0 {
		c.Newest = max(c.Newest, later[len(later)-1].level)
	}
}

// last returns the number of later fields up to the last one that is set. If told is true, only replicated fields count as
// set.
func (f *Fields[R]) last(c *Codec, r *R, told bool) int {
	for i := len(f.later) - 1; i >= 0; i-- {
		if l := &f.later[i]; (l.isReplicated() || !told) && l.isSet(c, r) {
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

// Sum appends the replicated fields of a record up to [iam.BaseLevel], in the form that is hashed.
func (f *Fields[R]) Sum(c *Codec, r *R) {
	c.form = summing
	f.first(c, r)
}

var unpackers = sync.Pool{New: func() any { return new(Codec) }}

// Unpack reads what Sum has written. The strings of the record share the memory of packed. It returns false if the bytes are
// not a valid record.
func (f *Fields[R]) Unpack(packed string) (*R, bool) {
	c := unpackers.Get().(*Codec)
	c.form, c.packed, c.err = unpacking, packed, nil
	r := new(R)
	f.first(c, r)
	damaged := c.err != nil
	c.packed = ""
	unpackers.Put(c)
	if damaged {
		return nil, false
	}
	return r, true
}

// SumHidden appends the fields that [Fields.Sum] omits, including extensions, in the form that is hashed. It appends nothing if
// there are none.
//
// The sums of hidden fields must match released builds. Fields up to [iam.HiddenSumLevel] are included whenever any hidden field
// other than a lone string is set. Fields up to [iam.BareSumLevel] are included while they are set. Newer fields are also
// prefixed with their position.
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
		if set>>i&1 == 0 && (!others || l.told || l.level > iam.HiddenSumLevel) {
			continue
		}
		if l.level > iam.BareSumLevel {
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

// setHidden returns a bit for each later field that is hidden and set, and whether any of them is not a lone string.
func (f *Fields[R]) setHidden(c *Codec, r *R) (set uint64, others bool) {
	for i := range f.later {
		if l := &f.later[i]; !l.told && l.isSet(c, r) {
			set |= 1 << i
			others = others || !l.lone
		}
	}
	return set, others
}

// Public returns a record as sidecars receive it: a copy, or r itself if it has no hidden data.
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
		if l := &f.later[i]; !l.isReplicated() {
			l.code(c, &public)
		}
	}
	return &public
}
