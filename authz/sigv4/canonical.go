package sigv4

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
)

const upperHex = "0123456789ABCDEF"

// unreserved are the characters that are never percent-encoded (RFC 3986, section
// 2.3).
var unreserved = func() (t [256]bool) {
	for _, c := range []byte("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~") {
		t[c] = true
	}
	return t
}()

// literal reports whether s is unreserved characters and slashes alone. Nearly always all
// are letters, digits, "-", "." and "/", so it first looks for anything else at all.
func literal(s string) bool {
	if len(s) >= 8 {
		odd, rest := oddities(eight(s[len(s)-8:]), true), s
		for ; len(rest) > 8; rest = rest[8:] {
			odd |= oddities(eight(rest), true)
		}
		if odd == 0 {
			return true
		}
	}
	return plain(s, true) == len(s)
}

// plain returns how many unreserved characters text begins with, slashes among them
// if they are to be. It looks at eight at a time, which here and in noSpace saves 3 % of the
// time of an answer to mixed traffic.
func plain(text string, slash bool) int {
	n := 0
	for len(text)-n >= 8 {
		odd := oddities(eight(text[n:]), slash)
		n += bits.TrailingZeros64(odd) / 8 // eight if there is none
		if odd != 0 {
			if !unreserved[text[n]] && (!slash || text[n] != '/') {
				return n
			}
			n++
		}
	}
	for n < len(text) && (unreserved[text[n]] || slash && text[n] == '/') {
		n++
	}
	return n
}

// oddities sets the highest bit of each byte that is not a letter, a digit, "-" or ".",
// nor a slash if those are to be plain: of the reserved characters, and of "_" and "~".
// Adding 0x80-c to a byte below 0x80 sets its highest bit if it is c or more, so that
// two such sums differ in that bit between two characters.
func oddities(text uint64, slash bool) uint64 {
	const each = 0x0101010101010101
	low := text & (0x7f * each)
	lower := low | 0x20*each
	odd := (lower + (0x80-'a')*each) ^ (lower + (0x7f-'z')*each)
	odd ^= (low + (0x80-'-')*each) ^ (low + (0x7f-'9')*each) // digits, and -./ before them
	if slash {
		odd = ^odd
	} else {
		odd ^= low ^ '/'*each + 0x7f*each
	}
	return (odd | text) & (0x80 * each)
}

// eight reads eight characters.
func eight(s string) uint64 {
	_ = s[7]
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 | uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}

// appendEncoded appends one decoded byte, percent-encoded if it has to be.
func appendEncoded(dst []byte, c byte) []byte {
	if unreserved[c] {
		return append(dst, c)
	}
	return append(dst, '%', upperHex[c>>4], upperHex[c&0x0F])
}

// escapes holds, for the first digit of a percent-encoded byte, a bit for each second
// digit, counted from "0", with which it is as it has to be: in upper case, and not
// an unreserved character.
var escapes = func() (t [256]uint32) {
	for c := range 256 {
		if !unreserved[c] {
			t[upperHex[c>>4]] |= 1 << (upperHex[c&0x0F] - '0')
		}
	}
	return t
}()

// escape reports whether %XY is how a byte has to be encoded.
func escape(x, y byte) bool { return escapes[x]>>(y-'0')&1 != 0 }

// appendReencoded decodes s once and encodes it again. In a path, where slash is true, a
// "/" stays itself, also one that came encoded; in a query a "+" is a space. The result is
// nil if s is not well formed.
func appendReencoded(dst []byte, s string, slash bool) []byte {
	for {
		run := plain(s, slash)
		for run+2 < len(s) && s[run] == '%' && escape(s[run+1], s[run+2]) && (!slash || s[run+1] != '2' || s[run+2] != 'F') {
			run += 3
			run += plain(s[run:], slash)
		}
		if dst = append(dst, s[:run]...); run == len(s) {
			return dst
		}
		c, width := decodeByte(s[run:])
		if width == 0 {
			return nil
		}
		switch {
		case c == '/' && slash:
			dst = append(dst, '/')
		case s[run] == '+' && !slash:
			dst = append(dst, "%20"...)
		default:
			dst = appendEncoded(dst, c)
		}
		s = s[run+width:]
	}
}

// appendPathS3 appends the canonical URI of an S3 request: decoded and encoded
// once, nothing cleaned. It is nil if the path is not well formed.
func appendPathS3(dst []byte, path string) []byte {
	if path == "" {
		return append(dst, '/')
	}
	if literal(path) { // as nearly all are
		return append(dst, path...)
	}
	return appendReencoded(dst, path, true)
}

