package logsearch

import (
	"encoding/json"
	"log/slog"
	"strconv"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// ReadAudit returns a page of the audit log, for clients that follow or search it.
func ReadAudit(c *call.Call) (*v1.AuditLog, error) {
	sequence, head, err := auditHead(c)
	if err != nil {
		return nil, err
	}
	search := searchAudit(c, int(c.Seconds("limit", 100)))
	if search.period, err = parseAuditPeriod(c); err != nil {
		return nil, err
	}
	var entries []audit.Entry
	var next, first uint64 // first is the sequence number before the first record read
	if text := c.Form["after"]; text != "" {
		if c.Form["before"] != "" {
			return nil, iam.Errorf(iam.InvalidInput, "Specify after or before, not both: after reads forward from a record, and before reads backward.")
		}
		if first, err = strconv.ParseUint(text, 10, 64); err == nil {
			entries, next, err = search.readAfter(first)
		}
	} else {
		end := sequence + 1
		if text := c.Form["before"]; text != "" {
			end, err = strconv.ParseUint(text, 10, 64)
		}
		if err == nil {
			entries, next, err = search.readBefore(min(end, sequence+1))
		}
		first = max(next, 1) - 1
	}
	if err != nil {
		return nil, err
	}
	begins, err := search.findBeginning()
	if err != nil {
		return nil, err
	}
	c.Follow(auditFilter(c), first)
	return &v1.AuditLog{
		Entries: append([]audit.Entry{}, entries...), Changes: listChanges(entries), Next: next, Sequence: sequence, Head: head.String(),
		Incomplete: c.Node.IsAuditIncomplete(), Begins: begins,
	}, nil
}

func listChanges(entries []audit.Entry) (sequences []uint64) {
	for _, e := range entries {
		var r audit.Record
		if json.Unmarshal(e.Record, &r) == nil && r.Changes() {
			sequences = append(sequences, r.Sequence)
		}
	}
	return sequences
}

// auditHead flushes recent calls to the audit log, and returns the sequence number and hash of the last record.
func auditHead(c *call.Call) (uint64, audit.Hash, error) {
	if c.Node.Audit == nil {
		return 0, audit.Hash{}, iam.Errorf(form.NotFound, "This node has no audit log.")
	}
	if err := c.Node.Audit.Flush(c.Context); err != nil {
		c.Node.Log.Warn("the newest calls are not in the audit log yet", slog.Any("error", err))
	}
	sequence, hash := c.Node.Audit.Head()
	return sequence, hash, nil
}
