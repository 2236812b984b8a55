package gateway

import (
	"net/http"
	"slices"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/form"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// exchange holds the state of one request and its response.
type exchange struct {
	gateway *Gateway
	in      *http.Request
	out     http.ResponseWriter
	began   time.Time
	body    *upload // the body of in; nil if there is none
	down    *flow   // throttles the response; nil if unlimited

	seen     sigv4.Request // the request as the client signed it
	question sidecar.Request
	decision sidecar.Decision
	raw      []byte // the body as received, if it was buffered
	document []byte // the decoded body, if it was buffered
	// rewritten reports that the document was modified, so the client's checksums no longer apply.
	rewritten bool
	listed    []object    // the objects of a DeleteObjects request
	form      *sigv4.Form // set for a browser POST upload
	proof     *proof      // set if the gateway verifies the body
	unframed  *sigv4.Body // the decoded body, if it arrived aws-chunked
	server    *dialect    // the S3 server's dialect; set once the request is allowed
	response  *http.Response
	console   bool   // the request comes from the console's origin
	witness   string // authenticates this gateway to the store
	record    Record
	fills     bool   // the write was counted toward quotas
	copied    uint64 // bytes counted for a copy, in addition to the first
	doubtful  bool   // the server did not respond, but may have executed the request
}

// object is the decision for one object of a DeleteObjects request.
type object struct {
	key     string
	version string       // set only if some object of the request is denied
	refusal *sigv4.Error // nil if allowed
}

// authorize has the sidecar evaluate the request as the client sent it, and repeats the evaluation with any facts that
// the decision needs.
func (x *exchange) authorize() error {
	x.ask()
	waited := false
	for x.decision.Effect == authz.Need && len(x.listed) == 0 {
		if x.decision.Limited && !waited { // throttle before reading the body or fetching tags
			if err := x.await(1, false, false); err != nil {
				return err
			}
			waited = true
		}
		if more, err := x.supply(); err != nil {
			return err
		} else if !more {
			return refusal(iam.AccessDenied, http.StatusForbidden, x.decision.Message())
		}
		x.decide()
	}
	x.question.Counts = false // further queries do not count as client requests
	allowed := x.decision.Allowed() || slices.ContainsFunc(x.listed, func(o object) bool { return o.refusal == nil })
	x.fills = x.decision.Allowed()
	if x.decision.Limited {
		if err := x.await(max(1, len(x.listed)), allowed, waited); err != nil {
			return err
		}
		if allowed {
			x.slowDown()
		}
	}
	if len(x.listed) > 0 {
		x.decision.Key = "" // it was the key of the last object
	}
	x.record.about(&x.decision)
	if x.decision.Allowed() || len(x.listed) > 0 {
		return nil
	}
	if err := x.absent(); err != nil {
		return err
	}
	refused := denied(&x.decision)
	if refused.Code == iam.AccessDenied {
		if err := x.shares(); err != nil { // no permission would allow such an ACL
			return err
		}
	}
	return refused
}

// newDenialError returns the client's error for a denied request.
func denied(d *sidecar.Decision) *sigv4.Error {
	if d.Refusal == nil {
		return refusal(iam.AccessDenied, http.StatusForbidden, d.Message())
	}
	e := *d.Refusal
	e.Message = d.Message()
	return &e
}

func refusal(code iam.Code, status int, message string) *sigv4.Error {
	return &sigv4.Error{Code: code, Status: status, Message: message}
}

// requestDecision builds the authorization request and sends it to the sidecar.
func (x *exchange) ask() {
	x.question = sidecar.FromHTTP(x.in)
	q := &x.question
	q.MinIndex, q.SourceRewritten, q.QueryFiltered = iam.Index(x.gateway.least.Load()), true, true
	q.Counts, q.TakesTurns, q.FiltersBuckets = x.in.Method != http.MethodOptions, true, true
	x.seen = sigv4.Request{Method: q.Method, Target: q.Target, Headers: q.Headers}
	x.decide()
}

func (x *exchange) decide() {
	x.gateway.config.Sidecar.AuthorizeObjects(x.in.Context(), &x.question, &x.decision, x.heard)
}

// collectDecision records the decision for one object of a DeleteObjects request. Other decisions are in x.decision.
func (x *exchange) heard(d *sidecar.Decision) {
	if !d.Each {
		return
	}
	o := object{key: d.Key}
	if !d.Allowed() {
		o.refusal = denied(d)
	}
	x.listed = append(x.listed, o)
}

// supplyFacts fetches the tags or the body that the decision needs. It reports false if they were already supplied.
func (x *exchange) supply() (more bool, err error) {
	q, missing := &x.question, x.decision.Missing
	if slices.Contains(missing, storedTags+"*") {
		if q.Facts != nil {
			return false, nil
		}
		return true, x.fetchTags()
	}
	if q.HasBody {
		return false, nil
	}
	if form.Is(x.in.Header.Get("Content-Type")) {
		x.document, err = x.readForm()
	} else {
		_, err = x.whole()
	}
	q.Body, q.HasBody, q.BodyHash = x.document, true, sigv4.HashBody(x.document)
	return true, err
}
