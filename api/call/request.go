package call

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/textfile"
)

// MaxBody is the largest request body, in bytes.
const MaxBody = 1 << 20

// Request is what is asked, and who asks. It decides nothing and changes nothing.
type Request struct {
	Context context.Context
	Node    *Node
	HTTP    *http.Request
	ID      string // request id, as the client is told
	Now     iam.Time
	Form    form.Values
	Body    []byte // of a call under /v1
	Token   string // what the client gave to make a retry harmless; empty: nothing
	Caller  Caller
	Proof   s3.Signature // of a request for S3
	View    *state.View

	action string // as the audit log names it
	writes bool   // it may change something

	signer Caller      // the caller, as the signature has proved it
	seen   iam.Index   // of the view that says who the caller is
	led    *state.View // what the node had when it led: see [Call.Lead]

	etag    string         // of what the call answers
	matched []authz.Record // that have to stay as the client has seen them; nil: none
}

// Label says what the audit log calls it, and whether it may change something.
func (c *Request) Label(action string, writes bool) { c.action, c.writes = action, writes }

// ReadBody reads the body of a request, which may have so many bytes at most.
func ReadBody(r *http.Request, most int64) ([]byte, error) {
	if r.ContentLength > most {
		return nil, iam.Errorf(form.RequestTooLarge, "The request body has %d bytes; the maximum is %d.", r.ContentLength, most)
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, most+1))
	if err != nil {
		return nil, iam.Errorf(form.InvalidRequest, "The request body could not be read.")
	}
	if int64(len(body)) > most {
		return nil, iam.Errorf(form.RequestTooLarge, "The request body is larger than the maximum of %d bytes.", most)
	}
	return body, nil
}

// InFuture refuses an expiry that has passed; unset is none.
func (c *Request) InFuture(t form.TimeJSON) error {
	if t != 0 && iam.Time(t) <= c.Now {
		return iam.Errorf(iam.ValidationError, "The expiration %s is in the past.", iam.Time(t).ISO())
	}
	return nil
}

// Seconds returns an integer parameter that was validated, or a default.
func (c *Request) Seconds(name string, byDefault uint32) uint32 {
	number, err := strconv.ParseUint(c.Form[name], 10, 32)
	if err != nil {
		return byDefault
	}
	return uint32(number)
}

// embedded matches the types in the path of a field that package json names, which the sender of a body does not know.
var embedded = regexp.MustCompile(`\b[A-Z]\w*\.`)

// Decode reads the JSON body. Unknown names are refused, so that a misspelt limit
// is not silently none.
func (c *Request) Decode(into any) error {
	d := json.NewDecoder(bytes.NewReader(c.Body))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if errors.Is(err, io.EOF) {
		return iam.Errorf(iam.InvalidInput, "The request has no body; a JSON object is expected.")
	}
	if misfit, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && misfit.Field != "" {
		return iam.Errorf(iam.InvalidInput, "The value of %s cannot be this %s.", embedded.ReplaceAllString(misfit.Field, ""), misfit.Value)
	}
	if err != nil {
		return iam.Errorf(iam.InvalidInput, "The request body is not the expected JSON object: %s.", strings.TrimPrefix(err.Error(), "json: "))
	}
	if d.More() {
		return iam.Errorf(iam.InvalidInput, "The request body has extra data after its JSON object.")
	}
	if err := textfile.CheckNames(c.Body, into); err != nil {
		return iam.Errorf(iam.InvalidInput, "The request body is not the expected JSON object: %s.", err)
	}
	return nil
}

// Fill puts the fields of a JSON body where the checks and condition keys of the
// Query API look for them.
func (c *Request) Fill(fields map[string]string, tags []form.TagJSON) {
	for name, value := range fields {
		if value != "" {
			c.Form[name] = value
		}
	}
	for i, t := range tags {
		c.Form[form.ListName("Tags", i, "Key")] = t.Key
		c.Form[form.ListName("Tags", i, "Value")] = t.Value
	}
}
