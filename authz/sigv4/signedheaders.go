package sigv4

import (
	"bytes"
	"math/bits"
	"strings"

	"github.com/doorward/doorward/authz/head"
	"github.com/doorward/doorward/iam"
)

// headerSet marks header fields of a request by their position.
type headerSet [MaxHeaders / 64]uint64

func (s *headerSet) add(i int)      { s[i/64] |= 1 << (i % 64) }
func (s *headerSet) has(i int) bool { return s[i/64]&(1<<(i%64)) != 0 }

// appendHeaders appends the canonical headers, and the list of their names behind an
// empty line. It refuses a list that is not lower-case and in strict order, one
// that lacks host or the date, a request with an x-amz-* field outside the list,
// and a line break in a value: HTTP cannot carry one, and it would let one field
// pass for two.
func (h *hasher) appendHeaders(dst []byte, c *Credential) ([]byte, error) {
	signed := signedSet{keepTabs: c.tabs}
	dst, err := h.appendSigned(dst, c, &signed)
	c.tabs = signed.tabs
	if err == nil && signed.lineBreak {
		err = errorf(iam.SignatureDoesNotMatch, "The value of a signed header field contains a line break.")
	}
	return dst, err
}

func (h *hasher) appendSigned(dst []byte, c *Credential, signed *signedSet) ([]byte, error) {
	if c.manner != nil && c.signed != 0 && h.covered(c, c.signed) {
		return h.appendKnown(dst, c, signed), nil
	}
	dst, err := h.appendListed(dst, c, signed)
	if err != nil {
		return nil, err
	}
	dst = append(append(dst, '\n'), h.names...)
	return dst[:len(dst)-1], h.checkSigned(c, signed) // without the last semicolon
}

// appendKnown appends the fields of a set that has been checked, none of which is there twice, and
// the list of their names.
func (h *hasher) appendKnown(dst []byte, c *Credential, signed *signedSet) []byte {
	for set := c.signed; set != 0; set &= set - 1 {
		field := head.Field(bits.TrailingZeros64(uint64(set)))
		dst = append(dst, field.Line()...)
		if h.head.Has(field) {
			dst = appendValue(dst, h.head.At(field).Value, signed)
		}
		dst = append(dst, '\n')
	}
	return append(append(dst, '\n'), c.signedHeaders...)
}

// covered reports whether a set that has been checked covers the request, and no field
// of it is there twice.
func (h *hasher) covered(c *Credential, signed head.Set) bool {
	x := h.head
	return (x.Seen&toSign&^signed)|(x.Repeated&signed) == 0 && !x.OtherAmz && signed.Has(c.dateField())
}

// appendListed appends the fields that a list of signed headers names, and leaves the
// list in h.names.
func (h *hasher) appendListed(dst []byte, c *Credential, signed *signedSet) ([]byte, error) {
	h.decodeNames(c)
	if len(h.names) > 2*MaxSignedHeaders && bytes.Count(h.names, semicolon) > MaxSignedHeaders {
		return nil, c.malformed("SignedHeaders names more than %d headers.", MaxSignedHeaders)
	}
	for at, before := 0, 0; at < len(h.names); {
		field, length := lookUp(h.names[at:], h.names[before:max(at-1, 0)])
		if length == 0 {
			return nil, c.malformed("SignedHeaders must be a list of lower-case header names, sorted, separated by semicolons.")
		}
		name := h.names[at : at+length+1]
		dst = append(dst, name...)
		dst[len(dst)-1] = ':'
		if signed.fields |= 1 << field; field == 0 || h.head.Repeated.Has(field) {
			dst = h.appendValues(dst, name[:length], field, signed)
		} else if h.head.Has(field) {
			dst = appendValue(dst, h.head.At(field).Value, signed)
		}
		dst = append(dst, '\n')
		before, at = at, at+len(name)
	}
	return dst, nil
}

var semicolon = []byte{';'}

