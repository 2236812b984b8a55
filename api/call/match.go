package call

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// About declares the records that a call returns or changes. A read returns their ETag. A change with If-Match succeeds only while
// they have that ETag, which prevents lost updates (RFC 9110, section 13.1.1).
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

// AboutPlan is About for a plan that is previewed first and applied later, if the plan and its source records are unchanged. With or
// without If-Match, concurrent changes to those records are not lost.
func (c *Request) AboutPlan(plan []byte, records []authz.Record, shown bool) error {
	tag := state.SumOf(append(plan, c.etagOf(records)...)).String()
	if shown {
		c.etag, c.RevokesNothing = tag, true
		return nil
	}
	c.matched = append([]authz.Record{}, records...) // never nil, which marks If-Match as supported
	return c.match(tag)
}

func (c *Request) match(etag string) error {
	seen := c.HTTP.Header.Get("If-Match")
	if seen != "" && seen != "*" && !strings.Contains(seen, etag) { // compressing proxies rewrite it to W/"…" or "…-gzip"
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

// Tag sets the ETag header, including on a response that reports a missing record.
func (c *Request) Tag(header http.Header) {
	if c.etag != "" {
		header.Set("ETag", `"`+c.etag+`"`)
	}
}

// checkIfMatchSupported rejects a change that has an If-Match header but does not support it.
func (c *Request) checkIfMatchSupported() error {
	if c.matched == nil && c.HTTP.Header.Get("If-Match") != "" {
		return iam.Errorf(iam.InvalidInput, "This call does not support the If-Match header. Send the request without it.").WithReason(iam.ReasonIfMatchUnsupported)
	}
	return nil
}
