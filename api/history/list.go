package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/state/topic"
)

// maxScanned is the maximum number of changes scanned for one response. At that limit, the response has the matches so far and a marker.
const maxScanned = 50_000

// viewer is the caller's view of the history. Visibility follows the permissions for the audit log.
type viewer struct {
	*call.Call
	account bool         // sees the records of the caller's account
	store   bool         // also sees the store's own records
	own     iam.UniqueID // if account is false: sees only this user's changes to its own service accounts

	users map[string]iam.Ref // of the account, by the names of their limits; nil: not needed yet

	deletedUsers map[string]string // their names, by the names of their limits; nil: not needed yet
}

// checkHistoryEnabled rejects calls to a node without a history.
func checkHistoryEnabled(c *call.Call) error {
	if c.Node.History == nil {
		return iam.Errorf(form.NotFound, "This node has no change history.")
	}
	return nil
}

// newViewer determines which changes the caller is allowed to see.
func newViewer(c *call.Call) (viewer, error) {
	s := viewer{Call: c}
	if err := checkHistoryEnabled(c); err != nil {
		return s, err
	}
	const permission = "doorward:ReadAccountAudit"
	if c.Operator() && !c.Caller.Inside && c.DecideUse("doorward:ReadAudit", call.Target{ARN: "*"}, nil).Allowed() {
		s.account, s.store = true, true
		return s, c.CheckNoDeny(permission, "*")
	}
	if u := c.Caller.User; u != nil && c.Caller.Is(u.Name) && !c.DecideUse(permission, call.Target{ARN: "*"}, nil).Allowed() {
		s.own = u.ID
		return s, c.CheckNoDeny(permission, "*")
	}
	if err := c.Need(permission, call.Target{ARN: "*"}); err != nil {
		return s, err
	}
	s.account = true
	return s, nil
}

// visibleRecords returns the records of a change that the caller is allowed to see.
func (s *viewer) visibleRecords(e *iam.HistoryEntry) (seen []iam.Changed) {
	if !s.account && (e.Actor.Account() != s.Caller.Account || !s.Caller.Is(entity.UserOf(e.Actor))) {
		return nil
	}
	var limits []iam.Changed // of users; these records belong to no account
	all := withoutDerived(e)
	seen = all[:0] // a step of an import has a thousand records
	for i := range all {
		r := &all[i]
		account := state.AccountOf(&r.Was)
		if account == "" {
			account = state.AccountOf(&r.Is)
		}
		switch {
		case !s.account:
			if r.Owner == s.own && s.isServiceAccount(r) {
				seen = append(seen, *r)
			}
		case account == s.Caller.Account, state.AccountOf(&r.Is) == s.Caller.Account, account == "" && (s.store || s.isOwnLimits(e, r) || s.isOwnAlias(r)):
			seen = append(seen, *r)
		case isUserLimits(r):
			limits = append(limits, *r)
		}
	}
	if len(seen) > 0 {
		seen = append(seen, limits...)
	}
	return seen
}

// isOwnAlias reports whether a change affects only the alias of the caller's account. The rest of that record belongs to the operator.
func (s *viewer) isOwnAlias(r *iam.Changed) bool {
	if r.Was.Account == nil || r.Is.Account == nil || r.Is.Account.ID != s.Caller.Account || r.Was.Account.Alias == r.Is.Account.Alias {
		return false
	}
	was := *r.Was.Account
	was.Alias = r.Is.Account.Alias
	return isUnchanged(iam.Change{Account: &was}, r.Is)
}

func isUserLimits(r *iam.Changed) bool {
	table, _, name := state.KeyOf(r.Is)
	return table == iam.TableLimits && strings.HasPrefix(name, iam.LimitsOfUser(""))
}

func (s *viewer) isServiceAccount(r *iam.Changed) bool {
	return r.Was.ServiceAccount != nil || r.Was.AccessKey != nil && r.Was.AccessKey.Owner.Kind == iam.KindServiceAccount
}

// idOf returns the ID of a change: the index of its Raft entry and, except for the first command, its position in that entry.
func idOf(e *iam.HistoryEntry) string {
	if e.Command == 0 {
		return strconv.FormatUint(uint64(e.Index), 10)
	}
	return fmt.Sprintf("%d.%d", e.Index, e.Command)
}

