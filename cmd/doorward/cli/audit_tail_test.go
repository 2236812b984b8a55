package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/audit"
	v1 "github.com/doorward/doorward/api/v1"
)

// pagedAudit is a node whose log has 2,500 calls, of which a page has at most 700.
type pagedAudit struct {
	isTenant bool
	begins   string
}

const pagedCalls = 2500

func (p pagedAudit) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Amzn-RequestId", "1")
	w.Header().Set("Content-Type", "application/json")
	if p.isTenant && r.URL.Path == "/v1/audit" {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"error":{"code":"AccessDenied","message":"Denied."}}`)
		return
	}
	end, _ := strconv.Atoi(cmp.Or(r.FormValue("before"), r.FormValue("Marker"), strconv.Itoa(pagedCalls+1)))
	limit, _ := strconv.Atoi(r.FormValue("limit") + r.FormValue("MaxItems"))
	first := max(1, end-min(limit, 700))
	store, account := v1.AuditLog{Begins: p.begins}, v1.AccountAudit{Begins: p.begins}
	for n := first; n < end; n++ {
		record := audit.Record{Sequence: uint64(n), Action: fmt.Sprint("Call", n)}
		text, _ := json.Marshal(record)
		store.Entries = append(store.Entries, audit.Entry{Record: text})
		account.Records = append(account.Records, v1.AccountRecordOf(&record))
	}
	slices.Reverse(account.Records)
	if first > 1 {
		store.Next, account.Marker = uint64(first), strconv.Itoa(first)
	}
	_ = json.NewEncoder(w).Encode(map[bool]any{false: store, true: account}[p.isTenant])
}

func TestAuditTailPrintsEveryPageOldestFirst(t *testing.T) {
	t.Parallel()
	const begins = "2026-03-01T00:00:00Z"
	for _, row := range []struct {
		flags, begins string
		calls         int
		isLate        bool
	}{
		{"--lines 1000", "", 1000, false},
		{"--since 2026-03-01", begins, pagedCalls, false},
		{"--since 2026-02-28 --until 2026-03-31", begins, pagedCalls, true},
		{"--until 2026-03-31", begins, pagedCalls, true},
		{"--since 2026-03-01", "", 0, false}, // the node has ignored the period
	} {
		for _, isTenant := range []bool{false, true} {
			node := httptest.NewServer(pagedAudit{isTenant, row.begins})
			t.Cleanup(node.Close)
			env := map[string]string{"AWS_ACCESS_KEY_ID": "AKIAEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret", "HOME": t.TempDir()}
			var out, warnings strings.Builder
			code := Main(t.Context(), Process{
				Args: strings.Fields("--endpoint " + node.URL + " audit tail " + row.flags), Out: &out, Err: &warnings, Getenv: func(name string) string { return env[name] },
			})
			lines := slices.Collect(strings.Lines(out.String()))
			if len(lines) != row.calls || (code == 0) != (row.calls > 0) || strings.Contains(warnings.String(), "begins at "+begins) != row.isLate {
				t.Errorf("%s, tenant %t: %d calls, exit code %d: %s", row.flags, isTenant, len(lines), code, &warnings)
			}
			for i, line := range lines {
				if want := fmt.Sprintf(": Call%d ", pagedCalls-len(lines)+i+1); !strings.Contains(line, want) {
					t.Fatalf("%s, tenant %t: %q lacks %q", row.flags, isTenant, line, want)
				}
			}
		}
	}
}
