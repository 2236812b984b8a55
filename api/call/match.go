package call

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// About says which records a call answers or changes. The answer has their ETag. A change with the header If-Match takes
// effect only while they have that one: a client that edits what was read undoes no change of others (RFC 9110, section 13.1.1).
func (c *Request) About(records ...authz.Record) error {
	if !c.writes {
		c.etag = c.etagOf(records)
		return nil
	}
	if c.HTTP.Header.Get("If-Match") == "" {
		return nil
	}
	c.matched = records
	return c.match(c.etagOf(records))
}

// AboutPlan is About for a plan, which is shown first and then carried out, if it is the same by then and is made from the
// same records. With If-Match or without, others lose nothing that they change of these.
func (c *Request) AboutPlan(plan []byte, records []authz.Record, shown bool) error {
	tag := state.SumOf(append(plan, c.etagOf(records)...)).String()
	if shown {
		c.etag = tag
		return nil
	}
	c.matched = append([]authz.Record{}, records...) // never nil: the header is heeded
	return c.match(tag)
}

func (c *Request) match(etag string) error {
	seen := c.HTTP.Header.Get("If-Match")
	if seen != "" && seen != "*" && !strings.Contains(seen, etag) { // proxies that compress make W/"…" or "…-gzip" of it
		return iam.Errorf(iam.PreconditionFailed, "The resource has changed since you read it: its ETag no longer matches If-Match. Read it again, then repeat the change.")
	}
	return nil
}

func (c *Request) etagOf(records []authz.Record) string {
	var sums []byte
	for _, r := range records {
		sum, _ := c.View.RecordSum(r.Table, r.Account, r.Name)
		sums = fmt.Append(sums, sum)
	}
	return state.SumOf(sums).String()
}

// Tag writes the ETag of an answer, also of one that there is nothing.
func (c *Request) Tag(header http.Header) {
	if c.etag != "" {
		header.Set("ETag", `"`+c.etag+`"`)
	}
}

// unmatched refuses a change that does not heed its header If-Match.
func (c *Request) unmatched() error {
	if c.matched == nil && c.HTTP.Header.Get("If-Match") != "" {
		return iam.Errorf(iam.InvalidInput, "This call does not support the If-Match header. Send the request without it.")
	}
	return nil
}
