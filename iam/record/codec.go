package record

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/vmihailenco/msgpack/v5"
	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/doorward/doorward/iam"
)

// Codec visits the fields of a record in order and applies one operation to each: see form. So one function describes a
// record for every purpose. Errors are sticky: the caller checks for the first error once, at the end. The zero value is
// ready for [Fields.Sum].
type Codec struct {
	buffer         // the written bytes, or the remaining input
	Public  bool   // a writer omits the fields that are not replicated to sidecars
	Lenient bool   // a reader skips fields that a newer writer appended, instead of rejecting them
	Newest  uint16 // the newest feature level whose fields were written

	form   form
	hidden bool   // the sum covers the fields that are not replicated to sidecars
	set    bool   // the form looking has found a nonzero field
	left   int    // remaining fields of the current record
	packed string // remaining packed input; the strings of a record share its memory
	err    error
	many   *pieces // arena for readers of many records; nil: each record is allocated separately
	enc    *msgpack.Encoder
	dec    *msgpack.Decoder
}

// form is the operation that a Codec applies to fields.
type form uint8

const (
	writing   form = iota // as MessagePack
	reading               // MessagePack
	summing               // append in the packed form, which is hashed and which sidecars store
	unpacking             // read the packed form
	looking               // check for a nonzero field
	counting              // count the fields
	clearing              // set the fields to zero
)

// NewWriter returns a codec that writes.
func NewWriter() *Codec {
	c := &Codec{form: writing}
	c.enc = msgpack.NewEncoder(&c.buffer)
	return c
}

// NewReader returns a codec that reads the bytes passed to [Codec.Reset].
func NewReader() *Codec {
	c := &Codec{form: reading}
	c.dec = msgpack.NewDecoder(&c.buffer)
	return c
}

// Many enables or disables arena allocation for the records that a reader returns.
func (c *Codec) Many(many bool) {
	c.many = nil
	if many {
		c.many = newPieces()
	}
}

// Writes reports whether c is a writer.
func (c *Codec) Writes() bool { return c.form == writing }

// Reset prepares a codec for new bytes. Records that it has read stay valid, because they share no memory with b.
func (c *Codec) Reset(b []byte) { c.Buf, c.err, c.left, c.Newest = b, nil, 1, 0 }

// Next prepares a reader for the next of several consecutive records.
func (c *Codec) Next() { c.left = 1 }

// Err returns the first error.
func (c *Codec) Err() error { return c.err }

// Finish returns the first error, or an error if bytes are left over.
func (c *Codec) Finish() error {
	if c.err == nil && len(c.Buf) > 0 {
		c.Fail("%d bytes too many", len(c.Buf))
	}
	return c.err
}

// Fail records an error, if it is the first.
func (c *Codec) Fail(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf(format, args...)
	}
}

// next reports whether the current record has another field, and consumes it. Fields that an older writer did not have stay
// zero.
func (c *Codec) next() bool {
	if c.err != nil || c.left == 0 {
		return false
	}
	c.left--
	return true
}

// look handles a field in the forms looking, counting and clearing. It reports whether the field must be set to zero.
func (c *Codec) look(set bool) bool {
	switch c.form {
	case looking:
		c.set = c.set || set
	case counting:
		c.left++
	}
	return c.form == clearing
}

// Record codes a nested record: the fields that body visits, in order. A reader accepts fewer fields (written before the
// later ones existed) and, if lenient, more.
func (c *Codec) Record(fields int, body func()) {
	switch c.form {
	case writing:
		c.writeArray(fields)
		body()
	case reading:
		if outer, ok := c.open(fields); ok {
			body()
			c.close(outer)
		}
	case counting:
		c.left++
	default:
		body()
	}
}

// open begins to read a record, and returns what close needs.
func (c *Codec) open(fields int) (outer int, ok bool) {
	if !c.next() {
		return 0, false
	}
	n := c.array()
	if n > fields && !c.Lenient {
		c.Fail("record of %d fields, at most %d are known", n, fields)
	}
	outer, c.left = c.left, n
	return outer, c.err == nil
}

func (c *Codec) close(outer int) {
	for c.next() {
		c.skip(0)
	}
	c.left = outer
}

// Text is a string that is unlikely to repeat.
func Text[S ~string](c *Codec, s *S) {
	switch c.form {
	case writing:
		c.writeText(string(*s))
	case reading:
		if c.next() {
			*s = S(c.many.text(c.content()))
		}
	case summing:
		c.Buf = AppendText(c.Buf, string(*s))
	case unpacking:
		*s = S(c.unpackText())
	default:
		if c.look(*s != "") {
			*s = ""
		}
	}
}

// Common is a string that many records have in common: an account, a path, an ARN. Readers of many records intern it.
func Common[S ~string](c *Codec, s *S) {
	if c.form != reading || c.many == nil {
		Text(c, s)
		return
	}
	if !c.next() {
		return
	}
	b := c.content()
	if len(b) == 0 {
		return
	}
	slot := &c.many.known[xxhash.Sum64(b)%sharing]
	if *slot != string(b) {
		*slot = c.many.text(b)
	}
	*s = S(*slot)
}

// Texts is a list of strings that tend to repeat between records.
func Texts[S ~string](c *Codec, items *[]S) {
	List(c, items, func(s *S) { Common(c, s) })
}

