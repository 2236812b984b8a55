package fileserver

import (
	"cmp"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/iam"
)

const (
	region = "us-east-1"
	// maxRequests limits the running operations, each of which can occupy a thread.
	maxRequests = 4096
)

// Handler serves requests that are already authenticated.
type Handler struct {
	files   Backend
	config  Config
	running atomic.Int32
}

// NewHandler returns a handler for a gateway in this process. It names config.AccessKey as the owner of all buckets, and needs
// no address and no secret. The caller also calls [Maintain].
func NewHandler(files Backend, config Config) *Handler {
	config.KeepAlive = cmp.Or(config.KeepAlive, 10*time.Second)
	config.Log = cmp.Or(config.Log, slog.New(slog.DiscardHandler))
	return &Handler{files: files, config: config}
}

// RoundTrip serves a request in the caller's goroutine. The caller decodes the body and verifies its SHA-256, and any checksum
// that X-Amz-Trailer names. The handler verifies the length, Content-MD5 and the checksums in the headers.
func (h *Handler) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		defer r.Body.Close()
	}
	x := h.newExchange(r)
	response := x.respond(nil)
	if x.body.failure != nil {
		return nil, x.body.failure
	}
	return response, nil
}

// exchange is one request and its response.
type exchange struct {
	*Handler
	call.Request
	in     *http.Request
	query  url.Values
	body   requestBody
	length int64     // of body; negative if it is unknown
	source call.Name // of a copy
	tags   []s3.Tag  // of the header X-Amz-Tagging

	id  string
	out http.Response
}

func (h *Handler) newExchange(r *http.Request) *exchange {
	x := &exchange{Handler: h, in: r, length: r.ContentLength}
	x.body.decoded = cmp.Or[io.ReadCloser](r.Body, http.NoBody)
	x.body.running = &h.running
	x.out = http.Response{StatusCode: http.StatusOK, Header: make(http.Header, 8), Body: http.NoBody, Request: r}
	x.id = strconv.FormatUint(rand.Uint64()|1<<63, 16)
	x.set("X-Amz-Request-Id", x.id)
	return x
}

// respond runs the operation, unless the request was rejected.
func (x *exchange) respond(rejection error) *http.Response {
	if rejection != nil {
		x.writeError(rejection)
		return &x.out
	}
	if err := x.serve(); err != nil {
		x.writeError(err)
	}
	x.writeRemarks()
	x.addCORSHeaders()
	return &x.out
}

var errBusy = fault.SlowDown("The S3 server has too many running requests. Please try again.")

func (x *exchange) serve() error {
	defer x.running.Add(-1)
	if x.running.Add(1) > maxRequests {
		return errBusy
	}
	if err := x.parse(); err != nil {
		return err
	}
	if x.Bucket != "" && x.Operation != s3.OpCreateBucket {
		if err := x.files.CheckRequest(&x.Request); err != nil {
			return err
		}
	}
	operation := operations[x.Operation]
	if operation == nil {
		return fault.NotImplemented("This S3 server does not implement " + x.Operation.Name() + ".")
	}
	return operation(x)
}

// mapper reads a request as the sidecar does, so the server acts on the names that were authorized. It rejects unknown and
// ambiguous requests, which another server could take for a deletion.
var mapper, _ = s3.New(s3.Config{OtherHosts: true})

// mapping is the memory in which a request is parsed.
type mapping struct {
	headers [32]s3.Header
	request s3.Request
	result  s3.Result
}

var mappings = sync.Pool{New: func() any { return new(mapping) }}

var errOtherOwner = fault.New("AccessDenied", http.StatusForbidden, "The bucket does not belong to the expected owner.")

// parse sets the operation and the names.
func (x *exchange) parse() error {
	m := mappings.Get().(*mapping)
	defer mappings.Put(m)
	m.request = s3.FromHTTP(x.in, m.headers[:0])
	m.request.SourceRewritten = true
	m.request.QueryFiltered = true
	if err := mapper.Map(&m.request, &m.result); err != nil {
		return err
	}
	if bucket := m.result.Bucket; bucket != "" && !call.IsBucketName(bucket) {
		return fault.InvalidBucketName.For(bucket)
	}
	owners := slices.Concat(m.result.ExpectedOwners, m.result.ExpectedSourceOwners)
	if slices.ContainsFunc(owners, func(owner string) bool { return owner != x.config.AccessKey }) {
		return errOtherOwner
	}
	x.readCaller()
	x.Operation = m.result.Operation
	x.Name = nameOf(&m.result.Place)
	x.tags = append(x.tags, m.result.RequestTags()...)
	if source := m.result.Source(); source != nil {
		x.source = nameOf(source)
	}
	if x.in.URL.RawQuery != "" {
		x.query = x.in.URL.Query()
		x.Upload = x.query.Get("uploadId")
	}
	return x.checkIDs()
}

func nameOf(p *s3.Place) call.Name {
	return call.Name{Bucket: p.Bucket, Key: p.Key, Version: p.VersionID}
}

// describeError logs an error that is not meant for the client.
func (x *exchange) describeError(err error) *sigv4.Error {
	if rejection, ok := errors.AsType[*sigv4.Error](err); ok {
		return rejection
	}
	if invalid, ok := errors.AsType[*iam.Error](err); ok {
		return &sigv4.Error{Code: invalid.Code, Status: s3.Status(invalid.Code), Message: invalid.Message}
	}
	x.config.Log.Error("a request has failed", "operation", x.Operation.Name(), "request", x.id, "reason", err)
	return &sigv4.Error{Code: sigv4.InternalError, Status: http.StatusInternalServerError, Message: "The S3 server has failed, and has logged the cause. Please try again."}
}

func (x *exchange) writeError(err error) {
	e := x.describeError(err)
	x.out.StatusCode = e.Status
	x.writeXML(e.AppendS3(nil, "", x.id, ""))
}

// set omits an empty value. name is in canonical form.
func (x *exchange) set(name, value string) {
	if value != "" {
		x.out.Header[name] = []string{value}
	}
}

// get returns the first value of a header, whose name is in canonical form.
func (x *exchange) get(name string) string {
	if values := x.in.Header[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// setBody takes a nil body for a response to HEAD.
func (x *exchange) setBody(body io.ReadCloser, length int64) {
	x.set("Content-Length", strconv.FormatInt(length, 10))
	x.out.ContentLength = length
	if body != nil {
		x.out.Body = body
	}
}

// noContent sets the status 204, which an error replaces.
func (x *exchange) noContent(err error) error {
	x.out.StatusCode = http.StatusNoContent
	return err
}
