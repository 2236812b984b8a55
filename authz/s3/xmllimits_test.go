package s3

import (
	"bytes"
	"encoding/xml"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestXMLLimits(t *testing.T) {
	part := "<Part>" + strings.Repeat("<a>x</a>", 14) + "</Part>"
	for name, row := range map[string]struct {
		content    string
		isAccepted bool
	}{
		"10,000 parts":           {strings.Repeat(part, maxChildren), true},
		"10,001 parts":           {strings.Repeat("<Part/>", maxChildren+1), false},
		"many lists":             {strings.Repeat("<a>"+strings.Repeat("<b/>", 5000)+"</a>", 40), false},
		"the deepest":            {strings.Repeat("<a>", maxNesting-1), true},
		"too deep":               {strings.Repeat("<a>", maxNesting), false},
		"ends in comments":       {strings.Repeat("<a><!--</a>-->", maxNesting), false},
		"ends in attributes":     {strings.Repeat(`<a b="/>">`, maxNesting), false},
		"many attributes":        {"<a" + strings.Repeat(` b=">"`, 200) + "/>", false},
		"markup in text":         {"<![CDATA[" + strings.Repeat("<a>", 1000) + "]]>", true},
		"long text":              {strings.Repeat(`"'=>`, 10_000), true},
		"a type hides a comment": {`<!a "<!--">` + strings.Repeat("<a>", maxNesting), false},
	} {
		if err := CheckXMLLimits([]byte(`<?xml version="1.0"?><r>` + row.content + "</r>")); (err == nil) != row.isAccepted {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// compareWithParser fails if package xml finds more than the limits in an accepted document, or if a modest one is rejected.
func compareWithParser(t interface{ Fatalf(string, ...any) }, document []byte) {
	failure := CheckXMLLimits(document)
	var depth, deepest int
	var isTyped bool
	for d := xml.NewDecoder(bytes.NewReader(document)); d.InputOffset() < int64(len(document)) || depth > 0; {
		token, err := d.Token()
		if err != nil {
			isTyped = true // a malformed document can be rejected
			break
		}
		switch token.(type) {
		case xml.StartElement:
			depth++
			deepest = max(deepest, depth)
		case xml.EndElement:
			depth--
		case xml.Directive:
			isTyped = true
		}
	}
	if failure == nil && deepest > maxNesting || failure != nil && deepest <= maxNesting && !isTyped && len(document) <= maxTagBytes {
		t.Fatalf("%q has the depth %d, and the result is %v", document, deepest, failure)
	}
}

func TestXMLLimitsAgreeWithTheParser(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"<a>", "<a>", "</a>", "<a/>", `<a b='/>'>`, `<a b="'"/>`, "<!--</a>-->", "<![CDATA[<a>]]>", "<?a </a> ?>", "<!--", "-->", `"`, ">"})
	rapid.Check(t, func(t *rapid.T) {
		document := strings.Repeat("<a>", maxNesting-2) + strings.Join(rapid.SliceOf(pieces).Draw(t, "pieces"), "")
		compareWithParser(t, []byte(document+strings.Repeat("</a>", rapid.IntRange(12, 18).Draw(t, "ends"))))
	})
}

func FuzzXMLLimits(f *testing.F) {
	f.Add([]byte(strings.Repeat("<a b='>'>", maxNesting) + "<!--x--><![CDATA[y]]><?z?>"))
	f.Fuzz(func(t *testing.T, document []byte) { compareWithParser(t, document) })
}
