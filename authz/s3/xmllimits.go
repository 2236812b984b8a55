package s3

import (
	"bytes"
	"encoding/xml"
	"io"

	"github.com/doorward/doorward/iam"
)

// Package xml needs about a hundred bytes for each element, attribute and level, of which a client can send one in three bytes.
// These limits fit every document of S3. The largest is a completion with 10,000 parts and all of their checksums.
const (
	maxChildren    = 10_000
	maxAllElements = 16 * maxChildren
	maxNesting     = 16
	maxTagBytes    = 1 << 10
)

// DecodeXML is [xml.Unmarshal] for a document from a client.
func DecodeXML(document []byte, value any) error {
	if err := CheckXMLLimits(document); err != nil {
		return err
	}
	return xml.Unmarshal(document, value)
}

// opaqueMarkup has the start and the end of the markup whose content is no markup.
var opaqueMarkup = [...][2][]byte{{[]byte("!--"), []byte("-->")}, {[]byte("![CDATA["), []byte("]]>")}, {[]byte("?"), []byte("?>")}}

// CheckXMLLimits rejects a document whose parsing would take much more memory than its size. It leaves the syntax to the parser.
func CheckXMLLimits(document []byte) error {
	var children [maxNesting + 1]int // of each open element
	var depth, elements int
	for rest := document; ; {
		_, rest, _ = bytes.Cut(rest, []byte("<"))
		if len(rest) == 0 {
			return nil
		}
		if after, isOpaque := skipOpaque(rest); isOpaque {
			rest = after
			continue
		}
		length := measureTag(rest)
		switch {
		case rest[0] == '!':
			return iam.Errorf(MalformedXML, "document contains a document type")
		case length > maxTagBytes:
			return iam.Errorf(MalformedXML, "document has a tag of more than %d bytes", maxTagBytes)
		case rest[0] == '/':
			depth = max(depth-1, 0)
		case children[depth] == maxChildren:
			return iam.Errorf(MalformedXML, "document has a list of more than %d elements", maxChildren)
		case depth == maxNesting || elements == maxAllElements:
			return iam.Errorf(MalformedXML, "document has too many or too deeply nested elements")
		default:
			elements++
			children[depth]++
			if !bytes.HasSuffix(rest[:length], []byte("/>")) {
				depth++
				children[depth] = 0
			}
		}
		rest = rest[length:]
	}
}

// skipOpaque takes the text after a <.
func skipOpaque(text []byte) (rest []byte, isOpaque bool) {
	if text[0] != '!' && text[0] != '?' {
		return nil, false
	}
	for _, markup := range opaqueMarkup {
		if content, ok := bytes.CutPrefix(text, markup[0]); ok {
			_, rest, _ = bytes.Cut(content, markup[1])
			return rest, true
		}
	}
	return nil, false
}

// measureTag takes the text after a <, and returns its length up to and including the first > outside quotes.
func measureTag(text []byte) int {
	var quote byte
	for i, c := range text {
		switch {
		case quote == 0 && c == '>':
			return i + 1
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case c == quote:
			quote = 0
		}
	}
	return len(text)
}

// CheckWholeXML is [CheckXMLLimits] for a document that is stored. It also rejects the text and the further elements around the
// root, which [xml.Unmarshal] ignores.
func CheckWholeXML(document []byte) error {
	if err := CheckXMLLimits(document); err != nil {
		return err
	}
	decoder := xml.NewDecoder(bytes.NewReader(bytes.TrimPrefix(document, []byte("\ufeff"))))
	for hasRoot := false; ; {
		token, err := decoder.Token()
		text, _ := token.(xml.CharData)
		_, isElement := token.(xml.StartElement)
		switch {
		case err == io.EOF:
			return nil
		case !blank(text), isElement && hasRoot:
			return iam.Errorf(MalformedXML, "document has content outside its root")
		case isElement:
			hasRoot = true
			err = decoder.Skip()
		}
		if err != nil {
			return iam.Errorf(MalformedXML, "document is not well-formed: %.200v", err)
		}
	}
}
