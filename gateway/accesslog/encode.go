package accesslog

import (
	"bytes"
	"strconv"
	"time"
	"unicode/utf8"

	v1 "github.com/doorward/doorward/api/v1"
)

// Events are encoded by hand, because each request pays for it and package json allocates. The fixed form of a line also lets a search
// filter it without decoding.

// timeLayout has a fixed width, so that times compare as text.
const timeLayout = "2006-01-02T15:04:05.000000000Z"

// linePrefix precedes the time in every line.
const linePrefix = `{"time":"`

func formatTime(t time.Time) string { return string(appendTime(nil, t)) }

func appendTime(b []byte, t time.Time) []byte {
	t = t.UTC()
	year, month, day := t.Date()
	hour, minute, second := t.Clock()
	b = append(b, timeLayout...)
	text := b[len(b)-len(timeLayout):]
	putDigits(text[0:4], year)
	putDigits(text[5:7], int(month))
	putDigits(text[8:10], day)
	putDigits(text[11:13], hour)
	putDigits(text[14:16], minute)
	putDigits(text[17:19], second)
	putDigits(text[20:29], t.Nanosecond())
	return b
}

func putDigits(text []byte, n int) {
	for i, rest := len(text)-1, uint(n); i >= 0; i, rest = i-1, rest/10 {
		text[i] = '0' + byte(rest%10)
	}
}

// appendEvent appends the line of an event. It writes at instead of e.Time.
func appendEvent(b []byte, at time.Time, e *v1.AccessEvent) []byte {
	b = append(appendTime(append(b, linePrefix...), at), '"')
	b = appendText(b, `,"type":"`, e.Type)
	b = appendText(b, principalField, string(e.Principal))
	b = appendText(b, accessKeyField, string(e.AccessKey))
	b = appendText(b, `,"remote":"`, e.Remote)
	b = appendText(b, `,"method":"`, e.Method)
	b = appendText(b, `,"action":"`, e.Action)
	b = appendText(b, bucketField, e.Bucket)
	b = appendText(b, keyField, e.Key)
	b = strconv.AppendInt(append(b, `,"status":`...), int64(e.Status), 10)
	b = appendText(b, `,"id":"`, e.ID)
	b = strconv.AppendInt(append(b, `,"received":`...), e.Received, 10)
	b = strconv.AppendInt(append(b, `,"sent":`...), e.Sent, 10)
	b = strconv.AppendInt(append(b, `,"took_ns":`...), e.Took, 10)
	b = appendOptional(b, operationField, e.Operation)
	b = appendOptional(b, `,"owner":"`, string(e.Owner))
	b = appendOptional(b, parentField, string(e.Parent))
	b = appendOptional(b, `,"session":"`, e.Session)
	b = appendOptional(b, `,"version":"`, e.Version)
	if e.DeleteMarker {
		b = append(b, `,"delete_marker":true`...)
	}
	b = appendOptional(b, `,"copy_source":"`, e.CopySource)
	b = appendOptional(b, `,"tls":"`, e.TLS)
	b = appendOptional(b, `,"user_agent":"`, e.UserAgent)
	b = appendOptional(b, `,"code":"`, string(e.Code))
	b = appendOptional(b, `,"reason":"`, e.Reason)
	if e.Broken {
		b = append(b, `,"broken":true`...)
	}
	b = appendOptional(b, principalIDField, string(e.PrincipalID))
	b = appendOptional(b, originField, string(e.Origin))
	b = appendOptional(b, originIDField, string(e.OriginID))
	b = appendOptional(b, issuersField, e.Issuers)
	b = appendOptional(b, `,"auth":"`, e.Auth)
	if e.Size != 0 {
		b = strconv.AppendInt(append(b, `,"size":`...), e.Size, 10)
	}
	b = appendOptional(b, `,"deletion":"`, e.Deletion)
	b = appendOptional(b, `,"source_identity":"`, e.SourceIdentity)
	if e.Prefix != nil {
		b = appendText(b, prefixField, *e.Prefix)
	}
	b = appendOptional(b, `,"delimiter":"`, e.Delimiter)
	return append(b, "}\n"...)
}

// The fields that a search filters by. None of these texts can occur inside a value, whose quotes are escaped.
const (
	principalField = `,"principal":"`
	accessKeyField = `,"access_key":"`
	bucketField    = `,"bucket":"`
	keyField       = `,"key":"`
	parentField    = `,"parent":"`
	operationField = `,"operation":"`
	prefixField    = `,"prefix":"`

	principalIDField = `,"principal_id":"`
	originField      = `,"origin":"`
	originIDField    = `,"origin_id":"`
	issuersField     = `,"issuers":"`
)

func appendText(b []byte, field, value string) []byte {
	return append(appendEscaped(append(b, field...), value), '"')
}

func appendOptional(b []byte, field, value string) []byte {
	if value == "" {
		return b
	}
	return appendText(b, field, value)
}

// isPlain reports whether none of eight bytes is a control character, a quote, a backslash or outside ASCII.
func isPlain(s string) bool {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	w := uint64(s[7])<<56 | uint64(s[6])<<48 | uint64(s[5])<<40 | uint64(s[4])<<32 | uint64(s[3])<<24 | uint64(s[2])<<16 | uint64(s[1])<<8 | uint64(s[0])
	return (w|(w-ones*' ')|((w^ones*'"')-ones)|((w^ones*'\\')-ones))&highs == 0
}

// appendEscaped appends the content of a JSON string. Invalid UTF-8 becomes U+FFFD.
func appendEscaped(b []byte, s string) []byte {
	n := 0
	for len(s)-n >= 8 && isPlain(s[n:n+8]) {
		n += 8
	}
	for n < len(s) && ' ' <= s[n] && s[n] < utf8.RuneSelf && s[n] != '"' && s[n] != '\\' {
		n++
	}
	b = append(b, s[:n]...)
	for _, r := range s[n:] {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r < ' ' || r == '\u2028' || r == '\u2029':
			const hex = "0123456789abcdef"
			b = append(b, '\\', 'u', hex[r>>12], hex[r>>8&15], hex[r>>4&15], hex[r&15])
		default:
			b = utf8.AppendRune(b, r)
		}
	}
	return b
}

// findValue returns the still escaped value of a text field, or nil if the line does not have the field.
func findValue(line []byte, field string) []byte {
	_, rest, _ := bytes.Cut(line, []byte(field))
	for i := 0; i < len(rest); i++ {
		switch rest[i] {
		case '\\':
			i++
		case '"':
			return rest[:i]
		}
	}
	return nil
}

// findTime returns the time of a line, or nil if the line is not an event.
func findTime(line []byte) []byte {
	if rest, ok := bytes.CutPrefix(line, []byte(linePrefix)); ok && len(rest) > len(timeLayout) {
		return rest[:len(timeLayout)]
	}
	return nil
}
