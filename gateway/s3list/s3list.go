// Package s3list parses the listings of S3 servers.
package s3list

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"
)

// Page is one response of a listing of objects, versions, multipart uploads or parts. Its keys and prefixes are decoded.
type Page struct {
	XMLName                                       xml.Name
	Contents, Version, DeleteMarker, Upload, Part []Entry
	Folders                                       []string `xml:"CommonPrefixes>Prefix"`

	IsTruncated                          bool
	NextContinuationToken, NextKeyMarker string
	NextUploadID                         string `xml:"NextUploadIdMarker"`
	NextVersionID                        string `xml:"NextVersionIdMarker"`

	// EncodingType is url if the server has honored that request. XML cannot represent some characters of keys.
	EncodingType string
	// HasInvalidKey means that a key or prefix could not be decoded, and is as the server sent it.
	HasInvalidKey bool `xml:"-"`
}

// Entry is an object, version, delete marker, multipart upload or part.
type Entry struct {
	Key, ETag, LastModified string
	VersionID               string `xml:"VersionId"`
	UploadID                string `xml:"UploadId"`
	Size, PartNumber        uint64
	IsLatest                bool
}

// Modified parses LastModified. Only callers that need the time depend on its format.
func (e *Entry) Modified() (time.Time, error) { return time.Parse(time.RFC3339, e.LastModified) }

// Decode reads a listing into a [Page] or another struct. It rejects any other document, such as an error with status 200, which would
// decode as an empty listing.
func Decode(body io.Reader, into any) error {
	decoder := xml.NewDecoder(body)
	for {
		token, err := decoder.Token()
		if err != nil {
			return err
		}
		if root, ok := token.(xml.StartElement); ok {
			if !strings.HasPrefix(root.Name.Local, "List") { // servers differ in the rest of the name
				return fmt.Errorf("the S3 server returned a document %s instead of a listing", root.Name.Local)
			}
			return decoder.DecodeElement(into, &root)
		}
	}
}

// ReadObjects reads the response to a ListObjectsV2 request with a continuation token, and returns [Page.NextToken] too.
func ReadObjects(body io.Reader, token string) (p Page, next string, err error) {
	if err := Decode(body, &p); err != nil {
		return Page{}, "", err
	}
	if p.XMLName.Local != "ListBucketResult" {
		return Page{}, "", fmt.Errorf("the S3 server returned a document %s instead of a listing of objects", p.XMLName.Local)
	}
	next, err = p.NextToken(token)
	return p, next, err
}

// Version is an entry of a listing of versions.
type Version struct {
	Entry
	IsMarker bool
}

// ReadVersions reads the response to a ListObjectVersions request. It also returns the versions and delete markers in the order of the
// document, which alone distinguishes those with the same time.
func ReadVersions(body []byte) (p Page, all []Version, err error) {
	var order struct {
		Elements []struct{ XMLName xml.Name } `xml:",any"`
	}
	for _, into := range []any{&p, &order} {
		if err := Decode(bytes.NewReader(body), into); err != nil {
			return Page{}, nil, err
		}
	}
	if len(p.Contents) > 0 {
		return Page{}, nil, errors.New("the S3 server returned a listing of objects instead of versions")
	}
	left := map[string][]Entry{"Version": p.Version, "DeleteMarker": p.DeleteMarker}
	for _, element := range order.Elements {
		if name := element.XMLName.Local; len(left[name]) > 0 {
			all = append(all, Version{left[name][0], name == "DeleteMarker"})
			left[name] = left[name][1:]
		}
	}
	return p, all, nil
}

// NextToken returns the continuation token of the next page, given that of this one. It is empty only after the last page.
func (p *Page) NextToken(token string) (string, error) {
	if !p.IsTruncated {
		return "", nil
	}
	if p.NextContinuationToken == "" || p.NextContinuationToken == token {
		return "", errors.New("the S3 server truncated the listing without a new continuation token")
	}
	return p.NextContinuationToken, nil
}

// AddVersionMarkers makes a query continue a listing of versions after this page. The zero Page adds nothing.
func (p *Page) AddVersionMarkers(query url.Values) {
	if p.NextKeyMarker != "" {
		query.Set("key-marker", p.NextKeyMarker)
	}
	if p.NextVersionID != "" {
		query.Set("version-id-marker", p.NextVersionID)
	}
}

// CheckVersionMarkers rejects a truncated page of versions that would be read again after the previous one.
func (p *Page) CheckVersionMarkers(previous *Page) error {
	if p.IsTruncated && (p.NextKeyMarker == "" || p.NextKeyMarker == previous.NextKeyMarker && p.NextVersionID == previous.NextVersionID) {
		return errors.New("the S3 server truncated the listing without a new marker")
	}
	return nil
}

// HasObjects reports whether the page has an object, a version or a delete marker.
func (p *Page) HasObjects() bool { return len(p.Contents)+len(p.Version)+len(p.DeleteMarker) > 0 }

// UnmarshalXML implements [xml.Unmarshaler].
func (p *Page) UnmarshalXML(decoder *xml.Decoder, root xml.StartElement) error {
	type fields Page
	if err := decoder.DecodeElement((*fields)(p), &root); err != nil || p.EncodingType != "url" {
		return err
	}
	for _, entries := range [][]Entry{p.Contents, p.Version, p.DeleteMarker, p.Upload} {
		for i := range entries {
			p.decodeKey(&entries[i].Key)
		}
	}
	for i := range p.Folders {
		p.decodeKey(&p.Folders[i])
	}
	p.decodeKey(&p.NextKeyMarker)
	return nil
}

func (p *Page) decodeKey(key *string) {
	if text, err := url.QueryUnescape(*key); err == nil {
		*key = text
	} else {
		p.HasInvalidKey = true
	}
}
