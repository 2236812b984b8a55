package gateway

import (
	"bytes"
	"encoding/xml"
	"slices"
	"strings"
)

// Package xml takes ten times as long to process a bucket list as the sidecar takes to authorize it. This file is a fast
// path: it parses and writes Bucket elements in the plain form that S3 servers use, and leaves the rest of the document
// to package xml. For 2,000 buckets, this saves 75% of the gateway's time.

// bucketsPlaceholder is a placeholder for the buckets in plain form while package xml parses the rest of the list.
const bucketsPlaceholder = "<Bucket><Name>\u2026</Name></Bucket>"

// read parses a ListBuckets response.
func (l *buckets) read(text []byte) error {
	plain, around := cutPlain(string(text))
	if len(plain) == 0 || bytes.Contains(text, []byte("\u2026")) {
		return xml.Unmarshal(text, l)
	}
	if err := xml.Unmarshal([]byte(around), l); err != nil {
		return err
	}
	at := slices.IndexFunc(l.Buckets, func(b listedBucket) bool { return b.Name == "\u2026" })
	if at < 0 { // the elements were not part of the list, for example inside an XML comment
		*l = buckets{}
		return xml.Unmarshal(text, l)
	}
	l.Buckets = slices.Replace(l.Buckets, at, at+1, plain...)
	return nil
}

// cutPlain parses the leading buckets that are in plain form, and returns them and the text with [bucketsPlaceholder] in their place.
func cutPlain(text string) (plain []listedBucket, around string) {
	before, rest, _ := strings.Cut(text, "<Buckets>")
	for {
		b, behind, ok := plainBucket(rest)
		if !ok {
			return plain, before + "<Buckets>" + bucketsPlaceholder + rest
		}
		plain, rest = append(plain, b), behind
	}
}

// plainBucket parses a Bucket element whose children contain only printable ASCII text without entities.
func plainBucket(text string) (b listedBucket, rest string, ok bool) {
	rest, ok = strings.CutPrefix(text, "<Bucket>")
	for ok && !strings.HasPrefix(rest, "</Bucket>") {
		var name, value string
		if rest, ok = strings.CutPrefix(rest, "<"); !ok {
			break
		}
		name, rest, _ = strings.Cut(rest, ">")
		value, rest, _ = strings.Cut(rest, "<")
		if rest, ok = strings.CutPrefix(rest, "/"+name+">"); !ok || strings.ContainsFunc(value, isNotPlain) {
			return b, text, false
		}
		switch name {
		case "Name":
			b.Name = value
		case "CreationDate":
			b.CreationDate = value
		case "BucketRegion":
			b.BucketRegion = value
		default:
			return b, text, false
		}
	}
	return b, strings.TrimPrefix(rest, "</Bucket>"), ok
}

func isNotPlain(r rune) bool { return r < ' ' || r > '~' || r == '&' || r == '>' }

// text returns the list as the XML of a ListBuckets response.
func (l buckets) text() ([]byte, error) {
	all := l.Buckets
	l.Buckets = nil
	around, err := xml.Marshal(l)
	if err != nil {
		return nil, err
	}
	const open, end = "<Buckets>", "</Buckets>"
	before, behind, _ := bytes.Cut(around, []byte(open+end))
	var b bytes.Buffer
	b.WriteString(xml.Header)
	b.Write(before)
	b.WriteString(open)
	for i := range all {
		b.WriteString("<Bucket>")
		writeElement(&b, "Name", all[i].Name)
		writeElement(&b, "CreationDate", all[i].CreationDate)
		if all[i].BucketRegion != "" {
			writeElement(&b, "BucketRegion", all[i].BucketRegion)
		}
		b.WriteString("</Bucket>")
	}
	b.WriteString(end)
	b.Write(behind)
	return b.Bytes(), nil
}

func writeElement(b *bytes.Buffer, name, value string) {
	for _, part := range []string{"<", name, ">"} {
		b.WriteString(part)
	}
	_ = xml.EscapeText(b, []byte(value)) // writes to a bytes.Buffer cannot fail
	for _, part := range []string{"</", name, ">"} {
		b.WriteString(part)
	}
}
