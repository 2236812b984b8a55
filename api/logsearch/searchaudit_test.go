package logsearch

import (
	"context"
	"fmt"
	"iter"
	"testing"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// longLog has as many records, and counts those that are read. Only the first is a change.
type longLog struct {
	nodeapi.Auditor
	length, read uint64
}

func (l *longLog) Backward(_ context.Context, before uint64, _ []iam.AccountID) iter.Seq2[audit.Line, error] {
	return func(yield func(audit.Line, error) bool) {
		for n := min(before-1, l.length); n > 0; n-- {
			index := 0
			if n == 1 {
				index = 1
			}
			l.read++
			record := fmt.Appendf(nil, `{"record":{"sequence":%d,"index":%d}}`, n, index)
			if !yield(audit.Line{Sequence: n, Text: record}, nil) {
				return
			}
		}
	}
}

func TestAnAnswerReadsABoundedPartOfTheLog(t *testing.T) {
	log := &longLog{length: 2*maxAuditScan + 10}
	c := new(call.Call)
	c.Context, c.Form = t.Context(), form.Values{"show": "changes"}
	c.Node = new(call.Node)
	c.Node.Audit = log
	answers := 0
	for before := log.length + 1; before > 0; answers++ {
		log.read = 0
		found, next, err := searchAudit(c, 50).readBefore(before)
		if err != nil || log.read > maxAuditScan || next >= before || (len(found) == 1) != (next == 0) {
			t.Fatalf("before %d: %d found, go on at %d, %v, after %d records", before, len(found), next, err, log.read)
		}
		before = next
	}
	if answers != 3 {
		t.Errorf("%d answers, want 3", answers)
	}
}
