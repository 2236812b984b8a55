package s3list

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func wrap(elements string) string { return "<ListBucketResult>" + elements + "</ListBucketResult>" }

const truncated = "<IsTruncated>true</IsTruncated>"

var responses = []struct{ name, document, next, failure string }{
	{name: "the last page", document: wrap("")},
	{name: "a token on the last page", document: wrap("<NextContinuationToken>b</NextContinuationToken>")},
	{name: "a new token", document: wrap(truncated + "<NextContinuationToken>b</NextContinuationToken>"), next: "b"},
	{name: "a time in another format", document: wrap("<Contents><LastModified>today</LastModified></Contents>")},
	{name: "no token", document: wrap(truncated), failure: "truncated"},
	{name: "the same token", document: wrap(truncated + "<NextContinuationToken>a</NextContinuationToken>"), failure: "truncated"},
	{name: "an error with status 200", document: "<Error/>", failure: "document Error"},
	{name: "a list of buckets", document: "<ListAllMyBucketsResult/>", failure: "instead of a listing of objects"},
	{name: "a negative size", document: wrap("<Contents><Size>-1</Size></Contents>"), failure: "-1"},
	{name: "half a document", document: "<ListBucketResult><Contents/>", failure: "EOF"},
	{name: "no document", failure: "EOF"},
}

func TestOnlyTheLastPageEndsAListing(t *testing.T) {
	for _, row := range responses {
		_, next, err := ReadObjects(strings.NewReader(row.document), "a")
		if next != row.next || (err != nil) != (row.failure != "") || !strings.Contains(fmt.Sprint(err), row.failure) {
			t.Errorf("%s: got %q, %v; want %q, %q", row.name, next, err, row.next, row.failure)
		}
	}
}

func TestKeysAreDecodedOnlyIfTheServerEncodedThem(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		key := rapid.String().Draw(t, "key")
		sent := url.QueryEscape(key)
		elements := fmt.Sprintf("<NextKeyMarker>%s</NextKeyMarker><CommonPrefixes><Prefix>%[1]s</Prefix></CommonPrefixes>", sent)
		for _, name := range []string{"Contents", "Version", "DeleteMarker", "Upload"} {
			elements += fmt.Sprintf("<%s><Key>%s</Key></%[1]s>", name, sent)
		}
		for encoding, want := range map[string]string{"<EncodingType>url</EncodingType>": key, "": sent} {
			var p Page
			if err := Decode(strings.NewReader(wrap(elements+encoding)), &p); err != nil {
				t.Fatal(err)
			}
			got := []string{p.NextKeyMarker, p.Folders[0], p.Contents[0].Key, p.Version[0].Key, p.DeleteMarker[0].Key, p.Upload[0].Key}
			if p.HasInvalidKey || slices.ContainsFunc(got, func(key string) bool { return key != want }) {
				t.Fatalf("with %q: got %+v, want %q", encoding, p, want)
			}
		}
	})
}

func TestAnInvalidKeyIsReported(t *testing.T) {
	p, _, err := ReadObjects(strings.NewReader(wrap("<EncodingType>url</EncodingType><Contents><Key>100%</Key></Contents>")), "")
	if err != nil || !p.HasInvalidKey || p.Contents[0].Key != "100%" {
		t.Errorf("got %+v, %v", p, err)
	}
}

func FuzzReadObjects(f *testing.F) {
	for _, row := range responses {
		f.Add(row.document)
	}
	f.Fuzz(func(t *testing.T, document string) {
		p, next, err := ReadObjects(strings.NewReader(document), "a")
		if err == nil && (p.IsTruncated != (next != "") || next == "a") {
			t.Errorf("%+v continues at %q", p, next)
		}
	})
}

func TestVersionsKeepTheOrderOfTheDocument(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		elements := "<EncodingType>url</EncodingType>"
		var want []Version
		for i, name := range rapid.SliceOf(rapid.SampledFrom([]string{"Version", "DeleteMarker", "CommonPrefixes"})).Draw(t, "names") {
			elements += fmt.Sprintf("<%s><Key>a+%d</Key></%[1]s>", name, i)
			if name != "CommonPrefixes" {
				want = append(want, Version{Entry{Key: fmt.Sprint("a ", i)}, name == "DeleteMarker"})
			}
		}
		if _, got, err := ReadVersions([]byte(wrap(elements))); err != nil || !slices.Equal(got, want) {
			t.Fatalf("got %v, %v; want %v", got, err, want)
		}
	})
}

func TestAListingOfObjectsIsNoListingOfVersions(t *testing.T) {
	if _, _, err := ReadVersions([]byte(wrap("<Contents><Key>a</Key></Contents>"))); err == nil {
		t.Error("it was accepted")
	}
}

func FuzzReadVersions(f *testing.F) {
	f.Add([]byte(wrap("<DeleteMarker><Key>a</Key></DeleteMarker><Version><Key>a</Key></Version>")))
	f.Fuzz(func(t *testing.T, document []byte) {
		if p, all, _ := ReadVersions(document); len(all) != len(p.Version)+len(p.DeleteMarker) {
			t.Errorf("%+v has the versions %v", p, all)
		}
	})
}
