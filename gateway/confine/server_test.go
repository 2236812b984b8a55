package confine

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/fields"
)

// step is a query that a guard must send, and the server's response.
type step struct {
	query    string
	response Response
	err      error
}

// script is a server that expects its steps in order.
type script struct {
	t     *testing.T
	steps []step
}

func (s *script) Head(o Object, _ http.Header) (Response, error) {
	return s.next(strings.TrimSpace("HEAD " + o.Bucket + "/" + o.Key + " " + o.Version))
}

func (s *script) List(bucket string, query url.Values) (Response, error) {
	for _, subresource := range []string{"versions", "versioning", "uploads", "object-lock"} {
		if query.Has(subresource) {
			return s.next("GET " + bucket + "?" + subresource)
		}
	}
	return s.next("LIST " + bucket + "/" + query.Get("prefix"))
}

func (s *script) Abort(o Object) (Response, error) {
	return s.next("ABORT " + o.Bucket + "/" + o.Key + " " + o.Upload)
}

func (s *script) next(query string) (Response, error) {
	if len(s.steps) == 0 || s.steps[0].query != query {
		s.t.Fatalf("the guard sends %s, but the next steps are %+v", query, s.steps)
	}
	next := s.steps[0]
	s.steps = s.steps[1:]
	return next.response, next.err
}

func head(name string, status int, header ...string) step {
	return step{query: "HEAD " + name, response: Response{Status: status, Header: newHeader(header)}}
}

func get(query string, status int, body string) step {
	return step{query: query, response: Response{Status: status, Body: []byte(body)}}
}

func list(prefix string, keys ...string) step {
	body := "<ListBucketResult>"
	for _, key := range keys {
		body += "<Contents><Key>" + key + "</Key></Contents>"
	}
	return get("LIST "+prefix, http.StatusOK, body+"</ListBucketResult>")
}

func uploads(entries string) step {
	return get("GET b?uploads", http.StatusOK, "<ListMultipartUploadsResult><EncodingType>url</EncodingType>"+entries+"</ListMultipartUploadsResult>")
}

func versioning(status string) step {
	return get("GET b?versioning", http.StatusOK, "<VersioningConfiguration><Status>"+status+"</Status></VersioningConfiguration>")
}

func newHeader(pairs []string) http.Header {
	header := http.Header{}
	for i := 0; i < len(pairs); i += 2 {
		header.Set(pairs[i], pairs[i+1])
	}
	return header
}

// dialectOf returns the dialect of an old release of Ceph, and of a current release of other products.
func dialectOf(product compat.Product) *Dialect {
	release := map[compat.Product]int{compat.Ceph: 16, compat.SeaweedFS: 453}[product]
	b := product.Behavior(release)
	return &Dialect{Product: product, Release: release, ExactKeys: b.ExactKeys, Hazards: b.Hazards, Capabilities: b.Supports}
}

// newRequest returns a request for a line such as "PUT a?tagging", in the bucket b.
func newRequest(product compat.Product, line string, header ...string) *Request {
	method, target, _ := strings.Cut(line, " ")
	key, query, _ := strings.Cut(target, "?")
	r := &Request{Bucket: "b", Key: key, URI: "/b/" + target, Fields: fields.Set{Header: newHeader(header), Query: query}, Dialect: dialectOf(product)}
	r.CopySource = r.Fields.Header.Get(copySource)
	r.Operation = s3.Identify(method, r.Bucket, key, query, r.CopySource != "")
	return r
}

const copySource = "X-Amz-Copy-Source"

// runGuards runs the guards in the gateway's order, at a server that expects exactly the steps.
func runGuards(t *testing.T, r *Request, steps []step) error {
	server := &script{t, steps}
	r.Server = server
	err := r.CheckNames()
	if err == nil {
		err = cmp.Or(r.CheckVersionRead(), r.CheckDemands())
	}
	if err == nil {
		err = r.CheckConditions()
	}
	if err == nil {
		err = r.CheckBucket(new(ExistingBuckets), time.Time{})
	}
	if err == nil {
		err = r.AbortUploads()
	}
	if len(server.steps) > 0 {
		t.Errorf("the guards do not send %s", server.steps[0].query)
	}
	return err
}

const forwarded, absent = "forwarded", "absent"

// outcomeOf returns what happens to a request, or to its only entry.
func outcomeOf(r *Request, err error) string {
	if err == nil && len(r.Entries) > 0 && r.Entries[0].Denial != nil {
		err = r.Entries[0].Denial
	}
	rejected, isRejected := errors.AsType[*sigv4.Error](err)
	switch {
	case isRejected:
		return string(rejected.Code)
	case errors.Is(err, ErrNothingToDelete), err == nil && len(r.Entries) > 0 && r.Entries[0].IsAbsent:
		return absent
	case err == nil:
		return forwarded
	}
	return err.Error()
}
