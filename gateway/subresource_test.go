package gateway

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// aiohttp-s3-client sends ?uploads=1, and aioaws ?delete=1.
func TestOnlyTwoSubresourcesLoseTheirValue(t *testing.T) {
	t.Parallel()
	const list = "<Delete><Object><Key>a</Key></Object></Delete>"
	writer := user(t, "valued", everything)
	reader := user(t, "valued-reader", `"Effect":"Allow","Action":["s3:Get*","s3:List*"],"Resource":"*"`)
	queries := make(chan string, 1)
	gateway := front(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost || r.URL.Query().Has("uploads") || r.URL.Query().Has("acl") {
			queries <- r.URL.RawQuery
		}
	}))
	for _, row := range []struct {
		as                   sigv4.Credentials
		method, target, body string
		want, forwarded      string // a part of the response, and the query that the server receives
	}{
		{writer, "POST", "/bucket/k?uploads=1", "", "", "uploads="},
		{writer, "POST", "/bucket?delete=1", list, "", "delete="},
		{reader, "POST", "/bucket/k?uploads=1", "", "AccessDenied", ""},
		{reader, "POST", "/bucket?delete=1", list, "AccessDenied", ""},
		{writer, "POST", "/bucket/k?uploads=2", "", "takes no value", ""},
		{writer, "POST", "/bucket/k?uploads=1&uploads", "", "InvalidArgument", ""},
		{writer, "POST", "/bucket/k?restore=1", "", "takes no value", ""},
		{writer, "GET", "/bucket?uploads=1", "", "takes no value", ""},
		{writer, "GET", "/bucket?acl=1", "", "takes no value", ""},
	} {
		status, text := send(t, request(t, row.as, row.method, gateway, row.target, sigv4.HexBody([]byte(row.body)), strings.NewReader(row.body)))
		forwarded := ""
		if len(queries) > 0 {
			forwarded = <-queries
		}
		if !strings.Contains(text, row.want) || forwarded != row.forwarded || forwarded != "" && status != http.StatusOK {
			t.Errorf("%s %s: %d %s; the server received %q", row.method, row.target, status, text, forwarded)
		}
	}
}