func describe(e *iam.HistoryEntry) v1.PastChange {
	x := v1.PastChange{ID: idOf(e), Time: e.Time.ISO(), PreciseTime: e.Time.Go().Format(time.RFC3339Nano), Caller: e.Actor}
	if _, forgets := e.Changed[0].Forgets(); forgets {
		x.Action = "ForgetHistory"
	}
	var r audit.Record
	if len(e.Call) > 0 && json.Unmarshal(e.Call, &r) == nil {
		x.Action, x.Request, x.Caller = r.Action, r.Request, cmp.Or(r.Caller, e.Actor) // the record of a node's own operation has no caller
	}
	return x
}

// otherAccount is the placeholder for a caller of another tenant.
const otherAccount iam.ARN = "another account"

// describe is [describe] without the names of other tenants' principals, who can change a bucket if its policy allows them to.
func (s *viewer) describe(e *iam.HistoryEntry) v1.PastChange {
	x := describe(e)
	if by := x.Caller.Account(); by.Valid() && by != s.Caller.Account && by != s.View.Store().Account {
		x.Caller = otherAccount
	}
	return x
}

// List returns changes, newest first.
func List(c *call.Call) (*v1.History, error) {
	s, err := newViewer(c)
	if err != nil {
		return nil, err
	}
	from, to, err := parseTimeRange(c)
	if err != nil {
		return nil, err
	}
	before, skip, err := parseStart(c)
	if err != nil {
		return nil, err
	}
	about, err := parseSubject(c)
	if err != nil {
		return nil, err
	}
	if c.Form["Marker"] == "" && c.WaitForHistory() != nil {
		c.Warnings = append(c.Warnings, "The history of this node lacks the newest changes. Use another node, or check `doorward status`.")
	}
	if c.Form["Marker"] == "" && s.account {
		warnTrimmed(c)
	}
	answer := &v1.History{Changes: []v1.PastChange{}}
	limit, read := v1.MaxItems.In(c.Form, call.DefaultItems), 0
	only, _, notAnID := parseID(c.Form["change"])
	for e, err := range c.Node.History.Select(c.Context, skipLater(c, before, to), s.buildQuery(about)) {
		if err == nil && notAnID == nil && e.Index < only {
			break
		}
		switch {
		case err != nil && c.Context.Err() != nil:
			return nil, call.Unavailable(c.Context.Err())
		case err != nil:
			return endAtGap(answer, err)
		case e.Time < from:
			return answer, nil
		case e.Index+1 == before && e.Command >= skip || e.Time > to:
			continue
		case len(answer.Changes) == limit || read == maxScanned:
			answer.Marker = fmt.Sprintf("%d.%d", e.Index, e.Command+1)
			return answer, nil
		}
		read++
		if seen := s.visibleRecords(&e); len(seen) > 0 && s.matchesFilters(&e, seen, about) {
			x := s.describe(&e)
			listed := s.abridge(seen, about)
			x.Effects, x.More = s.effectsOf(s.withUnrecordedBuckets(listed, x.Action == "Undo", !s.createsAnyBucket(&e)))
			x.More += len(seen) - len(listed)
			x.AccountNames = accountNames(seen)
			answer.Changes = append(answer.Changes, x)
		}
	}
	behind, _ := c.Node.History.Reach()
	if index, at := c.Node.History.Trimmed(c.Caller.Account); index > behind {
		answer.Since = at.ISO()
	} else if behind > 0 {
		if oldest := cmp.Or(c.Node.History.Oldest(), c.Now); oldest >= from {
			answer.Since = oldest.ISO()
		}
	}
	return answer, nil
}

// warnTrimmed warns if the size limit has removed changes that affect the account before their retention ended.
func warnTrimmed(c *call.Call) {
	if coverage, err := c.Node.History.Coverage(c.Caller.Account); err == nil && coverage.Trimmed != 0 {
		c.Warnings = append(c.Warnings, fmt.Sprintf("The size limit history.keep_mib has cut the history short: changes up to %s are missing.", coverage.Trimmed.ISO()))
	}
}

