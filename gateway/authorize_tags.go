package gateway

import (
	"encoding/xml"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/sidecar/protocol"
)

// storedTags is the prefix of the condition keys whose values only the S3 server has.
var storedTags = s3.KeyExistingObjectTag.Name()

// fetchTags gives the sidecar the tags of the object that the decision is about, and states whether they are those of the
// source of a copy.
func (x *exchange) fetchTags() error {
	if err := x.detectServer(); err != nil {
		return err
	}
	object, source := x.guard.Target(), x.decision.CopySource
	object.Bucket, object.Key, _ = strings.Cut(strings.TrimPrefix(x.decision.Resource, "arn:aws:s3:::"), "/")
	read := x.guard.Source()
	if source != "" && read.Bucket == object.Bucket && read.Key == object.Key {
		object = read
	} else {
		source = ""
	}
	tags, err := x.readTags(object)
	if err != nil {
		return err
	}
	x.authzRequest.Facts = append([]protocol.Pair{{Name: storedTags + "*", Value: source}}, tags...) // marks the set as complete
	return nil
}

// supplyUntaggedSource replaces the tags of a copy's destination, which did not decide the request, with the fact that the source
// has no tags. The sidecar accepts the tags of one object at a time. It reports false if there is no such fact to add.
func (x *exchange) supplyUntaggedSource() bool {
	marker := protocol.Pair{Name: storedTags + "*", Value: x.decision.CopySource}
	if x.authzRequest.Facts[0] == marker { // also if the request is not a copy
		return false
	}
	if tags, err := x.readTags(x.guard.Source()); err != nil || len(tags) > 0 {
		return false
	}
	x.authzRequest.Facts = []protocol.Pair{marker}
	return true
}

// isDeleted reports whether the server has no such object.
func (x *exchange) isDeleted(o confine.Object) bool {
	response, err := x.queries().Head(o, nil)
	return err == nil && response.Status == http.StatusNotFound
}

// readTags returns the tags of an object as facts. It checks the object's name first: otherwise the decision would reveal the
// tags of whatever the server resolves that name to.
func (x *exchange) readTags(o confine.Object) (tags []protocol.Pair, err error) {
	switch err := x.guard.CheckName(o, s3.OpGetObjectTagging); {
	case errors.Is(err, confine.ErrHiddenByTwin):
		return nil, newDenialError(&x.decision)
	case errors.Is(err, confine.ErrTwinKey):
		return nil, nil
	case err != nil:
		return nil, err
	}
	routed := x.server.Routes(s3.OpGetObjectTagging)
	if !routed && x.server.Product.StoresNoTags() {
		return nil, nil
	}
	query := "tagging"
	if o.Version != "" {
		query += "&versionId=" + url.QueryEscape(o.Version)
	}
	response, err := x.query(x.newQuery(http.MethodGet, o.Bucket, o.Key, query))
	if err != nil {
		return nil, err
	}
	if err := x.checkFileAccess(response.Header); err != nil {
		return nil, err
	}
	switch {
	case response.IsMissing(), !routed && response.Status == http.StatusNotFound: // no object, or one without tags
		return nil, nil
	case response.Status == http.StatusMethodNotAllowed && response.Code() == s3.MethodNotAllowed && x.isDeleted(o): // a delete marker
		return nil, nil
	case response.Status != http.StatusOK,
		!routed && response.Header.Get("ETag") != "": // the server returned the object itself, whose writer could forge tags
		return nil, newDenialError(&x.decision)
	}
	var tagging struct {
		XMLName xml.Name
		Tags    []struct{ Key, Value string } `xml:"TagSet>Tag"`
	}
	if xml.Unmarshal(response.Body, &tagging) != nil || !strings.Contains(tagging.XMLName.Local, "Tagging") {
		return nil, confine.NewQueryError("the tags of the object", s3.OpGetObjectTagging, response.Status)
	}
	for _, t := range tagging.Tags {
		tags = append(tags, protocol.Pair{Name: storedTags + t.Key, Value: t.Value})
	}
	return tags, nil
}

func isEscaped(escaped, text string) bool {
	plain, err := url.PathUnescape(escaped)
	return err == nil && plain == text
}
