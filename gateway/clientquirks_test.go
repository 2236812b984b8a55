package gateway

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

func TestAWatchIsNotToldThatItsSignatureIsWrong(t *testing.T) {
	t.Parallel()
	key, url := worldOf(t).root, front(t, new(server))
	key.Secret += "x" // mc's signature does not match either
	for target, want := range map[string]string{
		"/bucket/?events=s3%3AObjectCreated%3A%2A&events=s3%3AObjectAccessed%3A%2A&ping=10": "activity --follow",
		"/bucket?prefix=events=s3": "SignatureDoesNotMatch",
	} {
		if _, text := send(t, request(t, key, "GET", url, target, sigv4.UnsignedPayload, nil)); !strings.Contains(text, want) {
			t.Errorf("%s: %s", target, text)
		}
	}
}

func TestAnEmptyTaggingHasNoTagsForConditions(t *testing.T) {
	t.Parallel()
	url := front(t, new(server))
	for absent, want := range map[string]int{"true": http.StatusOK, "false": http.StatusForbidden} {
		key := user(t, "absent-"+absent, `"Effect":"Allow","Action":"s3:*","Resource":"*","Condition":{"Null":{"s3:RequestObjectTagKeys":"`+absent+`"}}`)
		for _, body := range []string{"<Tagging/>", "<Tagging><TagSet/></Tagging>"} {
			if status, text := send(t, request(t, key, "PUT", url, "/bucket/k?tagging", sigv4.UnsignedPayload, strings.NewReader(body))); status != want {
				t.Errorf("%s with Null %s: %d %s", body, absent, status, text)
			}
		}
	}
}

// A server in the same process gets these headers without the trimming of net/http.
func TestValuesFromAQueryAreTrimmed(t *testing.T) {
	t.Parallel()
	header := http.Header{}
	_, err := buildQuery(http.MethodPut, "x-amz-object-lock-legal-hold=%20OFF%20&Content-Type=%20a%2Fb%20", header)
	if err != nil || header.Get("X-Amz-Object-Lock-Legal-Hold") != "OFF" || header.Get("Content-Type") != "a/b" {
		t.Errorf("%q, %v", header, err)
	}
}
