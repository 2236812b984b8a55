package pemfile

import (
	"bytes"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/doorward/doorward/internal/textfile"
)

var beginMarker = []byte("-----BEGIN ")

// decode returns the text of a PEM file, which may be several files joined. Package pem silently skips a block that it
// cannot read, which would leave an authority untrusted or a chain incomplete, so decode reports the first such block as skipped.
func decode(raw []byte) (text []byte, skipped, err error) {
	if text, err = textfile.Decode(raw); err != nil {
		return nil, nil, err
	}
	text = bytes.ReplaceAll(text, []byte("\ufeff"), nil)
	// The first of two joined files may lack its final newline.
	text = bytes.ReplaceAll(text, []byte("----------BEGIN "), []byte("-----\n-----BEGIN "))
	if bytes.Contains(raw, beginMarker) && raw[0] >= 0xFE {
		return text, errors.New("it joins files in UTF-16 and UTF-8: save each as UTF-8, then join them"), nil
	}
	return text, checkBlocks(text), nil
}

// checkBlocks verifies that each BEGIN line starts a complete block.
func checkBlocks(text []byte) error {
	var starts []int
	offset := 0
	for line := range bytes.Lines(text) {
		if bytes.HasPrefix(bytes.TrimLeft(line, " \t"), beginMarker) {
			starts = append(starts, offset)
		}
		offset += len(line)
	}
	starts = append(starts, len(text))
	for i, start := range starts[:len(starts)-1] {
		if block, _ := pem.Decode(text[start:starts[i+1]]); block == nil || isTruncatedCertificate(block) {
			return fmt.Errorf("line %d: the PEM block that begins here is incomplete, indented or damaged: copy it again, or remove it", textfile.PositionOf(text, start).Line)
		}
	}
	return nil
}

// isTruncatedCertificate checks only the outer structure: bundles of public authorities contain certificates that package x509 rejects.
func isTruncatedCertificate(block *pem.Block) bool {
	if block.Type != "CERTIFICATE" {
		return false
	}
	_, err := asn1.Unmarshal(block.Bytes, new(asn1.RawValue))
	return err != nil
}
