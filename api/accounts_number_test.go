package api

import (
	"strings"
	"testing"
)

// TestDeletedAccountNumberIsNotReused: bucket policies may still let it in.
func TestDeletedAccountNumberIsNotReused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.tenant("mia", allow("*", "*"))
	w.mustJSON(w.root, "DELETE", "/v1/accounts/111111111111?cascade=true", "")
	again := w.json(w.root, "POST", "/v1/accounts", `{"id":"111111111111","name":"other"}`)
	if again.status != 409 || !strings.Contains(again.message, "Choose another number, or omit the number") {
		t.Errorf("%d %s", again.status, again.body)
	}
	w.want(w.json(w.root, "GET", "/v1/accounts/111111111111", ""), 404, "NoSuchEntity")
	w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"other"}`)
}
