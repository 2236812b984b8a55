package record

import (
	"encoding/binary"
	"io"
	"math"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/doorward/doorward/iam"
)

// These formats use a part of MessagePack: nil, booleans, integers, texts, byte strings
// and arrays. The library writes each in its shortest form and reads every form. What it
// would accept or allocate beyond that is refused here first.

// buffer is what a codec writes to or reads from. Reading takes bytes off its front.
type buffer struct {
	Buf  []byte
	last []byte // as Buf was before the last byte was read
}

func (b *buffer) Write(p []byte) (int, error) {
	b.Buf = append(b.Buf, p...)
	return len(p), nil
}

func (b *buffer) WriteByte(c byte) error {
	b.Buf = append(b.Buf, c)
	return nil
}

func (b *buffer) Read(p []byte) (int, error) {
	if len(b.Buf) == 0 {
		return 0, io.ErrUnexpectedEOF
	}
	n := copy(p, b.Buf)
	b.Buf = b.Buf[n:]
	return n, nil
}

func (b *buffer) ReadByte() (byte, error) {
	if len(b.Buf) == 0 {
		return 0, io.ErrUnexpectedEOF
	}
	b.last = b.Buf
	b.Buf = b.Buf[1:]
	return b.last[0], nil
}

func (b *buffer) UnreadByte() error {
	b.Buf = b.last
	return nil
}

// wrote notes an error of the encoder. It writes to memory, which takes everything.
func (c *Codec) wrote(err error) {
	if err != nil {
		c.Fail("%w", err)
	}
}

// Values that have a short head, as most do, are written without the library: that takes a third off a snapshot.

func (c *Codec) writeText(s string) {
	switch n := len(s); {
	case n <= int(msgpcode.FixedStrMask):
		c.Buf = append(append(c.Buf, msgpcode.FixedStrLow|byte(n)), s...)
	case n <= math.MaxUint8:
		c.Buf = append(append(c.Buf, msgpcode.Str8, byte(n)), s...)
	default:
		c.wrote(c.enc.EncodeString(s))
	}
}

// writeBytes writes nil as an empty byte string.
func (c *Codec) writeBytes(b []byte) {
	if n := len(b); n <= math.MaxUint8 {
		c.Buf = append(c.Buf, msgpcode.Bin8, byte(n))
	} else {
		c.wrote(c.enc.EncodeBytesLen(n))
	}
	c.Buf = append(c.Buf, b...)
}

func (c *Codec) writeArray(n int) {
	if n <= int(msgpcode.FixedArrayMask) {
		c.Buf = append(c.Buf, msgpcode.FixedArrayLow|byte(n))
		return
	}
	c.wrote(c.enc.EncodeArrayLen(n))
}

func (c *Codec) writeNumber(n uint64) {
	if n <= uint64(msgpcode.PosFixedNumHigh) {
		c.Buf = append(c.Buf, byte(n))
		return
	}
	c.wrote(c.enc.EncodeUint(n))
}

func (c *Codec) writeTime(t iam.Time) {
	if t > math.MaxUint32 {
		c.Buf = binary.BigEndian.AppendUint64(append(c.Buf, msgpcode.Uint64), uint64(t))
		return
	}
	c.wrote(c.enc.EncodeInt(int64(t)))
}

func (c *Codec) writeFlag(set bool) {
	if set {
		c.Buf = append(c.Buf, msgpcode.True)
	} else {
		c.Buf = append(c.Buf, msgpcode.False)
	}
}

// peek returns the byte that the next value begins with: nil's after an error or at the
// end, which no value but an optional one may have.
func (c *Codec) peek() byte {
	if c.err != nil || len(c.Buf) == 0 {
		c.Fail("it ends too early")
		return msgpcode.Nil
	}
	return c.Buf[0]
}

// read reports whether a value that begins with code was read without an error. Nil,
// which the library takes for zero or nothing, is no value.
func (c *Codec) read(code byte, err error) bool {
	if err != nil {
		c.Fail("%w", err)
	} else if code == msgpcode.Nil {
		c.Fail("nil where a value is expected")
	}
	return c.err == nil
}

// short takes a head of one byte, as most values have. Reading those without the library
// takes a tenth off a restore.
func (c *Codec) short() byte {
	head := c.Buf[0]
	c.Buf = c.Buf[1:]
	return head
}

func (c *Codec) boolean() bool {
	code := c.peek()
	v, err := c.dec.DecodeBool()
	return c.read(code, err) && v
}

// integer takes an integer. A negative one is returned in two's complement.
func (c *Codec) integer() (n uint64, negative bool) {
	code := c.peek()
	switch {
	case code <= msgpcode.PosFixedNumHigh:
		return uint64(c.short()), false
	case code == msgpcode.Uint64 && len(c.Buf) > 8: // a time
		n = binary.BigEndian.Uint64(c.Buf[1:])
		c.Buf = c.Buf[9:]
		return n, false
	}
	n, err := c.dec.DecodeUint64()
	if !c.read(code, err) {
		return 0, false
	}
	signed := msgpcode.IsFixedNum(code) || code >= msgpcode.Int8 && code <= msgpcode.Int64
	return n, signed && int64(n) < 0
}

// array takes the head of an array and returns its length. Since a value has at least
// one byte, an array that says it is longer than what is left is refused before anything
// is allocated for it.
func (c *Codec) array() int {
	code := c.peek()
	var n int
	if msgpcode.IsFixedArray(code) {
		n = int(c.short() & msgpcode.FixedArrayMask)
	} else if long, err := c.dec.DecodeArrayLen(); c.read(code, err) {
		n = long
	}
	if n > len(c.Buf) {
		c.Fail("list of %d items where %d bytes are left", n, len(c.Buf))
		return 0
	}
	return n
}

// content takes a text or a byte string, which stays the reader's.
func (c *Codec) content() []byte {
	code := c.peek()
	var n int
	if msgpcode.IsFixedString(code) {
		n = int(c.short() & msgpcode.FixedStrMask)
	} else if long, err := c.dec.DecodeBytesLen(); c.read(code, err) {
		n = long
	}
	if n > len(c.Buf) {
		c.Fail("%d bytes where %d are left", n, len(c.Buf))
		return nil
	}
	b := c.Buf[:n:n]
	c.Buf = c.Buf[n:]
	return b
}

// maxDepth is how deeply arrays may nest in a field that is skipped.
const maxDepth = 8

// skip passes over one value of any type that these formats have.
func (c *Codec) skip(depth int) {
	switch code := c.peek(); {
	case msgpcode.IsFixedArray(code) || code == msgpcode.Array16 || code == msgpcode.Array32:
		n := c.array()
		if depth >= maxDepth {
			c.Fail("arrays nest deeper than %d", maxDepth)
		}
		for i := 0; i < n && c.err == nil; i++ {
			c.skip(depth + 1)
		}
	case msgpcode.IsString(code) || msgpcode.IsBin(code):
		c.content()
	case code == msgpcode.Nil && c.err == nil:
		c.Buf = c.Buf[1:]
	case code == msgpcode.False || code == msgpcode.True:
		c.boolean()
	default:
		c.integer()
	}
}