// buildQuery returns a query for at least the changes that pass [viewer.visibleRecords] and the filter about.
func (s *viewer) buildQuery(about string) topic.Query {
	own := s.Caller.Account
	q := topic.Query{{topic.Account(own), topic.LimitsBy(own), topic.LimitsBy(s.View.Store().Account)}}
	switch {
	case !s.account:
		q[0] = []topic.Key{topic.ServiceAccountsOf(s.own)}
	case s.store:
		q[0] = append(q[0], topic.Store)
	}
	switch kind, name, _ := strings.Cut(about, "/"); kind {
	case "":
		return q
	case "account":
		return append(q, []topic.Key{topic.Account(iam.AccountID(name)), topic.Limits})
	case "user", "bucket":
		return append(q, []topic.Key{topic.Item(kind, name), topic.Limits})
	default:
		return append(q, []topic.Key{topic.Item(kind, name)})
	}
}

// parseSubject returns the record to filter by, as KIND/NAME, or "" for all records. An account can be specified by name.
func parseSubject(c *call.Call) (string, error) {
	about := c.Form["about"]
	kind, name, _ := strings.Cut(about, "/")
	switch {
	case about == "" || about == "settings":
	case name == "" || !hasHistory(kind):
		return "", iam.Errorf(iam.ValidationError, "%q is not an item that has a history. Specify user/NAME, group/NAME, role/NAME, policy/NAME, bucket/NAME, account/NAME or settings.", about)
	case kind == "account":
		if a, err := c.AccountNamed(name); err == nil {
			return "account/" + string(a.ID), nil
		}
	}
	return about, nil
}

// parseStart returns where a page starts: below the index before, omitting the commands from skip on in the entry just below it.
func parseStart(c *call.Call) (before iam.Index, skip uint32, err error) {
	text := c.Form["Marker"]
	if one := c.Form["change"]; one != "" && text == "" {
		if index, _, err := parseID(one); err == nil {
			return index + 1, 1 << 31, nil
		}
	}
	if text == "" {
		return ^iam.Index(0), 0, nil
	}
	index, command, err := parseID(text)
	if err != nil {
		return 0, 0, iam.Errorf(iam.ValidationError, "Invalid Marker. Send the Marker of the previous response, unchanged.")
	}
	return index + 1, command, nil
}

func parseID(text string) (index iam.Index, command uint32, err error) {
	first, second, _ := strings.Cut(text, ".")
	n, err := strconv.ParseUint(first, 10, 63)
	if err == nil && second != "" {
		var part uint64
		part, err = strconv.ParseUint(second, 10, 31)
		command = uint32(part)
	}
	return iam.Index(n), command, err
}

// parseTimeRange parses the from and to parameters, which are dates or times.
func parseTimeRange(c *call.Call) (from, to iam.Time, err error) {
	to = noEnd
	read := func(name string, end time.Duration) (iam.Time, error) {
		text := c.Form[name]
		if day, err := time.Parse(time.DateOnly, text); err == nil {
			return iam.At(day.Add(end)), nil
		}
		at, err := time.Parse(time.RFC3339, text)
		if err != nil {
			return 0, iam.Errorf(iam.ValidationError, "%s is %q; it must be a date, such as 2026-12-31, or a time, such as 2026-12-31T10:00:00Z.", name, text)
		}
		return iam.At(at), nil
	}
	if c.Form["from"] != "" {
		from, err = read("from", 0)
	}
	if c.Form["to"] != "" && err == nil {
		to, err = read("to", 24*time.Hour-time.Millisecond)
	}
	return from, to, err
}

// matchesFilters reports whether a change matches the call's filters.
func (s *viewer) matchesFilters(e *iam.HistoryEntry, seen []iam.Changed, about string) bool {
	if one := s.Form["change"]; one != "" && !matchesID(e, one) {
		return false
	}
	if about != "" && !slices.ContainsFunc(seen, func(r iam.Changed) bool {
		who, limits := s.limitsOwner(&r, seen)
		return isAbout(&r, about) || limits && iam.Fold(nameOf(who)) == iam.Fold(about)
	}) {
		return false
	}
	if s.Form["search"] == "" {
		return true
	}
	x := s.describe(e)
	names := []string{x.ID, string(x.Caller), x.Action, x.Request}
	for i := range seen {
		names = append(names, recordName(&seen[i]))
	}
	names = slices.AppendSeq(names, maps.Values(accountNames(seen)))
	return s.Matches(names...) || matchesVerb(s.Form["search"], seen)
}

