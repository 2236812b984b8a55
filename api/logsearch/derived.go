package logsearch

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// DerivedCalls returns a page of the calls that a key or session signed, or a credential that it issued, newest first. They are those
// in all accounts if the caller is allowed to read them, or else those in its own. before and next are sequence numbers; zero is the
// end of the log, and next is zero after the last page. Without a key, selects chooses the calls.
func DerivedCalls(c *call.Call, key iam.AccessKeyID, selects func(*audit.Record) bool, before uint64) (calls []v1.AccountRecord, next uint64, err error) {
	inner := *c
	inner.Form = maps.Clone(c.Form)
	inner.Form[v1.DerivedFrom.Name] = string(key)
	search := searchAudit(&inner, auditChunk)
	if key == "" {
		search.selects = selects
		search.maxScan = maxAuditScan
	}
	if all := (call.Target{ARN: "*"}); c.Need("doorward:ReadAudit", all) != nil {
		if err := c.Need("doorward:ReadAccountAudit", all); err != nil {
			return nil, 0, err
		}
		search.own = true
		search.hide = func(r *audit.Record) { redactRecord(r, c.Caller.Account) }
	}
	if before == 0 {
		last, _, err := auditHead(c)
		if err != nil {
			return nil, 0, err
		}
		before = last + 1
	}
	found, next, err := search.readBefore(before)
	for _, e := range slices.Backward(found) {
		var r audit.Record
		if err := json.Unmarshal(e.Record, &r); err != nil {
			return nil, 0, fmt.Errorf("audit record: %w", err)
		}
		search.hide(&r)
		calls = append(calls, v1.AccountRecordOf(&r))
	}
	return calls, next, err
}
