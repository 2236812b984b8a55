package gateway

import (
	"encoding/xml"
	"reflect"
	"strings"
	"testing"
)

// FuzzListsOfBuckets holds that lists are read and written as package xml does it.
func FuzzListsOfBuckets(f *testing.F) {
	const one = "<Bucket><Name>one</Name><CreationDate>2026-12-22T05:11:34.000Z</CreationDate></Bucket>"
	for _, of := range []string{
		"", "<Buckets/>", "<Buckets>" + one + "</Buckets>", "<Buckets>" + strings.Repeat(one, 3) + "</Buckets><Prefix>o</Prefix>",
		"<Buckets>" + one + "<Bucket><CreationDate>x</CreationDate><Name>t&amp;wo</Name></Bucket>" + one + "</Buckets>",
		"<Buckets>" + one + "<Bucket><Name>two</Name><BucketRegion>eu</BucketRegion></Bucket>\n" + one + "</Buckets>",
		"<Buckets>" + one + "<Bucket><Name a='b'>two</Name></Bucket><Bucket><More><Name>no</Name></More></Bucket></Buckets>",
		"<Other><Buckets>" + one + one + "</Buckets></Other>", "<!--<Buckets>" + one + one + "</Buckets>-->", "<Buckets>" + one + "<Bucket><Name>cut",
		"<Buckets>" + one + "<Bucket></Bucket><Bucket>text</Bucket><Bucket><Name></Name></Bucket></Buckets>",
	} {
		f.Add(xml.Header + "<ListAllMyBucketsResult><Owner><ID>me</ID></Owner>" + of + "</ListAllMyBucketsResult>")
	}
	f.Fuzz(func(t *testing.T, text string) {
		var got, want buckets
		err, wantErr := got.read([]byte(text)), xml.Unmarshal([]byte(text), &want)
		if (err != nil) != (wantErr != nil) {
			t.Fatalf("%q: %v, want %v", text, err, wantErr)
		}
		if err != nil {
			return
		}
		if len(got.Buckets) != len(want.Buckets) || len(want.Buckets) > 0 && !reflect.DeepEqual(got, want) {
			t.Fatalf("%q: %+v, want %+v", text, got, want)
		}
		written, err := got.text()
		marshalled, wantErr := xml.Marshal(want)
		if (err != nil) != (wantErr != nil) || err == nil && string(written) != xml.Header+string(marshalled) {
			t.Errorf("%q is written as\n%s, %v, want\n%s, %v", text, written, err, marshalled, wantErr)
		}
	})
}
