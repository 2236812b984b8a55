package backends

import (
	"strings"
	"testing"
)

func TestAnObjectAtGarageHasAnEmptyTagSet(t *testing.T) {
	s := startGarageSite(t, false)
	s.gateway.do(t, request{method: "PUT", bucket: "films"})
	s.gateway.do(t, request{method: "PUT", bucket: "films", key: "a", body: marker})
	for key, want := range map[string]string{"a": "<TagSet></TagSet>", "b": "NoSuchKey"} {
		if got := s.gateway.try(t, request{method: "GET", bucket: "films", key: key, query: pairs("tagging", "")}); !strings.Contains(got.body, want) {
			t.Errorf("%s: %d %s", key, got.status, got.body)
		}
	}
}
