package api

import "testing"

func TestADryRunChangesNoSetting(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const body = `{"key_max_age":86400}`
	w.mustJSON(w.root, "PATCH", "/v1/settings?dry_run=true", body)
	if age := w.store.View().Settings().KeyMaxAge; age != 0 {
		t.Errorf("after a dry run, key_max_age is %d", age)
	}
	w.mustJSON(w.root, "PATCH", "/v1/settings", body)
	if age := w.store.View().Settings().KeyMaxAge; age != 86400 {
		t.Errorf("key_max_age is %d", age)
	}
}