// lookUp returns the field and the length of the name that a list begins with. The
// length is zero if it is no name in lower case or does not sort behind the one before.
func lookUp(list, before []byte) (field head.Field, length int) {
	name := list[:bytes.IndexByte(list, ';')]
	if field = head.Lower(name); field == 0 && !isToken(name) || bytes.Compare(name, before) <= 0 {
		return 0, 0
	}
	return field, len(name)
}

// signedSet is the header fields that a signature covers: those that have a Field,
// whose bit 0 means nothing, and those that have none, by their position.
type signedSet struct {
	fields    head.Set
	others    headerSet
	lineBreak bool // in the value of one
	tabs      bool // there were, within the value of one
	keepTabs  bool
}

// decodeNames leaves the list of signed headers in h.names, each followed by a
// semicolon.
func (h *hasher) decodeNames(c *Credential) {
	if c.kind == Presigned {
		h.names = appendDecoded(h.names[:0], c.signedHeaders)
	} else {
		h.names = append(h.names[:0], c.signedHeaders...)
	}
	h.names = append(h.names, ';')
}

// appendValues appends the values of a field that is there more than once, or has no
// Field: in the order received, joined by commas.
func (h *hasher) appendValues(dst, name []byte, field head.Field, signed *signedSet) []byte {
	found := false
	for i, f := range h.head.Fields {
		header := &h.head.Headers[i]
		if named := f != 0 && f < head.Misspelt; named && f != field || !named && !equalFold(header.Name, name) {
			continue
		}
		if found {
			dst = append(dst, ',')
		}
		dst = appendValue(dst, header.Value, signed)
		signed.others.add(i)
		found = true
	}
	return dst
}

// appendValue appends a header value: blanks around it removed, runs of blanks within it
// made one space. aws-sdk-go-v2 signs tabs as they are, so that they may have to be kept.
func appendValue(dst []byte, value string, signed *signedSet) []byte {
	if noSpace(value) { // as nearly all are
		return append(dst, value...)
	}
	value = head.Trim(value)
	signed.lineBreak = signed.lineBreak || strings.IndexByte(value, '\n') >= 0
	tabs := !signed.keepTabs && strings.IndexByte(value, '\t') >= 0
	signed.tabs = signed.tabs || tabs
	if !tabs && !strings.Contains(value, "  ") {
		return append(dst, value...)
	}
	blank := false
	for i := range len(value) {
		b := value[i]
		if tabs && b == '\t' {
			b = ' '
		}
		if b != ' ' || !blank {
			dst = append(dst, b)
		}
		blank = b == ' '
	}
	return dst
}

// checkSigned refuses a signature that leaves out what decides about the
// request: the host, the date, and whatever S3 may act upon.
func (h *hasher) checkSigned(c *Credential, signed *signedSet) error {
	switch {
	case !signed.fields.Has(head.Host):
		return c.unsigned("host")
	case c.kind != Presigned && !signed.fields.Has(c.dateField()):
		return c.unsigned(strings.TrimSuffix(c.dateField().Line(), ":"))
	}
	if h.head.Seen&toSign&^signed.fields == 0 && !h.head.OtherAmz {
		if c.kind == HeaderSigned && signed.fields&1 == 0 {
			c.signed = signed.fields
		}
		return nil
	}
	for i, f := range h.head.Fields {
		covered := signed.fields.Has(f) || !toSign.Has(f)
		if f == 0 || f >= head.Misspelt {
			covered = signed.others.has(i) || !head.BeginsAmz(h.head.Headers[i].Name)
		}
		if !covered {
			return c.unsigned(h.head.Headers[i].Name)
		}
	}
	return nil
}

func (c *Credential) unsigned(name string) *Error {
	if c.query {
		if name == "host" {
			name = "Host' or ':authority"
		}
		return errorf(iam.SignatureDoesNotMatch, "'%s' must be a 'SignedHeader' in the AWS Authorization.", name)
	}
	return errorf(iam.AccessDenied, "There were headers present in the request which were not signed").
		with("HeadersNotSigned", name)
}
