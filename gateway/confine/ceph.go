package confine

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// copyConditions are the conditional headers for a copy source, without the prefix X-Amz-Copy-Source-.
var copyConditions = [...]string{"If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since"}

// checkCephCopyConditions evaluates the conditions on a copy source with a HEAD request, because Ceph reads them under
// nonstandard names, and ignores them for parts. It also rejects a copy that would replace existing tags, because Ceph
// always copies the source's tags.
func (r *Request) checkCephCopyConditions() error {
	if r.Dialect.Product != compat.Ceph || !r.Operation.Has(s3.StoresCopy) {
		return nil
	}
	conditions := http.Header{}
	for _, name := range copyConditions {
		if given := r.Fields.Values("X-Amz-Copy-Source-" + name); len(given) > 0 {
			conditions[name] = given[:1]
		}
	}
	directive := r.Fields.Values("X-Amz-Tagging-Directive")
	untagged := r.Operation.Has(s3.StoresMetadata) && len(directive) > 0 && strings.EqualFold(directive[0], "REPLACE")
	if len(conditions) == 0 && !untagged {
		return nil
	}
	response, err := r.headObject(r.Source(), r.SourceHeader(conditions))
	if err != nil {
		return err
	}
	if response.Status == http.StatusPreconditionFailed || response.Status == http.StatusNotModified {
		return newError("PreconditionFailed", http.StatusPreconditionFailed, "At least one of the pre-conditions you specified did not hold.")
	}
	if tags := response.Header.Get("X-Amz-Tagging-Count"); untagged && tags != "" && tags != "0" {
		return errNotImplemented("The S3 server always copies the tags of an object. Omit x-amz-tagging-directive, and then remove the tags from the copy.")
	}
	return nil
}

// quotedETag matches a single Ceph ETag as clients send it.
var quotedETag = regexp.MustCompile(`^"([0-9a-f-]+)"$`)

// checkCephPutConditions adapts the preconditions of an upload to Ceph before release 20. Ceph does not strip the
// quotation marks from an ETag, so they are removed here. In a bucket with versioning, Ceph checks the new version,
// which does not exist yet, so the request is rejected.
func (r *Request) checkCephPutConditions() error {
	d, header := r.Dialect, r.Fields.Header
	isUpload := r.Operation.Has(s3.StoresBody) && r.Operation.Has(s3.StoresObject)
	if d.Product != compat.Ceph || d.Release >= 20 || d.HonorsConditions || !isUpload {
		return nil
	}
	given := ""
	for _, field := range [...]string{"If-Match", "If-None-Match"} {
		if value := header.Get(field); value != "" {
			given = field
			header[field] = []string{quotedETag.ReplaceAllString(value, "$1")}
		}
	}
	if given == "" {
		return nil
	}
	response, err := r.Server.List(r.Bucket, url.Values{"versioning": {""}})
	if err != nil {
		return err
	}
	status, err := parseVersioning(response)
	if status == "Enabled" {
		return r.Dialect.errIgnored(given, r.Operation.Name()+" in a bucket with versioning", compat.Preconditions)
	}
	return err
}
