package accesslog

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// Request is a finished request of an S3 client.
type Request struct {
	In       *http.Request
	Out      http.ResponseWriter // the result of [Log.Watch]
	Question *sidecar.Request
	Decision *sidecar.Decision
	Response http.Header // of the S3 server; may be nil
	Objects  []Object    // of a DeleteObjects request
	IsForm   bool

	Began          time.Time
	Took           time.Duration
	ID             string
	Status         int
	Code           iam.Code // of an error that the gateway generated
	Received, Sent int64
	Denied         bool // by the decision, or afterwards by a limit or quota
	Broken         bool
}

// Object is one object of a DeleteObjects request.
type Object struct {
	Key    string
	Denial iam.Code // empty if the deletion was forwarded
}

// Limits for values that the client chooses and nothing else bounds.
const (
	maxUserAgent = 256
	maxVersion   = 1024
)

var lineBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Record adds the events of a request to the access log and the request log.
func (l *Log) Record(r *Request) {
	if !l.isInterested(r) {
		return
	}
	lines := lineBuffers.Get().(*[]byte)
	defer lineBuffers.Put(lines)
	*lines = (*lines)[:0]
	e := r.describe()
	if len(r.Objects) > 0 {
		for _, e := range r.describeDeletions(e) {
			*lines = l.recordEvent(*lines, r.Began, &e)
		}
	} else {
		*lines = l.recordEvent(*lines, r.Began, &e)
	}
	if r.Decision.CopySource != "" && r.describeSource(&e) {
		*lines = l.recordEvent(*lines, r.Began, &e)
	}
	if len(*lines) > 0 {
		l.requestLogMu.Lock()
		defer l.requestLogMu.Unlock()
		_, _ = l.config.RequestLog.Write(*lines) // a full disk must not stop requests
	}
}

// isInterested is false for the requests that certainly yield no line, which are most reads.
func (l *Log) isInterested(r *Request) bool {
	if l.config.RequestLog != nil {
		return true
	}
	return !l.off.Load() && (!isRead(r.In.Method) || r.isDenied() || l.logsReads(r.Decision.Bucket))
}

// recordEvent buffers an event for the bucket, and appends it to the lines for the request log.
func (l *Log) recordEvent(lines []byte, at time.Time, e *v1.AccessEvent) []byte {
	start := len(lines)
	lines = appendEvent(lines, at, e)
	if !l.off.Load() && e.Owner != "" && e.Method != http.MethodOptions && (e.Type != v1.EventRead || l.logsReads(e.Bucket)) {
		if l.buffer.add(e.Owner, e.Type, at, lines[start:]) {
			l.wakeWriter()
		}
	}
	if l.config.RequestLog == nil {
		return lines[:start]
	}
	return append(lines[:len(lines)-len("}\n")], `,"level":"INFO","msg":"request"}`+"\n"...)
}

func isRead(method string) bool {
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}

func (r *Request) isDenied() bool {
	return r.In.Method != http.MethodOptions && (r.Denied || !r.Decision.Allowed() || r.Code == iam.AccessDenied)
}

// describe returns the event of a request as a whole.
func (r *Request) describe() v1.AccessEvent {
	d := r.Decision
	e := v1.AccessEvent{
		Type: v1.EventWrite, Principal: d.Principal, AccessKey: d.AccessKey, Remote: r.In.RemoteAddr, Method: r.In.Method, Action: d.Action,
		Bucket: d.Bucket, Key: d.Key, Status: r.Status, ID: r.ID, Received: r.Received, Sent: r.Sent, Took: int64(r.Took),
		Owner: cmp.Or(d.BucketAccount, d.Account), Parent: d.Parent, Session: d.Session, CopySource: d.CopySource,
		UserAgent: clip(first(r.In.Header["User-Agent"]), maxUserAgent), Code: r.Code, Broken: r.Broken,
	}
	if d.CopySource != "" && strings.HasPrefix(d.Action, "s3:Get") { // the decision names the read of the source
		e.Action = "s3:PutObject"
	}
	if r.Question.Secure {
		e.TLS = cmp.Or(r.Question.TLSVersion, "unknown")
	}
	operation := r.identify()
	if e.Operation = operation.Name(); d.Bucket == "" || operation == s3.OpCreateBucket {
		e.Owner = d.Account
	}
	switch {
	case r.isDenied():
		e.Type = v1.EventDenied
	case isRead(e.Method) || operation == s3.OpSelectObjectContent:
		e.Type = v1.EventRead
	case operation == s3.OpDeleteObject || operation == s3.OpDeleteObjects || operation == s3.OpDeleteBucket:
		e.Type = v1.EventDelete
	}
	if r.Status/100 == 2 {
		e.Version, e.DeleteMarker = first(r.Response["X-Amz-Version-Id"]), first(r.Response["X-Amz-Delete-Marker"]) == "true"
	}
	if e.Version == "" && e.Key != "" {
		e.Version = findVersion(r.In.URL.RawQuery)
	}
	if e.Code == "" {
		e.Code = findErrorCode(capturedBody(r.Out))
	}
	return e
}

// identify returns the operation, or zero if the request was rejected before it was identified.
func (r *Request) identify() s3.Operation {
	switch d := r.Decision; {
	case d.Action == "" && d.Bucket == "":
		return 0
	case r.IsForm:
		return s3.OpPostObject
	case len(r.Objects) > 0:
		return s3.OpDeleteObjects
	default:
		return s3.Identify(r.In.Method, d.Bucket, d.Key, r.In.URL.RawQuery, d.CopySource != "")
	}
}

