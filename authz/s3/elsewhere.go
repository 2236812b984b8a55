package s3

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"strings"
)

// allObjects is every object of every bucket.
var allObjects = Place{Resource: arnPrefix + "*/*", Bucket: "*", Key: "*"}

// NeedEverywhere is for callers that forward a body without inspecting it. If the body can make the server write to other
// buckets, and is not known to name none, NeedEverywhere adds the requirement that the caller can write to every bucket.
func (r *Result) NeedEverywhere() {
	if !r.Operation.Has(WritesElsewhere) {
		return
	}
	if r.request.HasBody {
		if names, err := Targets(r.request.Body); err == nil && len(names) == 0 {
			return
		}
	}
	r.Needs = append(r.Needs, Need{Action: PutObject, Place: &allObjects})
}

// bucketElements are the XML elements that contain a bucket name.
var bucketElements = map[string]bool{"TargetBucket": true, "Bucket": true, "BucketName": true}

// Targets returns the buckets that the document of such an operation names. MinIO's own target ARNs are skipped, because only
// its administrator can define them.
func Targets(document []byte) (names []string, err error) {
	if err := CheckXMLLimits(document); err != nil {
		return nil, err
	}
	d := xml.NewDecoder(bytes.NewReader(document))
	for open := [][]byte{nil}; ; { // the text of each open element; elements can be nested
		last := len(open) - 1
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return names, nil
		} else if err != nil {
			return nil, err
		}
		switch t := token.(type) {
		case xml.StartElement:
			open = append(open, nil)
		case xml.CharData:
			open[last] = append(open[last], t...)
		case xml.EndElement:
			name := string(bytes.TrimSpace(open[last]))
			open = open[:last]
			if name != "" && bucketElements[t.Name.Local] && !strings.HasPrefix(name, "arn:minio:") {
				names = append(names, name[strings.LastIndexByte(name, ':')+1:])
			}
		}
	}
}
