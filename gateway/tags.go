package gateway

import (
	"encoding/xml"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar/protocol"
)

// storedTags is the prefix of the condition keys whose values only the S3 server has.
var storedTags = s3.KeyExistingObjectTag.Name()

// fetchTags gives the sidecar the tags of the object that the decision is about, and states whether they are those of the
// source of a copy.
func (x *exchange) fetchTags() error {
	object := strings.TrimPrefix(x.decision.Resource, "arn:aws:s3:::")
	version, source := url.QueryEscape(x.in.URL.Query().Get("versionId")), x.decision.CopySource
	sourceObject, sourceVersion, _ := strings.Cut(source, "?versionId=")
	isDestination := source != "" && !isEscaped(sourceObject, object)
	if source != "" && !isDestination {
		version = sourceVersion
	}
	tags, err := x.readTags(object, version)
	if err != nil {
		return err
	}
	// The sidecar accepts one set of tags for both objects of a copy, so the destination's tags apply to the source only
	// if neither object has any.
	if isDestination && (len(tags) > 0 || !x.isUntagged(sourceObject, sourceVersion)) {
		source = ""
	}
	x.authzRequest.Facts = append([]protocol.Pair{{Name: storedTags + "*", Value: source}}, tags...) // marks the set as complete
	return nil
}

// isUntagged reports whether an object, named as in a copy source, is known to have no tags.
func (x *exchange) isUntagged(escaped, version string) bool {
	object, err := url.PathUnescape(escaped)
	if err != nil {
		return false
	}
	tags, err := x.readTags(object, version)
	return err == nil && len(tags) == 0
}

// readTags returns the tags of BUCKET/KEY as facts. The version is escaped.
func (x *exchange) readTags(object, version string) (tags []protocol.Pair, err error) {
	server, err := x.gateway.backendDialect(x.in.Context())
	if err != nil {
		return nil, x.mapBackendError(err)
	}
	routed := server.routes(s3.OpGetObjectTagging)
	if !routed && server.name.StoresNoTags() {
		return nil, nil
	}
	query := "tagging"
	if version != "" {
		query += "&versionId=" + version
	}
	bucket, key, _ := strings.Cut(object, "/")
	if err := x.forward(x.newBackendRequest(http.MethodGet, bucket, key, http.Header{contentSum: {sigv4.UnsignedPayload}}, query)); err != nil {
		return nil, err
	}
	defer x.response.Body.Close()
	switch {
	case x.response.StatusCode == http.StatusNotFound: // no object, or one without tags
		return nil, nil
	case x.response.StatusCode != http.StatusOK,
		!routed && x.response.Header.Get("ETag") != "": // the server returned the object itself, whose writer could forge tags
		return nil, newDenialError(&x.decision)
	}
	var tagging struct {
		Tags []struct{ Key, Value string } `xml:"TagSet>Tag"`
	}
	text, err := io.ReadAll(io.LimitReader(x.response.Body, 1<<20))
	if err == nil {
		err = xml.Unmarshal(text, &tagging)
	}
	if err != nil {
		return nil, x.mapBackendError(err)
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
