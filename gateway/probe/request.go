package probe

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/s3list"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// The contents of an object before and after a write, and the key of the source of copies, which has the new content.
const (
	oldContent, newContent = "old content", "new content"
	sourceKey              = "source"
)

const (
	requestTimeout = time.Minute
	maxResponse    = 1 << 20
	payloadHeader  = "X-Amz-Content-Sha256"
)

// headers have one value for each name.
type headers map[string]string

// request is a request for the scratch bucket.
type request struct {
	method, key string
	query       url.Values
	header      headers
	body        string
	isCut       bool // the connection closes after half of the body
}

type response struct {
	status int
	header http.Header
	body   []byte
}

// isSuccess also considers the errors that follow status 200.
func (r response) isSuccess() bool {
	return r.status < 300 && !bytes.Contains(r.body, []byte("<Error>"))
}

// texts returns the text of each XML element with that name.
func (r response) texts(name string) (all []string) {
	for decoder := xml.NewDecoder(bytes.NewReader(r.body)); ; {
		token, err := decoder.Token()
		if err != nil {
			return all
		}
		var text string
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == name && decoder.DecodeElement(&text, &start) == nil {
			all = append(all, text)
		}
	}
}

func (r response) asError() error {
	return fmt.Errorf("the S3 server returned %d %.100s", r.status, strings.Join(r.texts("Code"), " "))
}

// succeeded turns an unsuccessful response into an error.
func succeeded(r response, err error) (response, error) {
	if err == nil && !r.isSuccess() {
		err = r.asError()
	}
	return r, err
}

// call sends a request for the scratch bucket. Throttling and server errors are errors, because they reveal no behavior.
func (r *run) call(q request) (response, error) {
	if q.key != "" && (q.method == http.MethodPut || q.method == http.MethodPost) {
		r.keys = append(r.keys, q.key)
	}
	return r.send(r.bucket, q)
}

func (r *run) send(bucket string, q request) (response, error) {
	ctx, cancel := context.WithTimeout(r.ctx, requestTimeout)
	defer cancel()
	header := http.Header{payloadHeader: {sigv4.HexBody([]byte(q.body))}}
	for name, value := range q.header {
		header.Set(name, value)
	}
	out := r.NewRequest(ctx, q.method, bucket, q.key, header, strings.ReplaceAll(q.query.Encode(), "+", "%20"))
	out.ContentLength = int64(len(q.body))
	if q.isCut {
		out.Body = io.NopCloser(strings.NewReader(q.body[:len(q.body)/2]))
	} else if q.body != "" {
		out.Body = io.NopCloser(strings.NewReader(q.body))
	}
	got, err := r.Send(out)
	if err != nil {
		return response{}, err
	}
	defer got.Body.Close()
	body, err := io.ReadAll(io.LimitReader(got.Body, maxResponse))
	answer := response{got.StatusCode, got.Header, body}
	if got.StatusCode == http.StatusTooManyRequests || got.StatusCode >= 500 && got.StatusCode != http.StatusNotImplemented {
		err = answer.asError()
	}
	return answer, err
}

// sendDocument sends an XML document to a subresource.
func (r *run) sendDocument(method, key, subresource, document string) (response, error) {
	header := headers{"Content-Md5": encodeMD5(document)}
	if subresource == "lifecycle" && r.Product == compat.BuiltIn {
		header[fileprotocol.AuthorizedHeader] = "true"
	}
	return r.call(request{method: method, key: key, query: url.Values{subresource: {""}}, body: document, header: header})
}

func encodeMD5(text string) string {
	sum := md5.Sum([]byte(text))
	return base64.StdEncoding.EncodeToString(sum[:])
}

// createObject returns the key and the ETag of a new object with the old content.
func (r *run) createObject() (key, etag string, err error) {
	key = "k" + strconv.Itoa(len(r.keys))
	got, err := succeeded(r.call(request{method: http.MethodPut, key: key, body: oldContent}))
	return key, got.header.Get("ETag"), err
}