// Bytes is a byte string. Nil and empty are equivalent.
func (c *Codec) Bytes(b *[]byte) {
	switch c.form {
	case writing:
		c.writeBytes(*b)
	case reading:
		if c.next() {
			if got := c.content(); len(got) > 0 {
				*b = room[byte](c, len(got))
				copy(*b, got)
			}
		}
	case summing:
		c.Buf = append(binary.AppendUvarint(c.Buf, uint64(len(*b))), *b...)
	case unpacking:
		if text := c.unpackText(); text != "" {
			*b = []byte(text)
		}
	default:
		if c.look(len(*b) > 0) {
			*b = nil
		}
	}
}

// Secret is a sealed secret. No such field is replicated to sidecars.
func (c *Codec) Secret(s *iam.Sealed) {
	switch {
	case c.form == writing && c.Public:
		c.writeBytes(nil)
	case c.form == unpacking, c.form == summing && !c.hidden:
	default:
		c.Bytes((*[]byte)(s))
	}
}

// Fixed is a byte string of exactly len(b) bytes.
func (c *Codec) Fixed(b []byte) {
	switch c.form {
	case writing:
		c.writeBytes(b)
	case reading:
		if !c.next() {
			return
		}
		if got := c.content(); len(got) != len(b) {
			c.Fail("%d bytes where %d are expected", len(got), len(b))
		} else {
			copy(b, got)
		}
	case summing:
		c.Buf = append(c.Buf, b...)
	case unpacking:
		if len(c.packed) < len(b) {
			c.failDamaged()
		} else {
			c.packed = c.packed[copy(b, c.packed):]
		}
	default:
		if c.look(slices.ContainsFunc(b, func(one byte) bool { return one != 0 })) {
			clear(b)
		}
	}
}

// Flag is a boolean.
func (c *Codec) Flag(b *bool) {
	switch c.form {
	case writing:
		c.writeFlag(*b)
	case reading:
		if c.next() {
			*b = c.boolean()
		}
	case summing:
		c.Buf = appendFlag(c.Buf, *b)
	case unpacking:
		*b = c.unpackNumber() != 0
	default:
		if c.look(*b) {
			*b = false
		}
	}
}

// Number is an integer that is not negative.
func Number[N ~uint8 | ~uint16 | ~uint32 | ~uint64](c *Codec, n *N) {
	switch c.form {
	case writing:
		c.writeNumber(uint64(*n))
	case reading:
		if c.next() {
			v, negative := c.integer()
			if *n = N(v); uint64(*n) != v || negative {
				c.Fail("number %d is out of range", v)
			}
		}
	case summing:
		c.Buf = binary.AppendUvarint(c.Buf, uint64(*n))
	case unpacking:
		*n = N(c.unpackNumber())
	default:
		if c.look(*n != 0) {
			*n = 0
		}
	}
}

// Time is an instant.
func (c *Codec) Time(t *iam.Time) {
	switch c.form {
	case writing:
		c.writeTime(*t)
	case reading:
		if c.next() {
			v, negative := c.integer()
			if *t = iam.Time(v); *t < 0 && !negative {
				c.Fail("time %d is out of range", v)
			}
		}
	case summing:
		c.Buf = binary.AppendVarint(c.Buf, int64(*t))
	case unpacking:
		n := c.unpackNumber()
		*t = iam.Time(n>>1) ^ -iam.Time(n&1) // as binary.AppendVarint writes it
	default:
		if c.look(*t != 0) {
			*t = 0
		}
	}
}

// List is a list of any length. An empty one is read as nil.
func List[T any](c *Codec, items *[]T, item func(*T)) {
	switch c.form {
	case writing:
		c.writeArray(len(*items))
		for i := range *items {
			item(&(*items)[i])
		}
	case reading:
		if c.next() {
			readList(c, items, item)
		}
	case summing:
		c.Buf = binary.AppendUvarint(c.Buf, uint64(len(*items)))
		for i := range *items {
			item(&(*items)[i])
		}
	case unpacking:
		if n := c.unpackNumber(); n > uint64(len(c.packed)) { // an item has at least one byte
			c.failDamaged()
		} else if n > 0 {
			*items = make([]T, n)
			for i := range *items {
				item(&(*items)[i])
			}
		}
	default:
		if c.look(len(*items) > 0) {
			*items = nil
		}
	}
}

func readList[T any](c *Codec, items *[]T, item func(*T)) {
	n := c.array()
	if n == 0 {
		return
	}
	read := room[T](c, min(n, 64))[:0]
	outer := c.left
	for range n {
		read = append(read, *new(T))
		c.left = 1
		item(&read[len(read)-1])
		if c.err != nil {
			return
		}
	}
	c.left = outer
	*items = read
}

// Optional is nil, or a record.
func Optional[T any](c *Codec, p **T, body func(*T)) {
	switch c.form {
	case writing:
		if *p == nil {
			c.Buf = append(c.Buf, msgpcode.Nil)
		} else {
			body(*p)
		}
	case reading:
		if !c.skipAbsent() {
			*p = &room[T](c, 1)[0]
			body(*p)
		}
	case summing:
		if !c.hidden { // a hidden field that is nil adds nothing
			c.Buf = appendFlag(c.Buf, *p != nil)
		}
		if *p != nil {
			body(*p)
		}
	case unpacking:
		if c.unpackNumber() != 0 {
			*p = new(T)
			body(*p)
		}
	default:
		if c.look(*p != nil) {
			*p = nil
		}
	}
}

// skipAbsent reports whether the next value is missing or nil, and consumes a nil.
func (c *Codec) skipAbsent() bool {
	if c.err != nil || c.left == 0 {
		return true
	}
	if len(c.Buf) > 0 && c.Buf[0] == msgpcode.Nil {
		c.left--
		c.Buf = c.Buf[1:]
		return true
	}
	return false
}
