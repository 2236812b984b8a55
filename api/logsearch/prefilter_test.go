package logsearch

import (
	"encoding/json"
	"testing"

	"github.com/doorward/doorward/api/audit"
)

func TestOnlySuccessfulCallsAreSkippedUndecoded(t *testing.T) {
	for _, row := range []struct {
		name   string
		record audit.Record
		want   bool
	}{
		{"a success", audit.Record{Outcome: "ok"}, true},
		{"a denial", audit.Record{Outcome: "AccessDenied"}, false},
		{"a denial with a parameter of that name", audit.Record{Outcome: "AccessDenied", Parameters: map[string]string{"outcome": "ok"}}, false},
		{"a denial with that text in a value", audit.Record{Outcome: "AccessDenied", Agent: `"outcome":"ok"`}, false},
	} {
		if line, err := json.Marshal(row.record); err != nil || isSuccess(line) != row.want {
			t.Errorf("%s: %s is skipped: %t; error %v", row.name, line, !row.want, err)
		}
	}
}
