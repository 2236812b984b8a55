package frontend

import (
	"bytes"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/doorward/doorward/iam"
)

// This file reads MinIO's audit log to detect created and deleted buckets. An authorization request
// does not show whether the operation succeeded. RustFS's log is not usable for this either: it records
// success for the creation of a bucket that already existed.

// maxLog is the maximum size in bytes of one batch of log entries.
const maxLog = 4 << 20

// bucketEvent is the creation or deletion of a bucket by an access key.
type bucketEvent struct {
	bucket string
	by     iam.AccessKeyID
	gone   bool
}

// eventOf returns the event for an operation. ok is true only for a successful bucket creation or deletion.
func eventOf(operation, bucket, by string, status int) (e bucketEvent, ok bool) {
	e = bucketEvent{bucket: bucket, by: iam.AccessKeyID(by)}
	switch operation {
	case "PutBucket":
	case "DeleteBucket":
		e.gone = true
	default:
		return e, false
	}
	return e, status >= 200 && status < 300 && bucket != "" && by != ""
}

// auditEntry is an entry of MinIO's audit log.
type auditEntry struct {
	API struct {
		Name   string `json:"name"`
		Bucket string `json:"bucket"`
		Status int    `json:"statusCode"`
	} `json:"api"`
	Header    map[string]string `json:"requestHeader"`
	AccessKey string            `json:"accessKey"`
	Parent    string            `json:"parentUser"` // set for MinIO's own sessions and service accounts
}

// isForced reports whether the client may have used force-create, which succeeds even if the bucket already exists.
func (e *auditEntry) isForced() bool {
	for name := range e.Header {
		if strings.EqualFold(name, "X-Minio-Force-Create") {
			return true
		}
	}
	return len(e.Header) == 0 // without logged headers, it cannot be ruled out
}

func readMinIOLog(body []byte) (events []bucketEvent, err error) {
	for d := json.NewDecoder(bytes.NewReader(body)); ; {
		var entry auditEntry
		if err := d.Decode(&entry); errors.Is(err, io.EOF) {
			return events, nil
		} else if err != nil {
			return nil, err
		}
		by := entry.AccessKey
		if entry.Parent != "" {
			by = strings.TrimPrefix(entry.Parent, "custom:")
		}
		if e, ok := eventOf(entry.API.Name, entry.API.Bucket, by, entry.API.Status); ok && (e.gone || !entry.isForced()) {
			events = append(events, e)
		}
	}
}

// log receives audit log entries from an S3 server and reports the bucket events to the store. The server
// authenticates with the same token as for its other requests.
func (d *doors) log(w http.ResponseWriter, r *http.Request) {
	if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte(d.config.MinIOToken)) != 1 {
		http.Error(w, "The token does not match minio_token_file.", http.StatusForbidden)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxLog))
	var events []bucketEvent
	if err == nil {
		events, err = readMinIOLog(body)
	}
	if err != nil {
		http.Error(w, "The body contains no audit log entries.", http.StatusBadRequest)
		return
	}
	for _, e := range events {
		err := d.authorizer.BucketChanged(r.Context(), e.bucket, e.by, e.gone)
		if err == nil {
			continue
		}
		d.config.Logger.Warn("cannot record the owner of a bucket", "bucket", e.bucket, "deleted", e.gone, "access_key", e.by, "error", err)
		if _, refused := errors.AsType[*iam.Error](err); !refused {
			http.Error(w, "The store cannot be reached.", http.StatusServiceUnavailable)
			return
		}
	}
}