// describeSource turns the event of a copy into the read of its source, which does not name the target. It reports false for a
// copy that was denied for any reason other than access to its source.
func (r *Request) describeSource(e *v1.AccessEvent) bool {
	d := r.Decision
	path, query, _ := strings.Cut(d.CopySource, "?")
	path, _ = url.PathUnescape(path) // the sidecar escaped it
	if e.Type == v1.EventDenied && (d.Code() != iam.AccessDenied || d.Resource != "arn:aws:s3:::"+path) {
		return false
	}
	e.Bucket, e.Key, _ = strings.Cut(path, "/")
	e.Owner, e.CopySource, e.Received, e.Sent = cmp.Or(d.SourceAccount, d.Account), "", 0, 0
	e.Action, e.Version, e.DeleteMarker = d.Action, findVersion(query), false
	if e.Type != v1.EventDenied {
		e.Type, e.Action = v1.EventRead, versionedAction("s3:GetObject", e.Version)
		e.Version = cmp.Or(e.Version, first(r.Response["X-Amz-Copy-Source-Version-Id"]))
	}
	return true
}

// deletedObject is an entry of a DeleteObjects request or response.
type deletedObject struct {
	Key          string
	Version      string `xml:"VersionId"`
	DeleteMarker bool
	Marker       string `xml:"DeleteMarkerVersionId"`
	Code         iam.Code
}

// describeDeletions returns an event for each object of a DeleteObjects request, with the S3 server's result for that object.
func (r *Request) describeDeletions(whole v1.AccessEvent) []v1.AccessEvent {
	var requested struct {
		Objects []deletedObject `xml:"Object"`
	}
	if bytes.Contains(r.Question.Body, []byte("VersionId")) {
		_ = xml.Unmarshal(r.Question.Body, &requested) // the sidecar has parsed the document
	}
	results, complete := parseDeleteResult(capturedBody(r.Out))
	whole.Broken = whole.Broken || !complete && whole.Code == "" && whole.Status == http.StatusOK
	events := make([]v1.AccessEvent, len(r.Objects))
	for i, o := range r.Objects {
		e := &events[i]
		*e = whole
		whole.Received, whole.Sent = 0, 0
		if len(requested.Objects) == len(r.Objects) {
			e.Version = clip(requested.Objects[i].Version, maxVersion)
		}
		e.Type, e.Key, e.Action = v1.EventDelete, o.Key, versionedAction("s3:DeleteObject", e.Version)
		if o.Denial != "" || r.Code == iam.AccessDenied {
			e.Type, e.Code = v1.EventDenied, cmp.Or(o.Denial, r.Code)
			continue
		}
		result, found := results[[2]string{o.Key, e.Version}]
		if code := results[[2]string{o.Key}].Code; !found && code != iam.AccessDenied { // some servers omit the version from an error
			result.Code = code
		}
		e.Code, e.Version, e.DeleteMarker = cmp.Or(result.Code, e.Code), cmp.Or(e.Version, result.Marker), result.DeleteMarker
	}
	return events
}

// parseDeleteResult returns the entries of a DeleteObjects response by key and version. It skips a response that has neither errors nor
// delete markers. complete is false if the result of some objects is unknown.
func parseDeleteResult(body []byte) (results map[[2]string]deletedObject, complete bool) {
	if !bytes.Contains(body, []byte("Error")) && !bytes.Contains(body, []byte("DeleteMarker")) && bytes.HasSuffix(bytes.TrimSpace(body), []byte("</DeleteResult>")) {
		return nil, true
	}
	var response struct {
		Deleted []deletedObject
		Errors  []deletedObject `xml:"Error"`
	}
	err := xml.Unmarshal(body, &response)
	results = map[[2]string]deletedObject{}
	for _, o := range append(response.Deleted, response.Errors...) {
		results[[2]string{o.Key, o.Version}] = o
	}
	return results, err == nil
}

// findErrorCode returns the code of an S3 error document, or "" for any other body.
func findErrorCode(body []byte) iam.Code {
	if !bytes.Contains(body, []byte("<Error")) {
		return ""
	}
	var document struct {
		XMLName xml.Name `xml:"Error"`
		Code    iam.Code
	}
	_ = xml.Unmarshal(body, &document) // fails for another root element
	return document.Code
}

func findVersion(query string) string {
	if query == "" {
		return ""
	}
	values, _ := url.ParseQuery(query) // returns the well-formed parameters
	return clip(values.Get("versionId"), maxVersion)
}

func versionedAction(action, version string) string {
	if version != "" {
		return action + "Version"
	}
	return action
}

func first(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[0]
}

func clip(text string, limit int) string { return text[:min(len(text), limit)] }

// maxCaptured exceeds the size of a DeleteObjects response for 1,000 of the longest keys.
const maxCaptured = 8 << 20

// capture is a ResponseWriter that retains the body.
type capture struct {
	http.ResponseWriter
	body []byte
}

// Write implements [io.Writer].
func (c *capture) Write(p []byte) (int, error) {
	c.body = append(c.body, p[:min(len(p), maxCaptured-len(c.body))]...)
	return c.ResponseWriter.Write(p)
}

// Unwrap supports [http.ResponseController].
func (c *capture) Unwrap() http.ResponseWriter { return c.ResponseWriter }

// Watch returns the writer for the response to a request. It retains the responses to copies and to POST requests such as
// DeleteObjects and CompleteMultipartUpload, which can report a failure with status 200.
func (l *Log) Watch(w http.ResponseWriter, method string, d *sidecar.Decision) http.ResponseWriter {
	mayFailLate := d.CopySource != "" || method == http.MethodPost && d.Action != "s3:GetObject" // SelectObjectContent returns content
	if mayFailLate && (!l.off.Load() || l.config.RequestLog != nil) {
		return &capture{ResponseWriter: w}
	}
	return w
}

func capturedBody(w http.ResponseWriter) []byte {
	if c, ok := w.(*capture); ok {
		return c.body
	}
	return nil
}
