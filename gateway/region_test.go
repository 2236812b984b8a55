package gateway

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar"
)

func TestClientsCanDiscoverTheRegion(t *testing.T) {
	t.Parallel()
	const region, lookup = "eu-central-1", "us-east-1"
	allowed := user(t, "locator", everything)
	denied := user(t, "not-locator", `"Effect":"Allow","Action":"s3:GetObject","Resource":"*"`)
	wrong := sigv4.Credentials{AccessKeyID: allowed.AccessKeyID, Secret: "wrong"}
	start := func(anyRegion bool) string {
		config := sidecar.DefaultConfig()
		config.Region, config.AnyRegion = region, anyRegion
		authorizer, err := sidecar.New(config, worldOf(t).node.Feed())
		if err != nil {
			t.Fatal(err)
		}
		running := service.Start("sidecar", authorizer.Run)
		t.Cleanup(func() { running.Stop() })
		if err := authorizer.Wait(t.Context(), worldOf(t).node.View().Index()); err != nil {
			t.Fatal(err)
		}
		return front(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, "<ListAllMyBucketsResult><Buckets><Bucket><Name>located</Name></Bucket></Buckets></ListAllMyBucketsResult>")
		}), func(c *Config) { c.Sidecar, c.Region = Inside{authorizer}, region })
	}
	strict, lenient := start(false), start(true)
	for _, row := range []struct {
		name, front           string
		as                    sigv4.Credentials
		method, target, scope string
		status                int
		body                  string
	}{
		{"an anonymous HEAD", strict, sigv4.Credentials{}, "HEAD", "/located", "", 403, ""},
		{"a denied HEAD", strict, denied, "HEAD", "/located", region, 403, ""},
		{"an allowed HEAD", strict, allowed, "HEAD", "/located", region, 200, ""},
		{"a HEAD for another region", strict, allowed, "HEAD", "/located", lookup, 400, ""},
		{"the location", strict, allowed, "GET", "/located?location", lookup, 200, ">" + region + "<"},
		{"the buckets", strict, allowed, "GET", "/", lookup, 200, "located"},
		{"the location without permission", strict, denied, "GET", "/located?location", lookup, 403, "AccessDenied"},
		{"the location with a wrong secret", strict, wrong, "GET", "/located?location", lookup, 403, "SignatureDoesNotMatch"},
		{"the location for a third region", strict, allowed, "GET", "/located?location", "moon-1", 400, "<Region>" + region},
		{"a list of objects is no lookup", strict, allowed, "GET", "/located", lookup, 400, "<Region>" + region},
		{"nor is an object", strict, allowed, "GET", "/located/k?location", lookup, 400, "<Region>" + region},
		{"an empty region", lenient, allowed, "GET", "/located/k", "", 400, "<Region>" + region},
	} {
		r := request(t, sigv4.Credentials{}, row.method, row.front, row.target, "", nil)
		if row.as.AccessKeyID != "" {
			if err := sigv4.Sign(r, row.as, row.scope, sigv4.S3, sigv4.UnsignedPayload, now()); err != nil {
				t.Fatal(err)
			}
		}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(response.Body) // a partial body fails below
		response.Body.Close()
		named := response.Header.Get(bucketRegion) == region || row.method == "GET" && row.status == 200
		if response.StatusCode != row.status || !strings.Contains(string(text), row.body) || !named {
			t.Errorf("%s: %d %v %s", row.name, response.StatusCode, response.Header, text)
		}
	}
}
