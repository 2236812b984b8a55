package frontend

import (
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar/protocol"
)

// webhookConditions are the condition values that MinIO and RustFS send, under their own names. They append the request's
// headers and query parameters after their own value, if any. Only the first value of a name that the server sets
// can therefore be trusted; all other values come from the client.
type webhookConditions map[string][]string

// serverConditions maps the names that the server sets to their condition keys. MinIO sends an empty value if the
// request has none.
var serverConditions = map[string]string{
	"SourceIp": "aws:SourceIp", "SecureTransport": "aws:SecureTransport", "UserAgent": "aws:UserAgent", "Referer": "aws:Referer",
	"versionid": "s3:VersionId",
}

// listConditions maps the parameters of list requests to their condition keys. The server also uses only their first value.
var listConditions = map[string]string{"prefix": "s3:prefix", "delimiter": "s3:delimiter", "max-keys": "s3:max-keys"}

// first returns the first value for name, or "" if there is none.
func (c webhookConditions) first(name string) string {
	if values := c[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// pairs returns the condition keys whose values are known.
func (c webhookConditions) pairs() (list []protocol.Pair) {
	for name, key := range serverConditions {
		if value := c.first(name); value != "" {
			list = append(list, protocol.Pair{Name: key, Value: value})
		}
	}
	for name, key := range listConditions {
		if values := c[name]; len(values) > 0 {
			list = append(list, protocol.Pair{Name: key, Value: values[0]})
		}
	}
	form, version := c.signature()
	if form != "" {
		list = append(list, protocol.Pair{Name: "s3:authType", Value: form})
	}
	if version != "" {
		list = append(list, protocol.Pair{Name: "s3:signatureversion", Value: version})
	}
	return list
}

// signature returns s3:authType and s3:signatureversion. MinIO omits them for chunked uploads with a trailer.
// Such uploads use Signature Version 4, in a header unless query parameters name the access key.
func (c webhookConditions) signature() (form, version string) {
	form, version = c.first("authType"), c.first("signatureversion")
	if form == "" && version == "" && c.has("Authorization") && !c.has("X-Amz-Credential") && !c.has("AWSAccessKeyId") {
		return "REST-HEADER", sigv4.HMACSHA256.String()
	}
	if version == "AWS2" { // RustFS
		version = "AWS"
	}
	return form, version
}

// isAbsenceKnown reports whether a condition key's absence from pairs means that the request has no value for it.
func (c webhookConditions) isAbsenceKnown(key string) bool {
	for _, known := range serverConditions {
		if key == known {
			return key != "aws:SourceIp" && key != "aws:SecureTransport"
		}
	}
	for _, known := range listConditions {
		if key == known {
			return true
		}
	}
	// A name that is present may be a query parameter that the server ignores, rather than a header. A presigned
	// URL has a payload hash without a header.
	field, ofS3 := strings.CutPrefix(key, "s3:")
	return ofS3 && field != "x-amz-content-sha256" && (strings.HasPrefix(field, "x-amz-") || strings.HasPrefix(field, "if-")) && !c.has(field)
}

// has reports whether the request has a header or query parameter with the given name, ignoring case.
func (c webhookConditions) has(name string) bool {
	for given := range c {
		if strings.EqualFold(given, name) {
			return true
		}
	}
	return false
}

// hasInvalidID reports whether a query parameter or the copy source has a malformed upload ID or version ID.
func (c webhookConditions) hasInvalidID() bool {
	ids := slices.Concat(c["uploadId"], c["versionId"], c["versionid"], c["upload-id-marker"], c["version-id-marker"])
	for _, source := range c["X-Amz-Copy-Source"] {
		_, version, _ := strings.Cut(source, "?versionId=")
		if decoded, err := url.PathUnescape(version); err == nil {
			version = decoded
		}
		ids = append(ids, version)
	}
	return slices.ContainsFunc(ids, func(id string) bool { return s3.CheckID("ID", id) != nil })
}
