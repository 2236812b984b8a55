package confine

import (
	"net/http"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// checkCreateOnly rejects a write with If-None-Match: * to an existing object, at a server that may ignore the condition. Such a
// server still overwrites an object that is created between this check and the write.
func (r *Request) checkCreateOnly() error {
	if !r.Operation.Has(s3.StoresObject) || !r.Dialect.Has(compat.IgnoresCreateOnly) || !r.Fields.HasValue("If-None-Match", "*") {
		return nil
	}
	response, err := r.Server.Head(Object{Bucket: r.Bucket, Key: r.Key}, nil)
	switch {
	case err != nil:
		return err
	case response.Status == http.StatusNotFound:
		return nil
	case response.Status == http.StatusOK, response.Status == http.StatusBadRequest: // the latter for an object with SSE-C
		return newError("PreconditionFailed", http.StatusPreconditionFailed, "At least one of the pre-conditions you specified did not hold: the object exists.")
	}
	return errObjectUnknown(s3.OpHeadObject, response.Status)
}
