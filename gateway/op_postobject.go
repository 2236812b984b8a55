package gateway

import (
	"encoding/xml"
	"io"
	"maps"
	"net/http"
	"net/textproto"
	"net/url"
	"os"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
)

// recorder retains the bytes of a form that are read before its file.
type recorder struct {
	from io.Reader
	read []byte
	done bool
}

func (r *recorder) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if !r.done {
		r.read = append(r.read, p[:n]...)
	}
	return n, err
}

// readForm reads the fields of a browser form, which hold the credential and the key.
func (x *exchange) readForm() ([]byte, error) {
	head := &recorder{from: x.in.Body}
	posted, err := sigv4.ReadForm(&x.signedRequest, head)
	x.form, head.done = posted, true
	return head.read, err
}

// uploadForm stores the file of a form with PutObject, because some servers do not support POST uploads. The file is
// spooled to disk until its length is known and checked against the form's policy.
func (x *exchange) uploadForm() error {
	if x.in.ContentLength < 0 {
		return errLength
	}
	file, err := os.CreateTemp("", "doorward-form-")
	if err != nil {
		return err
	}
	defer file.Close()
	if err := os.Remove(file.Name()); err != nil { // the file remains usable while it is open
		return err
	}
	content, err := x.form.Trusted()
	if err != nil {
		return err
	}
	header := x.buildHeader()
	if _, err := buildQuery(x.in.Method, x.in.URL.RawQuery, header); err != nil {
		return err
	}
	maps.DeleteFunc(header, func(name string, _ []string) bool {
		return !formRequestHeaders[name] && !strings.HasPrefix(name, "X-Amz-")
	})
	dropChecksums(header) // they cover the form, not the file
	if err := copyFormFields(x.form, header); err != nil {
		return err
	}
	length, err := io.Copy(file, &checksumReader{from: content, sums: headerChecksums(header)})
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		return err
	}
	x.formSize = length
	dropACL(header)
	if !x.server.checksums {
		dropChecksums(header)
	}
	header[contentSum] = []string{sigv4.UnsignedPayload}
	out := x.newBackendRequest(http.MethodPut, x.decision.Bucket, x.decision.Key, header, "")
	out.Body, out.ContentLength = io.NopCloser(file), length
	if length == 0 {
		out.Body = http.NoBody
	}
	response, err := x.forward(out)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return x.relayResponse(response)
	}
	response.Body.Close()
	return x.writeFormResponse(response)
}

// formRequestHeaders are the headers of a form's request that are forwarded: they identify the sender or were
// authorized. Other headers describe the form or the desired response, and would be applied to the object. X-Amz-*
// headers are forwarded too: only an unsigned form is allowed to have them, and they were authorized.
var formRequestHeaders = map[string]bool{
	"If-Match": true, "If-None-Match": true, "If-Unmodified-Since": true,
	"Origin": true, "Referer": true, "User-Agent": true, "X-Auth-Principal": true, "X-Forwarded-For": true,
}

// copyFormFields converts the form's fields to headers.
func copyFormFields(form *sigv4.Form, header http.Header) error {
	for _, f := range form.Fields() {
		switch name := http.CanonicalHeaderKey(f.Name); {
		case f.Name == "tagging":
			tags, err := taggingHeader(f.Value)
			if err != nil {
				return err
			}
			header.Set("X-Amz-Tagging", tags)
		case isEmptyOption(name, f.Value), name == contentMD5 && f.Value == "":
		case strings.HasPrefix(name, "X-Amz-") && s3.SendsHeader(name), objectHeaders[name]:
			header[forwardedName(name)] = []string{textproto.TrimString(f.Value)}
		}
	}
	return nil
}

// objectHeaders are the form fields that describe the file.
var objectHeaders = map[string]bool{
	"Cache-Control": true, "Content-Disposition": true, "Content-Encoding": true, "Content-Language": true, contentMD5: true,
	"Content-Type": true, "Expires": true,
}

// taggingHeader converts the form field tagging to an x-amz-tagging value.
func taggingHeader(document string) (string, error) {
	var tagging struct {
		Tags []struct{ Key, Value string } `xml:"TagSet>Tag"`
	}
	if err := s3.DecodeXML([]byte(document), &tagging); err != nil {
		return "", newS3Error("MalformedXML", http.StatusBadRequest, "The form field tagging is not well-formed.")
	}
	var pairs []string
	for _, t := range tagging.Tags {
		pairs = append(pairs, strings.ReplaceAll(url.QueryEscape(t.Key)+"="+url.QueryEscape(t.Value), "+", "%20"))
	}
	return strings.Join(pairs, "&"), nil
}

// postResponse is the response to a form that requests status 201.
type postResponse struct {
	XMLName                     xml.Name `xml:"PostResponse"`
	Location, Bucket, Key, ETag string
}

// objectURL returns the URL of the uploaded object as the client addresses it.
func (x *exchange) objectURL() string {
	object := escapePath(x.decision.Bucket, x.decision.Key)
	if strings.Trim(x.in.URL.Path, "/") == "" { // a virtual-hosted-style request
		object = string(sigv4.AppendEscaped([]byte("/"), x.decision.Key, true))
	}
	return originOf(x.in) + object
}

// originOf returns the gateway's URL as the client addresses it.
func originOf(r *http.Request) string {
	if r.TLS != nil {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// writeFormResponse responds with the status or redirect that the form requests.
func (x *exchange) writeFormResponse(response *http.Response) error {
	d, header := &x.decision, x.out.Header()
	etag := response.Header.Get("ETag")
	dropHopByHop(response.Header)
	for name, values := range response.Header {
		if !strings.HasPrefix(name, "Content-") && !strings.HasPrefix(name, "Access-Control-") && header[name] == nil { // those describe the response to a PUT
			header[name] = values
		}
	}
	location := x.objectURL()
	header.Set("Location", location)
	status, _ := x.form.Field("success_action_status")
	to, _ := x.form.Field("success_action_redirect")
	if target, err := url.Parse(to); err == nil && (target.Scheme == "http" || target.Scheme == "https") {
		query := target.Query()
		query.Set("bucket", d.Bucket)
		query.Set("key", d.Key)
		query.Set("etag", etag)
		target.RawQuery = query.Encode()
		header.Set("Location", target.String())
		status = "303"
	}
	var text []byte
	switch status {
	case "200", "303":
	case "201":
		var err error
		if text, err = xml.Marshal(postResponse{Location: location, Bucket: d.Bucket, Key: d.Key, ETag: etag}); err != nil {
			return err
		}
		header.Set("Content-Type", "application/xml")
	default:
		status = "204"
	}
	code, _ := strconv.Atoi(status)
	x.addCORSHeaders()
	x.writeHeader(code)
	_, _ = x.out.Write(text) // fails only if the client has disconnected
	return nil
}
