package gateway

import (
	"encoding/xml"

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
	return x.writeXML([]byte(xml.Header + `<Tagging xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><TagSet></TagSet></Tagging>`))
}
