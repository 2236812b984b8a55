package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
)

func TestLinksAndClientsUseTheRegionOfTheS3Servers(t *testing.T) {
	t.Parallel()
	for setting, want := range map[string]string{"": "us-east-1", "eu-central-1": "eu-central-1"} {
		w := newWorldAs(t, call.Config{S3: "https://s3.example.org", S3Region: setting})
		alice := w.user("alice", allow("s3:GetObject", "*"))
		if got := w.mustJSON(alice, "GET", "/v1/caller", "")["s3_region"]; got != want {
			t.Errorf("the caller's region is %v, want %s", got, want)
		}
		if link := w.mustJSON(alice, "POST", "/v1/links", `{"resource":"s3://photos/a.jpg","seconds":60}`)["url"].(string); !strings.Contains(link, want) {
			t.Errorf("%s is not signed for %s", link, want)
		}
	}
}
