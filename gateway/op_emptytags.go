package gateway

import (
	"encoding/xml"
	"net/http"
	"net/url"

	"github.com/doorward/doorward/authz/s3"
)

// readsEmptyTags reports whether the request reads an object's tags at a server that stores none. The AWS CLI does so before each
// multipart copy.
func (x *exchange) readsEmptyTags() bool {
	return x.operation == s3.OpGetObjectTagging && !x.server.Routes(x.operation) && x.server.Product.StoresNoTags()
}

func (x *exchange) serveEmptyTags() error {
	if err := x.checkTargetExists(); err != nil {
		return err
	}
	return x.writeXML([]byte(emptyTags))
}

const emptyTags = xml.Header + `<Tagging xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><TagSet></TagSet></Tagging>`

// storeEmptyTags serves DeleteObjectTagging at Ceph, which confirms that operation in a bucket with versions, and keeps the tags.
func (x *exchange) storeEmptyTags() error {
	query := url.Values{"tagging": {""}}
	if version := x.guard.Target().Version; version != "" {
		query.Set("versionId", version)
	}
	out := x.newBackendRequest(http.MethodPut, x.decision.Bucket, x.decision.Key, x.buildHeader(), encodeQuery(query))
	dropChecksums(out.Header)
	setDocument(out, []byte(emptyTags))
	response, err := x.forward(out)
	if err != nil {
		return err
	}
	if response.StatusCode == http.StatusOK {
		response.StatusCode = http.StatusNoContent
	}
	return x.relayResponse(response)
}
