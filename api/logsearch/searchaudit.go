package logsearch

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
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
	period  auditPeriod
	own     bool                  // only records about the caller's account
	hide    func(r *audit.Record) // removes fields that the caller must not see or search

	selects func(r *audit.Record) bool // if set, one more filter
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
	for _, name := range []string{"show", "caller", "user", "search", v1.DerivedFrom.Name, v1.SinceTime.Name, v1.UntilTime.Name} {
		if value := c.Form[name]; value != "" {
			text += fmt.Sprintf("%s=%q ", name, value)
		}
	}
	return text
}

// searchWords make a search for a verb find the changes that the history does not have.
var searchWords = map[string]string{
	v1.RemoveMember.Pattern: "removed node", v1.LeaveCluster.Pattern: "removed node", v1.PromoteMember.Pattern: "promoted node",
	v1.TransferLeadership.Pattern: "transferred leadership", v1.CreateJoinToken.Pattern: "created join token",
	v1.DeleteJoinToken.Pattern: "deleted join token, removed host",
}

// isMatch reports whether a record matches the filters. A tenant sees only the records of its account.
func (s *auditSearch) isMatch(r *audit.Record) bool {
	by, user, source := s.Form["caller"], s.Form["user"], iam.AccessKeyID(s.Form[v1.DerivedFrom.Name])
	switch show := s.Form["show"]; {
	case s.own && r.Account != s.AccountInLog() && !slices.Contains(r.Accounts, s.Caller.Account),
		s.own && s.isAboutOthers(r),
		source != "" && r.AccessKey != source && !slices.Contains(r.IssuedBy, source),
		s.period.isSet() && s.period.excludes(r.Time),
		s.selects != nil && !s.selects(r),
		show == "changes" && !r.Changes(),
		show == "refused" && r.Outcome == "ok",
		by != "" && string(r.Caller) != by && !strings.HasSuffix(string(r.Caller), "/"+by) && !strings.HasSuffix(string(r.Caller), ":"+by),
		user != "" && entity.UserOf(r.Caller) != user && r.User != user && !slices.Contains(slices.Collect(maps.Values(r.Parameters)), user):
		return false
	}
	return s.Form["search"] == "" || s.Matches(string(r.Caller), string(r.AccessKey), r.Source, r.Agent, r.Action, r.Outcome, r.Node, r.Request, searchWords[r.Action]) ||
		s.Matches(slices.Collect(maps.Values(r.Parameters))...)
}

// readBefore returns the newest matches before a sequence number, oldest first, and the number before which to
// continue. next is zero if there are no more records.
func (s *auditSearch) readBefore(end uint64) (found []audit.Entry, next uint64, err error) {
	var accounts []iam.AccountID
	if s.own {
		accounts = []iam.AccountID{s.AccountInLog(), s.Caller.Account}
	}
	read, mayMatch := 0, s.newPrefilter()
	for line, err := range s.Node.Audit.Backward(s.Context, end, accounts) {
		if err != nil && s.Context.Err() != nil {
			return nil, 0, call.Unavailable(s.Context.Err())
		} else if err != nil {
			return nil, 0, fmt.Errorf("read the audit log: %w", err)
		}
		if mayMatch(line.Text) {
			e, r, err := line.Decode()
			if err != nil {
				return nil, 0, fmt.Errorf("read the audit log: %w", err)
			}
			s.hide(&r)
			if s.isMatch(&r) {
				found = append(found, e)
			}
		}
		if read++; line.Sequence > 1 && (len(found) >= s.limit || read == s.maxScan) {
			next = line.Sequence
			break
		}
	}
	slices.Reverse(found)
	return found, next, nil
}

// unescaped matches texts that JSON encodes as they are.
var unescaped = regexp.MustCompile(`^[\w+=,.@:/-]+$`)

// newPrefilter returns a test that rules out lines by their text, so that they need not be decoded.
func (s *auditSearch) newPrefilter() (mayMatch func(line []byte) bool) {
	var needed [][]byte
	for _, text := range []string{s.Form["caller"], s.Form["user"], s.Form[v1.DerivedFrom.Name]} {
		if unescaped.MatchString(text) {
			needed = append(needed, []byte(text))
		}
	}
	onlyDenied := s.Form["show"] == "refused"
	return func(line []byte) bool {
		if s.period.isSet() && s.period.excludesLine(line) {
			return false
		}
		return !(onlyDenied && isSuccess(line)) && !slices.ContainsFunc(needed, func(text []byte) bool { return !bytes.Contains(line, text) })
	}
}

// isSuccess reports whether a line certainly records a successful call. A parameter can also have the name outcome, so the line must
// have that name only once.
func isSuccess(line []byte) bool {
	name := []byte(`outcome":"`)
	_, value, found := bytes.Cut(line, name)
	return found && bytes.HasPrefix(value, []byte(`ok"`)) && !bytes.Contains(value, name)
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
