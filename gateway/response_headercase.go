package gateway

import (
	"net/http"
	"strings"
)

// spelledHeaders caches the result of [spellAsS3] for the headers of nearly every response.
var spelledHeaders = map[string]string{
	"Etag": "ETag", "X-Amz-Id-2": "x-amz-id-2", "X-Amz-Request-Id": "x-amz-request-id", "X-Amz-Storage-Class": "x-amz-storage-class",
	"X-Amz-Version-Id": "x-amz-version-id",
}

// spellAsS3 returns the name of a response header as Amazon S3 writes it. net/http changes the case of the names that it
// receives, and some clients, such as samtools, search for S3's spelling.
func spellAsS3(canonical string) string {
	if spelled, found := spelledHeaders[canonical]; found {
		return spelled
	}
	if strings.HasPrefix(canonical, "X-Amz-") {
		return strings.ToLower(canonical)
	}
	return canonical
}

// writeHeader sends the status and the response headers, with their names in S3's spelling.
func (x *exchange) writeHeader(status int) {
	x.record.Status = status
	x.setRequestID()
	respell(x.out.Header())
	x.out.WriteHeader(status)
}

func respell(header http.Header) {
	for name, values := range header {
		if spelled := spellAsS3(name); spelled != name {
			delete(header, name)
			header[spelled] = values
		}
	}
}