// appendPathGeneric appends the canonical URI of every other service: the path
// as it was sent, already encoded, is encoded once more.
func appendPathGeneric(dst []byte, path string, keepDots bool) []byte {
	start := len(dst)
	for i := 0; i < len(path); i++ {
		if path[i] == '/' {
			dst = append(dst, '/')
		} else {
			dst = appendEncoded(dst, path[i])
		}
	}
	if !keepDots {
		dst = dst[:start+len(normalize(dst[start:]))]
	}
	if len(dst) == start {
		dst = append(dst, '/')
	}
	return dst
}

// normalize removes dot segments and empty segments from path in place, as the
// AWS clients do. A final slash stays. The path begins with a slash.
func normalize(path []byte) []byte {
	out := path[:0]
	slash := len(path) > 0 && path[len(path)-1] == '/'
	for rest, more := path, true; more; {
		var segment []byte
		segment, rest, more = bytes.Cut(rest, []byte("/"))
		switch string(segment) {
		case "", ".":
		case "..":
			out = out[:max(bytes.LastIndexByte(out, '/'), 0)]
		default:
			out = append(append(out, '/'), segment...)
		}
	}
	if slash && len(out) > 0 {
		out = append(out, '/')
	}
	return out
}

// span is where one canonical query parameter lies: name, "=", value.
type span struct{ start, equal, end int }

// scanQuery takes the parameters of a raw query one by one: p gets those that it
// knows, and h.spans the canonical form of all, decoded and encoded again. The
// signature of a presigned URL is left out, since it cannot sign itself. It
// reports false if the query is not well formed. ";" is an ordinary character.
//
// Clients send nearly every parameter as it has to be, so the query is copied
// once and parameters are taken where they are; the others are encoded again
// behind it. What ends the copy ends the last parameter, and fills up the eight
// characters that are looked at together.
func (h *hasher) scanQuery(query string) bool {
	if h.spans = h.spans[:0]; query == "" {
		return true
	}
	h.text = append(append(h.text[:0], query...), "&......."...)
	text := h.text
	for at := 0; at < len(query); at++ {
		s, canonical := nextParam(text, at)
		if at = s.end; !h.takeParam(query, s, canonical) {
			return false
		}
	}
	return true
}

// nextParam returns the parameter that begins at start and ends before an "&", and
// whether name and value are canonical. Without a "=", its equal is negative.
func nextParam(text []byte, start int) (s span, canonical bool) {
	s, canonical = span{start: start, equal: -1}, true
	for at := start; ; at += 8 {
		odd := oddities(binary.LittleEndian.Uint64(text[at:at+8]), false)
		for ; odd != 0; odd &= odd - 1 {
			i := at + bits.TrailingZeros64(odd)/8
			switch c := text[i]; {
			case c == '%' && escape(text[i+1], text[i+2]):
			case c == '&':
				s.end = i
				return s, canonical
			case c == '=' && s.equal < 0:
				s.equal = i
			case !unreserved[c]:
				canonical = false
			}
		}
	}
}

// takeParam takes the parameter at s, which is canonical but that it may lack its "=".
func (h *hasher) takeParam(query string, s span, canonical bool) bool {
	if s.start == s.end {
		return true
	}
	var name, value string
	if canonical && s.equal >= 0 {
		name, value = query[s.start:s.equal], query[s.equal+1:s.end]
	} else {
		name, value, _ = cutByte(query[s.start:s.end], '=')
		if s = h.reencode(name, value); s.end == 0 {
			return false
		}
		name = string(h.text[s.start:s.equal])
	}
	// A name that is right but for its case is an ordinary parameter here; that
	// it is refused elsewhere is no reason to leave it out.
	if h.p.add(name, value) != paramSignature || name != "X-Amz-Signature" {
		h.spans = append(h.spans, s)
	}
	return true
}

// appendQuery appends the canonical query: the parameters sorted by name and then
// by value.
func (h *hasher) appendQuery(dst []byte) []byte {
	slices.SortFunc(h.spans, h.compare)
	for i, s := range h.spans {
		if i > 0 {
			dst = append(dst, '&')
		}
		dst = append(dst, h.text[s.start:s.end]...)
	}
	return dst
}

func (h *hasher) compare(a, b span) int {
	if c := bytes.Compare(h.text[a.start:a.equal], h.text[b.start:b.equal]); c != 0 {
		return c
	}
	return bytes.Compare(h.text[a.equal:a.end], h.text[b.equal:b.end])
}

// reencode appends the canonical form of one parameter to h.text. The span is
// zero if the parameter is not well formed.
func (h *hasher) reencode(name, value string) span {
	start := len(h.text)
	text := appendReencoded(h.text, name, false)
	if text == nil {
		return span{}
	}
	equal := len(text)
	if text = appendReencoded(append(text, '='), value, false); text == nil {
		return span{}
	}
	h.text = text
	return span{start: start, equal: equal, end: len(text)}
}