// hasContent reports whether an object exists and has the content.
func (r *run) hasContent(key, content string) (bool, error) {
	got, err := r.call(request{method: http.MethodGet, key: key})
	if err == nil && got.status != http.StatusNotFound && !got.isSuccess() {
		err = got.asError()
	}
	return string(got.body) == content, err
}

func (r *run) isListed(key string) (bool, error) {
	list, err := succeeded(r.call(request{method: http.MethodGet, query: url.Values{"list-type": {"2"}, "prefix": {key}}}))
	return slices.Contains(list.texts("Key"), key), err
}

// listVersions returns the versions and delete markers of the keys that the probe wrote, which have that prefix.
func (r *run) listVersions(prefix string) ([]s3list.Entry, error) {
	got, err := succeeded(r.call(request{method: http.MethodGet, query: url.Values{"versions": {""}, "prefix": {prefix}}}))
	if err != nil {
		return nil, err
	}
	var list s3list.Page
	err = s3list.Decode(bytes.NewReader(got.body), &list)
	return slices.DeleteFunc(append(list.Version, list.DeleteMarker...), func(v s3list.Entry) bool { return !slices.Contains(r.keys, v.Key) }), err
}

// write stores the new content under a key or deletes the key, with additional headers.
type write func(r *run, key string, header headers) (response, error)

func (r *run) put(key string, header headers) (response, error) {
	return r.call(request{method: http.MethodPut, key: key, header: header, body: newContent})
}

func (r *run) copy(key string, header headers) (response, error) {
	all := headers{"X-Amz-Copy-Source": r.bucket + "/" + sourceKey}
	for name, value := range header {
		all[name] = value
	}
	if all["X-Amz-Tagging"] != "" {
		all["X-Amz-Tagging-Directive"] = "REPLACE"
	}
	return r.call(request{method: http.MethodPut, key: key, header: all})
}

func (r *run) initiate(key string, header headers) (response, error) {
	return r.upload(key, header, nil)
}

func (r *run) complete(key string, header headers) (response, error) {
	return r.upload(key, nil, header)
}

// upload runs a multipart upload, with headers for its first and its last request. If the first requests a checksum, the part has one.
func (r *run) upload(key string, first, last headers) (response, error) {
	started, err := r.call(request{method: http.MethodPost, key: key, query: url.Values{"uploads": {""}}, header: first})
	if err != nil || !started.isSuccess() {
		return started, err
	}
	id := started.texts("UploadId")
	if len(id) != 1 {
		return started, errors.New("the S3 server returned no upload ID")
	}
	end := request{method: http.MethodPost, key: key, query: url.Values{"uploadId": id}, header: last}
	r.uploads = append(r.uploads, end)
	content := request{method: http.MethodPut, key: key, query: url.Values{"uploadId": id, "partNumber": {"1"}}, body: newContent}
	checksum := ""
	if first[algorithmHeader] != "" {
		content.header = headers{crc32Header: encodeCRC32(newContent)}
		checksum = "<ChecksumCRC32>" + encodeCRC32(newContent) + "</ChecksumCRC32>"
	}
	part, err := succeeded(r.call(content))
	if err != nil {
		return part, err
	}
	end.body = "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + part.header.Get("ETag") + "</ETag>" + checksum + "</Part></CompleteMultipartUpload>"
	completed, err := r.call(end)
	if err == nil && completed.isSuccess() {
		r.uploads = r.uploads[:len(r.uploads)-1]
	}
	return completed, err
}

func (r *run) delete(key string, header headers) (response, error) {
	return r.call(request{method: http.MethodDelete, key: key, header: header})
}

func (r *run) deleteListed(key string, header headers) (response, error) {
	return r.sendDocument(http.MethodPost, "", "delete", "<Delete><Object><Key>"+key+"</Key><ETag>"+header["If-Match"]+"</ETag></Object></Delete>")
}
