package logsearch

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// auditPeriod selects records by their time. A zero time is an open end. Records can be buffered, and clocks can be wrong, so the log
// is not in order of time, and a search never stops at an older record.
type auditPeriod struct{ since, until time.Time }

func parseAuditPeriod(c *call.Call) (p auditPeriod, err error) {
	if p.since, err = parseLogTime(c, v1.SinceTime, time.Time{}); err != nil {
		return p, err
	}
	if p.until, err = parseLogTime(c, v1.UntilTime, time.Time{}); err != nil {
		return p, err
	}
	if !p.until.IsZero() && !p.since.Before(p.until) {
		return p, iam.Errorf(iam.ValidationError, "The period is empty: since must be before until.")
	}
	return p, nil
}

func (p auditPeriod) isSet() bool { return !p.since.IsZero() || !p.until.IsZero() }

// excludes reports whether a time is known to be outside the period.
func (p auditPeriod) excludes(text string) bool {
	at, err := time.Parse(time.RFC3339, text)
	return err == nil && (at.Before(p.since) || !p.until.IsZero() && !at.Before(p.until))
}

// excludesLine is excludes for a line that is not decoded. The time precedes all keys that callers choose.
func (p auditPeriod) excludesLine(line []byte) bool {
	_, rest, _ := bytes.Cut(line, []byte(`"time":"`))
	text, _, _ := bytes.Cut(rest, []byte(`"`))
	return p.excludes(string(text))
}

// findBeginning returns the time from which the log has records, or "" for a search without a period. Call it after the search,
// because old records can be deleted at any time.
func (s *auditSearch) findBeginning() (string, error) {
	if !s.period.isSet() {
		return "", nil
	}
	entries, err := s.Node.Audit.Read(0, 1)
	if err != nil {
		return "", fmt.Errorf("read the audit log: %w", err)
	}
	oldest := audit.Record{Time: s.Now.ISO()}
	if len(entries) > 0 {
		if err := json.Unmarshal(entries[0].Record, &oldest); err != nil {
			return "", fmt.Errorf("audit record: %w", err)
		}
	}
	begins, err := time.Parse(time.RFC3339, oldest.Time)
	if err != nil {
		return "", fmt.Errorf("audit record: %w", err)
	}
	if s.own && s.AccountInLog() != "" && begins.Before(s.OwnAccount().Created.Go()) { // a tenant must not learn of older calls
		begins = s.OwnAccount().Created.Go()
	}
	return begins.UTC().Format(time.RFC3339Nano), nil
}
