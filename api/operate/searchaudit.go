package operate

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
)

// auditChunk is the number of records that a search reads at once, and maxAuditScan the number that it reads per
// response. At that limit, the response contains the matches so far and the position at which to continue.
const (
	auditChunk   = 1000
	maxAuditScan = 50 * auditChunk
)

// auditSearch reads the audit log for a call.
type auditSearch struct {
	*call.Call
	limit   int // maximum number of matches
	maxScan int // maximum number of records to read
	narrow  bool
	own     bool                  // only records about the caller's account
	hide    func(r *audit.Record) // removes fields that the caller must not see or search
}

func searchAudit(c *call.Call, limit int) *auditSearch {
	s := &auditSearch{Call: c, limit: limit, maxScan: math.MaxInt, narrow: c.Caller.Inside || auditFilter(c) != "", own: c.Caller.Inside, hide: func(*audit.Record) {}}
	if c.Form[v1.Before.Name] != "" || auditFilter(c) != "" {
		s.maxScan = maxAuditScan // other searches read until the page is full
	}
	return s
}

// auditFilter encodes all search filters as one string.
func auditFilter(c *call.Call) (text string) {
	for _, name := range []string{"show", "caller", "user", "search"} {
		if value := c.Form[name]; value != "" {
			text += fmt.Sprintf("%s=%q ", name, value)
		}
	}
	return text
}

// isMatch reports whether a record matches the filters. A tenant sees only the records of its account.
func (s *auditSearch) isMatch(r *audit.Record) bool {
	by, user := s.Form["caller"], s.Form["user"]
	switch show := s.Form["show"]; {
	case s.own && r.Account != s.AccountInLog() && !slices.Contains(r.Accounts, s.Caller.Account),
		show == "changes" && !r.Changes(),
		show == "refused" && r.Outcome == "ok",
		by != "" && string(r.Caller) != by && !strings.HasSuffix(string(r.Caller), "/"+by) && !strings.HasSuffix(string(r.Caller), ":"+by),
		user != "" && entity.UserOf(r.Caller) != user && !slices.Contains(slices.Collect(maps.Values(r.Parameters)), user):
		return false
	}
	return s.Form["search"] == "" || s.Matches(string(r.Caller), string(r.AccessKey), r.Source, r.Agent, r.Action, r.Outcome, r.Node, r.Request) ||
		s.Matches(slices.Collect(maps.Values(r.Parameters))...)
}

// readBefore returns the newest matches before a sequence number, oldest first, and the number before which to
// continue. next is zero if there are no more records.
func (s *auditSearch) readBefore(end uint64) (found []audit.Entry, next uint64, err error) {
	for read := 0; end > 1 && len(found) < s.limit && read < s.maxScan; read += auditChunk {
		from := end - 1 - min(end-1, s.chunk())
		entries, records, err := s.read(from)
		if err != nil {
			return nil, 0, err
		}
		var part []audit.Entry
		first := from + 1
		for n := len(records) - 1; n >= 0 && len(part)+len(found) < s.limit; n-- {
			if r := &records[n]; r.Sequence < end && s.isMatch(r) {
				part = append(part, entries[n])
				if len(part)+len(found) == s.limit {
					first = r.Sequence
				}
			}
		}
		slices.Reverse(part)
		found = append(part, found...)
		if len(records) == 0 || records[0].Sequence >= end { // older records are no longer retained
			return found, 0, nil
		}
		end = first
	}
	if end <= 1 {
		end = 0
	}
	return found, end, nil
}

// readAfter returns the first matches after a sequence number, and the number after which to continue.
func (s *auditSearch) readAfter(after uint64) (found []audit.Entry, next uint64, err error) {
	for read := 0; len(found) < s.limit && read < s.maxScan; read += auditChunk {
		entries, records, err := s.read(after)
		if err != nil || len(records) == 0 {
			return found, after, err
		}
		for n := range records {
			after = records[n].Sequence
			if s.isMatch(&records[n]) {
				found = append(found, entries[n])
			}
			if len(found) == s.limit {
				break
			}
		}
	}
	return found, after, nil
}

func (s *auditSearch) chunk() uint64 {
	if s.narrow {
		return auditChunk
	}
	return uint64(s.limit)
}

// read returns the next chunk of records after a sequence number.
func (s *auditSearch) read(after uint64) ([]audit.Entry, []audit.Record, error) {
	if err := s.Context.Err(); err != nil {
		return nil, nil, call.Unavailable(err)
	}
	entries, err := s.Node.Audit.Read(after, int(s.chunk()))
	if err != nil {
		return nil, nil, fmt.Errorf("read the audit log: %w", err)
	}
	records := make([]audit.Record, len(entries))
	number := "" // the tenant's ID: most records are about other accounts, and decoding them is slow
	if s.own {
		number = string(s.AccountInLog())
	}
	for n := range entries {
		if n > 0 && number != "" && !strings.Contains(string(entries[n].Record), `"`+number+`"`) {
			records[n].Sequence = records[0].Sequence + uint64(n)
			continue
		}
		if err := json.Unmarshal(entries[n].Record, &records[n]); err != nil {
			return nil, nil, fmt.Errorf("audit record: %w", err)
		}
		s.hide(&records[n])
	}
	return entries, records, nil
}
