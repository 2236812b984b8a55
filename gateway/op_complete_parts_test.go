package gateway

import (
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz/sigv4"
)

type listedParts struct {
	Part []struct{ PartNumber, ETag string }
}

// formatPartList returns the longest list that clients send: indented, and with SHA-512.
func formatPartList(parts int) string {
	var list strings.Builder
	for n := 1; n <= parts; n++ {
		fmt.Fprintf(&list, "\n    <Part>\n        <ETag>&quot;%032d&quot;</ETag>\n        <PartNumber>%d</PartNumber>\n        <ChecksumSHA512>%088d</ChecksumSHA512>\n    </Part>", n, n, n)
	}
	return `<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">` + list.String() + "</CompleteMultipartUpload>"
}

func TestACompletionListsChecksumsOnlyWhereThePartsHadThem(t *testing.T) {
	t.Parallel()
	as, list := user(t, "uploader", everything), formatPartList(10_000)
	for _, hasChecksums := range []bool{false, true} {
		behind := &server{}
		url := front(t, behind, func(c *Config) { c.Trailers = &hasChecksums })
		r := request(t, as, "POST", url, "/bucket/k?uploadId=u", sigv4.HexBody([]byte(list)), strings.NewReader(list), "X-Amz-Checksum-Crc32", "AAAAAA==")
		if status, text := send(t, r); status != http.StatusOK {
			t.Fatalf("%d %s", status, text)
		}
		got := behind.got[0]
		if strings.Contains(got.body, "Checksum") != hasChecksums || (got.header.Get("X-Amz-Checksum-Crc32") != "") != hasChecksums {
			t.Errorf("checksums: %v, but the server got %v and %.300s", hasChecksums, got.header, got.body)
		}
		expectSameParts(t, []byte(list), []byte(got.body))
	}
}

func TestAnAlteredCompletionReachesNoServer(t *testing.T) {
	t.Parallel()
	as, list := user(t, "uploader", everything), formatPartList(2)
	for name, r := range map[string]func(url string) *http.Request{
		"a wrong hash, without Content-Length": func(url string) *http.Request {
			r := request(t, as, "POST", url, "/bucket/k?uploadId=u", sigv4.HexBody([]byte(formatPartList(3))), io.MultiReader(strings.NewReader(list)))
			r.ContentLength = -1
			return r
		},
		"a wrong Content-MD5": func(url string) *http.Request {
			return request(t, as, "POST", url, "/bucket/k?uploadId=u", sigv4.UnsignedPayload, strings.NewReader(list), "Content-Md5", "XUFAKrxLKna5cZ2REBfFkg==")
		},
		"malformed XML": func(url string) *http.Request {
			return request(t, as, "POST", url, "/bucket/k?uploadId=u", sigv4.UnsignedPayload, strings.NewReader(list[:len(list)-1]))
		},
	} {
		behind := &server{}
		if status, text := send(t, r(front(t, behind))); status != http.StatusBadRequest || len(behind.got)+behind.refused > 0 {
			t.Errorf("%s: %d %s", name, status, text)
		}
	}
}

type errorReporter interface{ Errorf(string, ...any) }

func expectSameParts(t errorReporter, sent, forwarded []byte) {
	var want, got listedParts
	if xml.Unmarshal(sent, &want) != nil {
		return
	}
	if err := xml.Unmarshal(forwarded, &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%.300q became %.300q: %v", sent, forwarded, err)
	}
}

func TestRemovingChecksumsKeepsTheParts(t *testing.T) {
	element := rapid.SampledFrom([]string{"<ETag>&#34;a&#34;</ETag>", "<ETag><![CDATA[<b>]]></ETag>", "<PartNumber>7</PartNumber>", "<ChecksumCRC32/>",
		`<s3:ChecksumSHA1 xmlns:s3="x">c</s3:ChecksumSHA1>`, "<ChecksumCRC32C\n>d</ChecksumCRC32C >", "<!-- Checksum -->", "</Part><Part>"})
	rapid.Check(t, func(t *rapid.T) {
		list := []byte("<CompleteMultipartUpload><Part>" + strings.Join(rapid.SliceOf(element).Draw(t, "elements"), "") + "</Part></CompleteMultipartUpload>")
		got, err := removePartChecksums(list)
		if err != nil || strings.Contains(string(got), "Checksum") {
			t.Fatalf("%s: %v", got, err)
		}
		expectSameParts(t, list, got)
	})
}

func FuzzRemovePartChecksums(f *testing.F) {
	f.Add([]byte(formatPartList(2)))
	f.Fuzz(func(t *testing.T, list []byte) {
		if got, err := removePartChecksums(list); err == nil {
			expectSameParts(t, list, got)
		}
	})
}
