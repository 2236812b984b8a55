package shared

import (
	"encoding/json"
	"maps"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// record is what S3 stores with a file or folder. A folder is an object only if it has an ETag.
type record struct {
	// Stamp is the size and modification time for which ETag, Checksum, Upload and Renewed are valid.
	Stamp    string       `json:"stamp,omitempty"`
	ETag     string       `json:"etag,omitempty"`
	Checksum checksum.Sum `json:"checksum,omitzero"`
	Upload   string       `json:"upload,omitempty"` // the ID of the multipart upload that created the file
	// Renewed is the time of the last copy onto itself. The file keeps its own time, which cannot change atomically with Stamp.
	Renewed time.Time `json:"renewed,omitzero"`
	// Implied is the owner and mode of a folder at the time when a request created it.
	Implied string `json:"implied,omitempty"`

	properties
	Tags map[string]string `json:"tags,omitempty"`
}

// properties are the headers and the user metadata of an object.
type properties struct {
	ContentType        string            `json:"type,omitempty"`
	ContentEncoding    string            `json:"encoding,omitempty"`
	ContentLanguage    string            `json:"language,omitempty"`
	ContentDisposition string            `json:"disposition,omitempty"`
	CacheControl       string            `json:"cache,omitempty"`
	Expires            string            `json:"expires,omitempty"`
	Redirect           string            `json:"redirect,omitempty"`
	Metadata           map[string]string `json:"metadata,omitempty"`
}

// parseRecord returns an empty record for invalid data. Any user who can write a file can set its record, which must
// not break a response.
func parseRecord(data []byte) (r record) {
	if json.Unmarshal(data, &r) != nil || !r.isValid() {
		return record{}
	}
	return r
}

func (r *record) isValid() bool {
	valid := httpguts.ValidHeaderFieldValue(r.ETag + r.Checksum.Type + r.Checksum.Value + r.ContentType + r.ContentEncoding +
		r.ContentLanguage + r.ContentDisposition + r.CacheControl + r.Expires + r.Redirect)
	for name, value := range r.Metadata {
		valid = valid && httpguts.ValidHeaderFieldName("x-amz-meta-"+name) && httpguts.ValidHeaderFieldValue(value)
	}
	valid = valid && r.Renewed.Year() > 0 && r.Renewed.Year() < 9999 // in UTC too, the year has four digits
	return valid && (r.Checksum == checksum.Sum{} || checksum.IsAlgorithm(r.Checksum.Algorithm))
}

// isBare reports whether an upload sets nothing but the content type.
func (r *record) isBare() bool {
	headers := r.ContentEncoding + r.ContentLanguage + r.ContentDisposition + r.CacheControl + r.Expires + r.Redirect
	return headers == "" && len(r.Metadata) == 0 && len(r.Tags) == 0
}

// contentMetadata is the user metadata in which rclone, s3cmd and mc store the hash or modification time of the content.
var contentMetadata = map[string]bool{"mtime": true, "md5chksum": true, "s3cmd-attrs": true, "mc-attrs": true}

// forgetContent removes everything that describes the content of the file before an edit.
func (r *record) forgetContent() {
	r.ETag, r.Checksum, r.Upload = "", checksum.Sum{}, ""
	r.Renewed = time.Time{}
	maps.DeleteFunc(r.Metadata, func(name, _ string) bool { return contentMetadata[strings.ToLower(name)] })
}
