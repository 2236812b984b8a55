package main

import (
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

func TestAListingShowsNoFolderOfAnotherBucket(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	for _, folder := range []string{"mine/a/b", "other/secret"} {
		if err := root.MkdirAll(folder, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for target, want := range map[string]string{
		"/?prefix=mi":                 "<Name>mine</Name>",
		"/?prefix=other/":             "<Buckets></Buckets>",
		"/mine?delimiter=/&prefix=a/": "<Prefix>a/b/</Prefix>",
	} {
		response := httptest.NewRecorder()
		server{root}.ServeHTTP(response, httptest.NewRequest("GET", target, nil))
		if got := response.Body.String(); !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%s: %s, want %s", target, got, want)
		}
	}
}
