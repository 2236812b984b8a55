package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

// Read returns the text of a file of up to most bytes.
func Read(name string, most int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := ReadFrom(f, most)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// ReadFrom returns all of r, up to most bytes, as text.
func ReadFrom(r io.Reader, most int64) ([]byte, error) {
	raw, err := io.ReadAll(io.LimitReader(r, most+1))
	if err != nil {
		return nil, err
	}
	if int64(len(raw)) > most {
		return nil, fmt.Errorf("it has more than %d bytes", most)
	}
	return Decode(raw)
}

// The beginnings of files.
var (
	markUTF8  = []byte{0xEF, 0xBB, 0xBF}
	markUTF32 = [][]byte{{0xFF, 0xFE, 0, 0}, {0, 0, 0xFE, 0xFF}}
	packed    = []struct {
		magic []byte
		what  string
	}{
		{[]byte{0x1F, 0x8B}, "it is compressed with gzip: unpack it first"},
		{[]byte("PK\x03\x04"), "it is a ZIP archive or a workbook, not a text file: unpack it, or save the sheet as CSV"},
		{[]byte("\xD0\xCF\x11\xE0"), "it is an Excel workbook, not a text file: save the sheet as CSV"},
		{[]byte("%PDF-"), "it is a PDF document, not a text file"},
	}
)

// Decode returns a file's text as UTF-8 with \n at the end of lines, without
// byte-order marks, and without the NULs that some programs fill a file up with.
//
// A text in a code page is returned as it is. Formats that may hold names ask [Valid]; in
// others, such as certificates, only comments have such characters.
func Decode(raw []byte) ([]byte, error) {
	for _, p := range packed {
		if bytes.HasPrefix(raw, p.magic) {
			return nil, errors.New(p.what)
		}
	}
	text, err := toUTF8(raw)
	if err != nil {
		return nil, err
	}
	text = bytes.TrimRight(text, "\x00")
	if at := bytes.IndexByte(text, 0); at >= 0 {
		return nil, fmt.Errorf("%s: there is a NUL character: it is not a text file, or is damaged", PositionOf(text, at))
	}
	// Files that were joined have the mark of each at the start of a line.
	return bytes.ReplaceAll(plainLines(text), []byte("\n\ufeff"), []byte("\n")), nil
}

func toUTF8(raw []byte) ([]byte, error) {
	for _, mark := range markUTF32 {
		if bytes.HasPrefix(raw, mark) {
			return nil, errors.New("it is in UTF-32: save it as UTF-8")
		}
	}
	if text, marked := bytes.CutPrefix(raw, markUTF8); marked {
		return text, nil
	}
	order, wide := wideOrder(raw)
	if !wide {
		return raw, nil
	}
	if len(raw)%2 != 0 {
		return nil, errors.New("it is in UTF-16 and ends within a character: it was cut off")
	}
	return unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(raw)
}

// wideOrder reports whether a text is in UTF-16, and in which order if it has no mark.
// Without one, the first two characters tell: in a file of ours they are ASCII, and no
// other encoding has NULs between them.
func wideOrder(raw []byte) (unicode.Endianness, bool) {
	if len(raw) < 2 {
		return unicode.LittleEndian, false
	}
	switch a, b := raw[0], raw[1]; {
	case a == 0xFE && b == 0xFF, a == 0xFF && b == 0xFE:
		return unicode.LittleEndian, true
	case len(raw) < 4:
		return unicode.LittleEndian, false
	case a == 0 && b != 0 && raw[2] == 0 && raw[3] != 0:
		return unicode.BigEndian, true
	}
	return unicode.LittleEndian, raw[0] != 0 && raw[1] == 0 && raw[2] != 0 && raw[3] == 0
}

// Valid reports whether a text is UTF-8, and the error where it is not. Which code page
// it is in then cannot be told from the bytes.
func Valid(text []byte) error {
	if utf8.Valid(text) {
		return nil
	}
	at := 0
	for {
		r, size := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && size == 1 {
			return fmt.Errorf("%s: the character of byte 0x%X is not UTF-8: save the file as UTF-8", PositionOf(text, at), text[at])
		}
		at += size
	}
}

// plainLines ends lines with \n. A lone \r ends one only in a file that has no \n, as
// old programs on the Mac write it.
func plainLines(text []byte) []byte {
	if !bytes.Contains(text, []byte("\r")) {
		return text
	}
	if !bytes.Contains(text, []byte("\n")) {
		return bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
}

// Position is a place in a text, as editors count: lines and characters from 1.
type Position struct{ Line, Column int }

// PositionOf returns the position of the byte at an offset.
func PositionOf(text []byte, at int) Position {
	before := text[:min(max(at, 0), len(text))]
	line := bytes.LastIndexByte(before, '\n') + 1
	return Position{bytes.Count(before, []byte("\n")) + 1, utf8.RuneCount(before[line:]) + 1}
}

func (p Position) String() string { return fmt.Sprintf("line %d, column %d", p.Line, p.Column) }
