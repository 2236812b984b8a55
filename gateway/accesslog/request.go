package accesslog

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/form"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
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
	IsLink   bool
	FormSize int64 // of the file of a form

	Began          time.Time
	Took           time.Duration
	ID             string
	Status         int
	Code           iam.Code // of an error that the gateway generated
	Received, Sent int64
	Denied         bool // by the decision, or afterwards by a limit or quota
	Broken         bool
	FileDenial     string // why a shared file system denied the request, or some objects of a DeleteObjects request

	Reservation Reservation // the result of [Log.Reserve]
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
	maxWord      = 255  // a method, a bucket or an error code
	maxKey       = 2048 // a longer key is invalid at every S3 server
	maxSource    = 3*maxKey + 2*maxVersion
)

var lineBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Record adds the events of a request to the access log and the request log.
func (l *Log) Record(r *Request) {
	defer l.buffer.endReservation(r.Reservation)
	if !r.Decision.HasReadLogs && r.Decision.Allowed() { // Until the floor is 21: the sidecar can be older.
		l.recordOlderSidecar(r.Began)
	}
	if !l.isInterested(r) {
		return
	}
	lines := lineBuffers.Get().(*[]byte)
	defer lineBuffers.Put(lines)
	*lines = (*lines)[:0]
	e := r.describe()
	if len(r.Objects) > 0 {
		for _, e := range r.describeDeletions(e) {
			*lines = l.recordEvent(*lines, r.Began, &e, r.Decision.ReadLog)
		}
	} else {
		*lines = l.recordEvent(*lines, r.Began, &e, r.Decision.ReadLog)
	}
	if r.Decision.CopySource != "" && r.describeSource(&e) {
		*lines = l.recordEvent(*lines, r.Began, &e, r.Decision.SourceReadLog)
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
	return !l.off.Load() && (!isRead(r.In.Method) || r.isDenied() || r.Decision.ReadLog.IsOn || l.logsReads(r.Decision.Bucket))
}

// recordEvent buffers an event for the bucket, and appends it to the lines for the request log.
func (l *Log) recordEvent(lines []byte, at time.Time, e *v1.AccessEvent, setting protocol.ReadLog) []byte {
	start := len(lines)
	lines = appendEvent(lines, at, e)
	if !l.off.Load() && e.Owner != "" && e.Method != http.MethodOptions {
		l.bufferEvent(e, at, lines[start:], setting)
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
	return r.In.Method != http.MethodOptions && (r.Denied || !r.Decision.Allowed() || r.Code == iam.AccessDenied || r.FileDenial != "")
}

// describe returns the event of a request as a whole.
func (r *Request) describe() v1.AccessEvent {
	d := r.Decision
	e := v1.AccessEvent{
		Type: v1.EventWrite, Principal: d.Principal, AccessKey: d.AccessKey, Remote: r.In.RemoteAddr, Method: clip(r.In.Method, maxWord), Action: d.Action,
		Bucket: clip(d.Bucket, maxWord), Key: clip(d.Key, maxKey), Status: r.Status, ID: r.ID, Received: r.Received, Sent: r.Sent, Took: int64(r.Took),
		Parent: d.Parent, Session: d.Session, CopySource: clip(d.CopySource, maxSource),
		UserAgent: clip(first(r.In.Header["User-Agent"]), maxUserAgent), Code: r.Code, Broken: r.Broken,
	}
	if d.CopySource != "" && strings.HasPrefix(d.Action, "s3:Get") { // the decision names the read of the source
		e.Action = "s3:PutObject"
	}
	if r.Question.Secure {
		e.TLS = cmp.Or(r.Question.TLSVersion, "unknown")
	}
	operation := r.identify()
	e.Operation = operation.Name()
	e.Owner = findOwner(d, operation)
	r.describeCredential(&e)
	if operation.Has(s3.ListsKeys) {
		describeListing(&e, r.In.URL.RawQuery)
	}
	switch {
	case r.isDenied():
		e.Type = v1.EventDenied
	case isRead(e.Method) || operation.Has(s3.Reads):
		e.Type = v1.EventRead
	case operation.Has(s3.Deletes):
		e.Type = v1.EventDelete
	}
	if r.Status/100 == 2 {
		e.Version, e.DeleteMarker = clip(first(r.Response["X-Amz-Version-Id"]), maxVersion), first(r.Response["X-Amz-Delete-Marker"]) == "true"
		e.Size = r.findSize(operation)
	}
	if e.Version == "" && e.Key != "" {
		e.Version = findVersion(r.In.URL.RawQuery)
	}
	if r.FileDenial != "" && len(r.Objects) == 0 {
		e.Code, e.Reason = iam.AccessDenied, r.FileDenial
	}
	if e.Code == "" {
		e.Code = findErrorCode(capturedBody(r.Out))
	}
	if operation == s3.OpDeleteObject {
		e.Deletion = classifyDeletion(&e, true)
	}
	return e
}

// findOwner returns the account whose log has the events of a request.
func findOwner(d *sidecar.Decision, operation s3.Operation) iam.AccountID {
	if d.Bucket == "" || d.BucketAccount == "" || operation == s3.OpCreateBucket {
		return d.Account
	}
	return d.BucketAccount
}

// describeCredential sets who signed the request, and how. A rejected credential belongs to the log of its own account,
// if that is known.
func (r *Request) describeCredential(e *v1.AccessEvent) {
	c := r.Decision.Provenance.Unpack()
	if e.AccessKey == "" && c.AccessKey != "" {
		e.Owner, e.Principal, e.AccessKey = cmp.Or(iam.AccountID(c.Account), e.Owner), iam.ARN(c.Principal), iam.AccessKeyID(c.AccessKey)
	}
	e.PrincipalID = iam.UniqueID(c.PrincipalID)
	e.SourceIdentity = clip(c.SourceIdentity, maxKey)
	e.Origin, e.OriginID, e.Issuers = iam.ARN(c.Origin), iam.UniqueID(c.OriginID), c.Issuers
	if r.Decision.Account != "" {
		hideOrigin(e, r.Decision.Account)
	}
	switch {
	case r.IsLink:
		e.Auth = v1.AuthLink
	case e.AccessKey == "":
	case r.IsForm || r.In.Method == http.MethodPost && form.Is(first(r.In.Header["Content-Type"])) && r.In.Header["Authorization"] == nil:
		e.Auth = v1.AuthForm
	case r.In.URL.RawQuery == "" || r.In.Header["Authorization"] != nil:
		e.Auth = v1.AuthHeader
	default:
		e.Auth = v1.AuthPresigned
	}
}

// hideOrigin removes where a credential comes from, unless the log belongs to the account of the caller or of its origin.
func hideOrigin(e *v1.AccessEvent, caller iam.AccountID) {
	if e.Owner != caller && e.Owner != e.Origin.Account() {
		e.Origin, e.OriginID, e.Issuers, e.SourceIdentity = "", "", "", ""
	}
}

// findSize returns the size of the object or part of a successful request, or zero if it is unknown.
func (r *Request) findSize(operation s3.Operation) (size int64) {
	var text string
	switch {
	case operation == s3.OpPostObject:
		return r.FormSize
	case operation.Has(s3.StoresBody):
		if text = first(r.In.Header["X-Amz-Decoded-Content-Length"]); text == "" || !strings.HasPrefix(first(r.In.Header["X-Amz-Content-Sha256"]), "STREAMING-") {
			return r.Received
		}
	case operation == s3.OpGetObject, operation == s3.OpHeadObject:
		text = first(r.Response["Content-Length"])
		if r.Status == http.StatusPartialContent {
			_, text, _ = strings.Cut(first(r.Response["Content-Range"]), "/")
		}
	}
	if text == "" {
		return 0
	}
	size, _ = strconv.ParseInt(text, 10, 64) // zero if it is not a number
	return size
}

// classifyDeletion returns the effect of the deletion of an object, or "". hasResult is false if the S3 server did not report whether
// the deletion concerned a delete marker.
func classifyDeletion(e *v1.AccessEvent, hasResult bool) string {
	switch isOfVersion := e.Action == "s3:DeleteObjectVersion"; {
	case e.Type != v1.EventDelete || e.Status/100 != 2 || e.Code != "":
		return ""
	case isOfVersion && e.DeleteMarker:
		return v1.DeletionMarkerRemoved
	case isOfVersion, hasResult && !e.DeleteMarker && e.Version == "":
		return v1.DeletionPermanent
	case e.DeleteMarker && e.Version != "null": // while versioning is suspended, a marker may replace a version
		return v1.DeletionMarker
	}
	return ""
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
	e.Bucket, e.Key = clip(e.Bucket, maxWord), clip(e.Key, maxKey)
	e.Owner, e.CopySource, e.Received, e.Sent = cmp.Or(d.SourceAccount, d.Account), "", 0, 0
	r.describeCredential(e)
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
	hasResults := complete && bytes.Contains(capturedBody(r.Out), []byte("<Deleted>")) // a quiet response has only errors
	events := make([]v1.AccessEvent, len(r.Objects))
	for i, o := range r.Objects {
		e := &events[i]
		*e = whole
		whole.Received, whole.Sent = 0, 0
		if len(requested.Objects) == len(r.Objects) {
			e.Version = clip(requested.Objects[i].Version, maxVersion)
		}
		e.Type, e.Key, e.Action = v1.EventDelete, clip(o.Key, maxKey), versionedAction("s3:DeleteObject", e.Version)
		if o.Denial != "" || r.Denied || r.Code == iam.AccessDenied {
			e.Type, e.Code = v1.EventDenied, cmp.Or(o.Denial, r.Code)
			continue
		}
		result, found := results[[2]string{o.Key, e.Version}]
		if code := results[[2]string{o.Key}].Code; !found && code != iam.AccessDenied { // some servers omit the version from an error
			result.Code = code
		}
		e.Code, e.Version, e.DeleteMarker = cmp.Or(result.Code, e.Code), cmp.Or(e.Version, result.Marker), result.DeleteMarker
		e.Deletion = classifyDeletion(e, hasResults)
		if e.Code == iam.AccessDenied && r.FileDenial != "" {
			e.Type, e.Reason = v1.EventDenied, r.FileDenial
		}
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
	return iam.Code(clip(string(document.Code), maxWord))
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
