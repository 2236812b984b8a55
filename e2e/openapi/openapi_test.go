package openapi

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/plain"
	"github.com/doorward/doorward/iam"
)

func loadDocument(t *testing.T) *openapi3.T {
	t.Helper()
	document, err := openapi3.NewLoader().LoadFromFile("../../docs/reference/openapi.json")
	if err == nil {
		err = document.Validate(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return document
}

// checkJSON validates text against a schema.
func checkJSON(t *testing.T, what string, content openapi3.Content, text []byte) {
	t.Helper()
	var value any
	err := json.Unmarshal(text, &value)
	if err == nil {
		err = content.Get("application/json").Schema.Value.VisitJSON(value)
	}
	if err != nil {
		t.Errorf("%s: %v", what, err)
	}
}

// TestStoreFollowsTheDocument makes some changes, and then every GET that needs no parameter other
// than a name. Bodies of requests, responses and errors have to match their schemas.
func TestStoreFollowsTheDocument(t *testing.T) {
	document := loadDocument(t)
	store, err := plain.Start(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	root := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(store.AccessKey), Secret: store.Secret}
	call := func(method, template, body string) (status int) {
		t.Helper()
		what, operation := method+" "+template, document.Paths.Value(template).GetOperation(method)
		if body != "" {
			checkJSON(t, "request of "+what, operation.RequestBody.Value.Content, []byte(body))
		}
		path := strings.NewReplacer("{name}", "alice", "{account}", "physics", "{", "", "}", "").Replace(template)
		request, err := http.NewRequestWithContext(t.Context(), method, store.IAM+path, strings.NewReader(body))
		if err == nil {
			err = sigv4.Sign(request, root, "us-east-1", sigv4.IAM, sigv4.HexBody([]byte(body)), iam.At(time.Now()))
		}
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		expected := operation.Responses.Status(response.StatusCode)
		if expected == nil {
			expected = operation.Responses.Default()
		}
		const binary = "application/octet-stream"
		if expected.Value.Content.Get(binary) == nil || response.Header.Get("Content-Type") != binary {
			checkJSON(t, "response to "+what, expected.Value.Content, text)
		}
		return response.StatusCode
	}

	for _, change := range [][3]string{
		{"POST", "/v1/users", `{"name":"alice"}`},
		{"POST", "/v1/accounts", `{"name":"physics"}`},
		{"POST", "/v1/grants", `{"user":"alice","bucket":"photos","access":["read"],"expires":null}`},
		{"PUT", "/v1/users/{name}/limits", `{"requests_per_second":10}`},
	} {
		if status := call(change[0], change[1], change[2]); status != http.StatusOK {
			t.Errorf("%s %s: status %d", change[0], change[1], status)
		}
	}
	succeeded, failed := 0, 0
	for template, item := range document.Paths.Map() {
		if item.Get == nil {
			continue
		}
		if call("GET", template, "") == http.StatusOK {
			succeeded++
		} else {
			failed++
		}
	}
	if succeeded < 20 || failed == 0 {
		t.Errorf("%d GET requests succeeded and %d failed: too few to check responses and errors", succeeded, failed)
	}
}
