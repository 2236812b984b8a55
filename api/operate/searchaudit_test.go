package operate

import (
	"fmt"
	"testing"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/backend"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
)

// longLog has as many records, and counts those that are read. Only the first is a change.
type longLog struct {
	backend.Auditor
	length, read uint64
}

func (l *longLog) Read(after uint64, limit int) (all []audit.Entry, err error) {
	for n := after + 1; n <= l.length && len(all) < limit; n++ {
		index := 0
		if n == 1 {
			index = 1
		}
		all = append(all, audit.Entry{Record: fmt.Appendf(nil, `{"sequence":%d,"index":%d}`, n, index)})
	}
	l.read += uint64(len(all))
	return all, nil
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