// matchesVerb reports whether a search such as "deleted" or "created user al" describes the change of a record.
func matchesVerb(search string, seen []iam.Changed) bool {
	verb, record, _ := strings.Cut(iam.Fold(search), " ")
	return slices.ContainsFunc(seen, func(r iam.Changed) bool {
		verbs := []string{"changed"}
		switch {
		case r.Was.Delete != nil:
			verbs = []string{"created", "added"}
		case r.Is.Delete != nil:
			verbs = []string{"deleted", "removed"}
		}
		return slices.Contains(verbs, verb) && strings.Contains(iam.Fold(strings.Replace(recordName(&r), "/", " ", 1)), record)
	})
}

// accountNames returns the names of the accounts among changed records, or nil if there are none.
func accountNames(seen []iam.Changed) (names map[iam.AccountID]string) {
	for i := range seen {
		if a := cmp.Or(seen[i].Is.Account, seen[i].Was.Account); a != nil {
			if names == nil {
				names = map[iam.AccountID]string{}
			}
			names[a.ID] = a.Name
		}
	}
	return names
}

// matchesID reports whether id identifies a change or the request that made it.
func matchesID(e *iam.HistoryEntry, id string) bool {
	index, command, err := parseID(id)
	if err == nil {
		return e.Index == index && (e.Command == command || !strings.Contains(id, "."))
	}
	return bytes.Contains(e.Call, []byte(`"request":"`+id+`"`))
}

// isAbout reports whether a record is the one that KIND/NAME means, or belongs to it.
func isAbout(r *iam.Changed, about string) bool {
	kind, name, _ := strings.Cut(about, "/")
	if iam.Fold(recordName(r)) == iam.Fold(about) {
		return true
	}
	if kind == "group" && memberOf(&r.Was, name) != memberOf(&r.Is, name) {
		return true
	}
	for _, c := range []*iam.Change{&r.Was, &r.Is} {
		switch {
		case kind == "user" && c.AccessKey != nil && c.AccessKey.Owner.Kind == iam.KindUser && iam.Fold(c.AccessKey.Owner.Name) == iam.Fold(name),
			kind == "user" && c.ServiceAccount != nil && iam.Fold(c.ServiceAccount.Parent) == iam.Fold(name),
			kind == "account" && string(state.AccountOf(c)) == name:
			return true
		}
	}
	return false
}

func memberOf(c *iam.Change, group string) bool {
	return c.User != nil && slices.ContainsFunc(c.User.MemberOf(), func(g string) bool { return iam.Fold(g) == iam.Fold(group) })
}

// unnamedTables are the tables whose records users do not refer to by name.
var unnamedTables = []iam.Table{iam.TableSettings, iam.TableControls, iam.TableLimits, iam.TableFlags}

// hasHistory reports whether the history can be filtered by a kind of record, such as user.
func hasHistory(kind string) bool {
	for t := iam.TableUsers; t <= iam.LastTable; t++ {
		if t.Noun() == kind {
			return state.HasHistory(t) && !slices.Contains(unnamedTables, t)
		}
	}
	return false
}

// recordName returns the changed record as KIND/NAME, in its original case.
func recordName(r *iam.Changed) string {
	table, _, name := state.KeyOf(r.Is)
	for _, c := range []*iam.Change{&r.Was, &r.Is} {
		switch {
		case c.Settings != nil:
			return "settings"
		case c.User != nil:
			name = c.User.Name
		case c.Group != nil:
			name = c.Group.Name
		case c.Role != nil:
			name = c.Role.Name
		case c.Policy != nil:
			name = c.Policy.Name
		case c.InstanceProfile != nil:
			name = c.InstanceProfile.Name
		}
	}
	return table.Noun() + "/" + name
}
