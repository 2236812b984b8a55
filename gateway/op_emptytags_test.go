package gateway

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
)

func TestOnlyAServerThatStoresNoTagsHasEmptyTagSets(t *testing.T) {
	t.Parallel()
	as := user(t, "mover", `"Effect":"Allow","Action":"s3:*","NotResource":"arn:aws:s3:::bucket/private"`)
	for _, row := range []struct {
		product            compat.Product
		method, path, want string
	}{
		{compat.Garage, "GET", "/bucket/a", "<TagSet></TagSet>"},
		{compat.CloudflareR2, "GET", "/bucket/a", "<TagSet></TagSet>"},
		{compat.GoogleCloud, "GET", "/bucket/a", "<TagSet></TagSet>"},
		{compat.Garage, "GET", "/bucket/missing", "NoSuchKey"},
		{compat.Garage, "GET", "/missing/a", "NoSuchBucket"},
		{compat.Garage, "GET", "/bucket/failing", "ServiceUnavailable"},
		{compat.Garage, "GET", "/bucket/private", "AccessDenied"},
		{compat.Garage, "DELETE", "/bucket/a", "NotImplemented"},
		{compat.Unknown, "GET", "/bucket/a", "NotImplemented"}, // it may have tags
	} {
		behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Query().Has("tagging"):
				t.Errorf("%+v: the server, which may ignore the subresource, got %s", row, r.RequestURI)
			case strings.Contains(r.URL.Path, "missing"):
				w.WriteHeader(http.StatusNotFound)
			case strings.Contains(r.URL.Path, "failing"):
				w.WriteHeader(http.StatusInternalServerError)
			}
		}}
		front, _ := at(t, "own", behind, func(c *Config) { c.Type = row.product })
		if status, body := send(t, request(t, as, row.method, front, row.path+"?tagging", sigv4.UnsignedPayload, nil)); !strings.Contains(body, row.want) {
			t.Errorf("%+v: %d %s", row, status, body)
		}
	}
}
