package confine

import (
	"context"
	"log/slog"
	"testing"
)

func TestAFailedProbeBlocksTheRequestAndIsNotCached(t *testing.T) {
	failures := []step{{err: errNoResponse}, get("", 500, ""), get("", 503, ""), get("", 429, ""), get("", 408, "")}
	for want, healthy := range map[string]step{forwarded: get("", 404, noSuchBucket), "AccessDenied": get("", 200, `{"users":[]}`)} {
		for _, next := range failures {
			guard := NewAdminAPIs(func(context.Context, string, string) (Response, error) { return next.response, next.err }, slog.New(slog.DiscardHandler))
			if got := outcomeOf(new(Request), guard.Check(t.Context(), "admin", "user")); got != "ServiceUnavailable" {
				t.Errorf("after %+v, the request is %s", next, got)
			}
			next = healthy
			if got := outcomeOf(new(Request), guard.Check(t.Context(), "admin", "user")); got != want {
				t.Errorf("after the server has recovered: %s, want %s", got, want)
			}
		}
	}
}
