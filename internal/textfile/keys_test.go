package textfile

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"

	"pgregory.net/rapid"
)

// textOfKeys is the text from which the keys of existing stores are derived. It must never change.
func textOfKeys(raw []byte) string {
	text := strings.TrimPrefix(string(raw), "\ufeff")
	for mark, order := range map[string]binary.ByteOrder{"\xff\xfe": binary.LittleEndian, "\xfe\xff": binary.BigEndian} {
		if strings.HasPrefix(string(raw), mark) {
			var units []uint16
			for at := 2; at+1 < len(raw); at += 2 {
				units = append(units, order.Uint16(raw[at:]))
			}
			text = string(utf16.Decode(units))
		}
	}
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	return strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\n\ufeff", "\n")
}

// checkSameText ignores replacement characters, of which decoders return different numbers for broken surrogates.
func checkSameText(t interface{ Fatalf(string, ...any) }, raw []byte) {
	got, err := Decode(raw)
	want := textOfKeys(raw)
	if err == nil && strings.ReplaceAll(string(got), "\ufffd", "") != strings.ReplaceAll(want, "\ufffd", "") {
		t.Fatalf("%q is read as %q, but keys are derived from %q", raw, got, want)
	}
	if err == nil && strings.Contains(want, "\x00") { // release 0.21 took it for UTF-16, or removed the NULs
		t.Fatalf("%q is accepted as %q", raw, got)
	}
}

func TestAFileYieldsTheTextOfItsKeyOrAnError(t *testing.T) {
	pieces := []string{"\ufeff", "\xff\xfe", "\xfe\xff", "a", "a\x00", "\x00a", "\x00", "\r", "\n", "\r\x00", "\n\x00", " ", "ö", "\xf6", "\x3d\xd8\x00\xde"}
	rapid.Check(t, func(r *rapid.T) {
		checkSameText(r, []byte(strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 6).Draw(r, "pieces"), "")))
	})
}
