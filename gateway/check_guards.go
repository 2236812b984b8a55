package gateway

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/url"
	"regexp"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/gateway/fields"
)

func (x *exchange) fields() fields.Set {
	return fields.Set{Header: x.in.Header, Query: x.in.URL.RawQuery, Form: x.form}
}

// detectServer sets the dialect of the exchange, and describes the latest decision to the guards.
func (x *exchange) detectServer() (err error) {
	if x.server, err = x.backend.backendDialect(x.in.Context()); err != nil {
		return x.mapQueryError(err)
	}
	d := &x.decision
	x.guard = confine.Request{
		Operation: x.operation, Bucket: d.Bucket, Key: d.Key, CopySource: d.CopySource, URI: x.in.RequestURI, Fields: x.fields(), Entries: x.listed,
		Dialect: &x.server.Dialect, Server: x.queries(),
	}
	return nil
}

// checkBackendSupport rejects a request that the backend would mistake for another operation, or execute without a
// feature that the request demands.
func (x *exchange) checkBackendSupport() error {
	if err := x.guard.CheckOperation(); err != nil && x.bucketCall() == nil && !x.isACLCall() && !x.readsEmptyTags() { // these need no support from the backend
		return err
	}
	if err := x.guard.CheckVersionRead(); err != nil || x.operation.Has(s3.Reads) {
		return err
	}
	if err := x.guard.CheckDemands(); err != nil {
		return err
	}
	for _, check := range demandChecks {
		if err := check(x); err != nil {
			return err
		}
	}
	return x.guard.CheckConditions()
}

// demandChecks reject the demands of a write that [compat.Demands] cannot describe.
var demandChecks = []func(*exchange) error{
	(*exchange).checkFormTags, (*exchange).checkBucketTags, (*exchange).checkEventHold, (*exchange).checkLifecycle,
	(*exchange).checkMFADelete, (*exchange).checkAES256, (*exchange).checkCompletionChecksum,
}

func (x *exchange) checkMFADelete() error {
	if x.operation != s3.OpPutBucketVersioning {
		return nil
	}
	document, err := x.readDocument()
	if err != nil || !enablesMFADelete.Match(document) {
		return err
	}
	return x.guard.CheckFeature(compat.MFADelete, "MfaDelete")
}

// enablesMFADelete also matches in documents that only the server's parser accepts.
var enablesMFADelete = regexp.MustCompile(`(?i)MfaDelete[^<>]*>\s*Enabled`)

func (x *exchange) checkFormTags() error {
	if x.form == nil {
		return nil
	}
	document, _ := x.form.Field("tagging")
	if tags, _ := taggingHeader(document); tags == "" { // a malformed document was rejected by the decision
		return nil
	}
	return x.guard.CheckFeature(compat.ObjectTags, "the form field tagging")
}

func (x *exchange) checkBucketTags() error {
	if !x.operation.Has(s3.CreatesBucket) || x.in.ContentLength == 0 {
		return nil
	}
	document, err := x.readDocument()
	if err != nil {
		return err
	}
	var configuration struct {
		Tags []struct{} `xml:"Tags>Tag"`
	}
	if s3.DecodeXML(document, &configuration) != nil || len(configuration.Tags) == 0 {
		return nil // the backend reports a malformed document
	}
	err = x.guard.CheckFeature(compat.BucketTags, "Tags")
	if rejected, ok := errors.AsType[*sigv4.Error](err); ok {
		rejected.Code = "UnsupportedArgument" // Terraform then creates the bucket without tags, and calls PutBucketTagging
	}
	return err
}

func (x *exchange) checkLifecycle() error {
	if x.operation != s3.OpPutBucketLifecycleConfiguration {
		return nil
	}
	document, err := x.readDocument()
	if err != nil {
		return err
	}
	if err := x.server.CheckLifecycle(document); err != nil {
		return err
	}
	return x.authorizeRules(document)
}

// forwardListing forwards a listing that may leave its prefix, and verifies the response.
func (x *exchange) forwardListing(out *http.Request) (*http.Response, error) {
	query, _ := url.ParseQuery(out.URL.RawQuery) // buildQuery has encoded it
	if x.guard.MoveListingInside(query) {
		out.URL.RawQuery = encodeQuery(query)
	}
	response, err := x.forward(out)
	if err != nil || response.StatusCode != http.StatusOK {
		return response, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxListed))
	if err != nil {
		return nil, x.mapBackendError(err)
	}
	response.Body = io.NopCloser(bytes.NewReader(text))
	return response, x.guard.CheckListing(text)
}
