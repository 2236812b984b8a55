package form

import (
	"encoding/xml"
	"io"
	"net/http"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// Response wraps an answer as the Query services do:
// <XResponse><XResult>…</XResult><ResponseMetadata/></XResponse>, without a
// Result for actions that answer nothing.
type Response struct {
	Action    string
	Namespace string
	Result    any
	Id        string
}

// write writes the answer as XML. The names in it and the request id need no escapes.
func (r Response) write(e *encoder) error {
	e.WriteString("<" + r.Action + `Response xmlns="` + r.Namespace + `">`)
	if r.Result != nil {
		if err := e.xml.EncodeElement(r.Result, xml.StartElement{Name: xml.Name{Local: r.Action + "Result"}}); err != nil {
			return err
		}
	}
	e.WriteString("<ResponseMetadata><RequestId>" + r.Id + "</RequestId></ResponseMetadata></" + r.Action + "Response>")
	return nil
}

// ListOf is a list in an answer. It is written even if empty: clients of the
// Query services look for the element.
type ListOf[T any] struct {
	Member []T `xml:"member"`
}

// Listing describes records as a list in an answer.
func Listing[T, R any](records []R, describe func(R) T) ListOf[T] {
	var l ListOf[T]
	for _, r := range records {
		l.Member = append(l.Member, describe(r))
	}
	return l
}

// Stamp is an instant in an answer, left out by omitempty when unset.
type Stamp iam.Time

// MarshalText implements encoding.TextMarshaler.
func (s Stamp) MarshalText() ([]byte, error) { return []byte(iam.Time(s).ISO()), nil }

// Page is the end of every answer that comes in pages.
type Page struct {
	IsTruncated bool
	Marker      string `xml:",omitempty"`
	Count       *int   `xml:"-"` // of the matching records, if a client of /v1 requested it instead of the records
}

// EncodeDocument writes a policy document as the Get actions answer it:
// percent-encoded by RFC 3986.
func EncodeDocument(document string) string {
	const hex = "0123456789ABCDEF"
	var b strings.Builder
	for i := 0; i < len(document); i++ {
		c := document[i]
		if isWord(c) || c == '-' || c == '.' || c == '~' {
			b.WriteByte(c)
			continue
		}
		b.WriteByte('%')
		b.WriteByte(hex[c>>4])
		b.WriteByte(hex[c&15])
	}
	return b.String()
}

type TagXML struct{ Key, Value string }

// TagsXML is left out when there are no tags, as AWS does inside entities.
type TagsXML struct {
	Member []TagXML `xml:"member"`
}

func DescribeTags(tags []iam.Tag) *TagsXML {
	if len(tags) == 0 {
		return nil
	}
	l := &TagsXML{}
	for _, t := range tags {
		l.Member = append(l.Member, TagXML(t))
	}
	return l
}

func WriteText(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	io.WriteString(w, text)
}

// TagJSON is a tag in a JSON body.
type TagJSON = v1.Tag
