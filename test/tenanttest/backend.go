package tenanttest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
)

// backend is a mock S3 server with the tenant's bucket. It needs no socket, so it also works in a synctest bubble.
type backend struct{ objects sync.Map }

// RoundTrip implements [http.RoundTripper].
func (b *backend) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		defer r.Body.Close()
		var err error
		if body, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
	}
	w := httptest.NewRecorder()
	path, _, _ := strings.Cut(r.URL.RequestURI(), "?")
	content, exists := b.objects.Load(path)
	switch {
	case path == "/":
		w.WriteString(`<ListAllMyBucketsResult><Buckets><Bucket><Name>` + bucketName + `</Name><CreationDate>1999-01-01T00:00:00.000Z</CreationDate></Bucket></Buckets></ListAllMyBucketsResult>`)
	case strings.Trim(path, "/") == bucketName: // the gateway measures the bucket
		w.WriteString(`<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>`)
	case r.Method == http.MethodPut:
		b.objects.Store(path, string(body))
	case exists:
		w.WriteString(content.(string))
	default:
		w.WriteHeader(http.StatusNotFound)
		w.WriteString(`<Error><Code>NoSuchKey</Code></Error>`)
	}
	response := w.Result()
	response.Request = r
	return response, nil
}
