// Package replay evaluates the access summary against the states before and after a change, and reports which recorded requests the
// change would deny.
//
// A row of the summary stands for many requests, of which only samples are known. It is denied if a sample is, or if no request
// under its prefix would be allowed. It is unaffected only if the change denies nothing for any key under its prefix, any recorded
// source and any value of the condition keys that are not recorded.
// Any other row that is not [AlreadyDenied] is reported as [CannotTell]. Start with [Run], then row.go.
package replay

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// MaxRows is the maximum number of rows that one run evaluates.
const MaxRows = 20_000

// Input is a change in one account, and the traffic to replay. The change may only affect identity policies, attachments,
// memberships and bucket policies.
type Input struct {
	Account       iam.AccountID
	Before, After *state.View
	Changes       []iam.Change // that lead from Before to After
	Now           iam.Time
	From          iam.Day               // the first day of the period
	Summary       []iam.PrincipalAccess // of that period, and of all accounts
	// UsedActions returns the last day on which a user or role used each action, including those of IAM and STS.
	UsedActions func(iam.Ref) map[string]iam.Day
	// IsCanceled reports whether the remaining rows must be skipped.
	IsCanceled func() bool
}

// Verdict is the effect of a change on a row.
type Verdict uint8

// The verdicts, the most severe last.
const (
	AlreadyDenied Verdict = iota
	Unaffected
	CannotTell
	Denied
)

// Finding is a row that is denied or may be denied.
type Finding struct {
	Verdict   Verdict
	Principal iam.Ref // under its current name; see [iam.AccessPrincipal]
	IsLDAP    bool
	Row       iam.AccessRow // without a target if the resource is unknown, and without an action if that is unknown too
	Example   string        // the path of a denied request, if one is known
	Reason    string
}

// Report is the result of a run. It counts only the rows of the principals and buckets whose policies change.
type Report struct {
	Findings                  []Finding // the denied rows first
	Unaffected, AlreadyDenied int
	Gaps                      []string // the reasons why other requests may be denied too
}

type run struct {
	Input
	Report
	reader         *authz.Reader
	documents      map[documentKey]*policy.Document
	changedBuckets map[string]bool
	approvals      approvals
	changesLDAP    bool                     // the policies of an LDAP entry change
	names          map[iam.UniqueID]iam.Ref // of the users and roles of the accounts in indexed
	indexed        map[iam.AccountID]bool
	evaluated      int
	skipped        int
}

// Run replays the summary. The report contains other accounts' principals only for requests to buckets that the account owned at the
// time, and it does not depend on other accounts' policies.
func Run(in Input) Report {
	r := &run{
		Input: in, reader: authz.NewReader(), documents: map[documentKey]*policy.Document{}, changedBuckets: map[string]bool{},
		names: map[iam.UniqueID]iam.Ref{}, indexed: map[iam.AccountID]bool{},
	}
	r.readChanges()
	r.approvals = findApprovals(in.Before, in.After, in.Account)
	for i := range in.Summary {
		r.replayPrincipal(&in.Summary[i])
	}
	for ref, id := range listHolders(in.Before, in.Account) {
		r.replayOtherActions(ref, id)
	}
	for _, c := range in.Changes {
		if table, account, name := state.KeyOf(c); table == iam.TablePolicies {
			r.replaySessionPolicy(account, name)
		}
	}
	if r.skipped > 0 {
		r.addGap(fmt.Sprintf("%d more rows were not evaluated, because the change affects too much traffic. Choose a shorter period.", r.skipped))
	}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(b.Verdict, a.Verdict), strings.Compare(a.Principal.Name, b.Principal.Name), strings.Compare(a.Row.Bucket, b.Row.Bucket),
			strings.Compare(a.Row.Path, b.Row.Path), strings.Compare(a.Row.Action, b.Row.Action), cmp.Compare(b.Row.Last, a.Row.Last))
	})
	return r.Report
}

func (r *run) readChanges() {
	for _, c := range r.Changes {
		switch table, account, name := state.KeyOf(c); table {
		case iam.TableBuckets:
			if findBucket(r.Before, name).Policy != findBucket(r.After, name).Policy {
				r.changedBuckets[name] = true
			}
		case iam.TableUsers:
			u, ok := r.Before.User(account, name)
			r.changesLDAP = r.changesLDAP || ok && u.DN != ""
		case iam.TableGroups:
			g, ok := r.Before.Group(account, name)
			r.changesLDAP = r.changesLDAP || ok && g.DN != ""
		}
	}
}

// findBucket returns the record of a bucket. A bucket without one belongs to the first account.
func findBucket(v *state.View, name string) *iam.Bucket {
	if b, ok := v.Bucket(name); ok {
		return b
	}
	return &iam.Bucket{Name: name, Account: v.Store().Account}
}

func (r *run) addGap(text string) {
	if !slices.Contains(r.Gaps, text) {
		r.Gaps = append(r.Gaps, text)
	}
}

func (r *run) replayPrincipal(access *iam.PrincipalAccess) {
	p := &access.Principal
	isForeign := p.Ref.Account != r.Account
	if isForeign && access.Dropped != 0 && r.isSharedWith(p.Ref.Account) {
		r.addGap("Some requests of other accounts were not recorded, and the bucket policy may allow them.")
	}
	if isForeign && !slices.ContainsFunc(access.Rows, r.isInChangedBucket) || p.Traits&iam.TraitAll != 0 {
		return
	}
	c, exists := r.resolveCaller(p)
	if !exists {
		return
	}
	losesLDAP := r.changesLDAP && !isForeign && p.Traits&iam.TraitLDAP != 0
	_, losesGroup := r.findMappedGroups(p)
	if access.Dropped != 0 && !isForeign && (c.isChanged || losesLDAP || losesGroup || len(r.changedBuckets) > 0) {
		r.add(c.newFinding(CannotTell, iam.AccessRow{Last: access.Dropped}, "some requests were not recorded: the principal uses too many buckets or actions"))
	}
	for _, row := range access.Rows {
		switch {
		case !c.isChanged && !losesLDAP && !losesGroup && !r.isInChangedBucket(row):
		case isForeign && row.Owner != r.Account:
			r.addGap("The bucket " + row.Bucket + " belonged to another account during the period. Requests from that time are not shown.")
		case r.evaluated == MaxRows || r.IsCanceled():
			r.skipped++
		default:
			r.evaluated++
			finding := r.evaluateRow(c, &row)
			if losesLDAP && finding.Verdict < CannotTell {
				finding = c.newFinding(CannotTell, row, "the policies of an LDAP entry change, and the entries of LDAP users are not recorded")
			}
			if losesGroup && finding.Verdict < CannotTell {
				finding = c.newFinding(CannotTell, row, "the policies of a mapped group change, and the groups of SSO sessions are not recorded")
			}
			if p.Traits&iam.TraitDeferred != 0 && finding.Verdict >= CannotTell {
				finding = c.newFinding(CannotTell, row, "a bucket policy in the S3 server may have allowed the request")
			}
			r.add(finding)
		}
	}
}

func (r *run) isInChangedBucket(row iam.AccessRow) bool { return r.changedBuckets[row.Bucket] }

func (r *run) add(f Finding) {
	switch f.Verdict {
	case Unaffected:
		r.Report.Unaffected++
	case AlreadyDenied:
		r.Report.AlreadyDenied++
	default:
		r.Findings = append(r.Findings, f)
	}
}

// isSharedWith reports whether the previous policy of a changed bucket may allow principals of another account.
func (r *run) isSharedWith(account iam.AccountID) bool {
	names := func(p policy.Principal) bool {
		return p.Type == policy.Everyone || strings.Contains(p.Value, string(account))
	}
	for name := range r.changedBuckets {
		for _, s := range r.parse(policy.Resource, findBucket(r.Before, name).Policy).Statements {
			if account != "" && s.Effect == policy.Allow && (s.Principals.Not || slices.ContainsFunc(s.Principals.List, names)) {
				return true
			}
		}
	}
	return false
}

// replayOtherActions reports the IAM and STS actions of a user or role that the change may deny. Their resources are not recorded.
func (r *run) replayOtherActions(ref iam.Ref, id iam.UniqueID) {
	var c *caller
	for action, day := range r.UsedActions(ref) {
		if !r.isOtherAction(action, day) {
			continue
		}
		if c == nil {
			var exists bool
			if c, exists = r.resolveCaller(&iam.AccessPrincipal{Ref: ref, ID: id}); !exists || !c.isChanged {
				return
			}
		}
		if !r.findRestrictions(c.variants[0], action).isEmpty() {
			r.add(c.newFinding(CannotTell, iam.AccessRow{Action: action, Last: day}, "the resources of IAM and STS calls are not recorded"))
		}
	}
}

func (r *run) isOtherAction(action string, lastUsed iam.Day) bool {
	return lastUsed >= r.From && !strings.HasPrefix(action, "s3:") && action != "sts:GetCallerIdentity"
}

// replaySessionPolicy is replayOtherActions for the sessions that have a changed policy as a session policy, as those of LDAP users do.
func (r *run) replaySessionPolicy(account iam.AccountID, name string) {
	p, existed := r.Before.PolicyNamed(account, name)
	if !existed {
		return
	}
	arns, holders := []string{string(p.ARN())}, iam.PeopleWith(r.Account, p.ARN())
	v := variant{before: authz.Policies{Session: findSessionPolicies(r.Before, arns, nil)}, after: authz.Policies{Session: findSessionPolicies(r.After, arns, nil)}}
	for action, day := range r.UsedActions(holders) {
		if r.isOtherAction(action, day) && !r.findRestrictions(v, action).isEmpty() {
			holders.Name = p.Name
			r.add(Finding{Verdict: CannotTell, Principal: holders, Row: iam.AccessRow{Action: action, Last: day},
				Reason: "sessions with this policy made the call, and the resources of IAM and STS calls are not recorded"})
		}
	}
}

// variant is the policies of a caller before and after the change.
type variant struct {
	before, after authz.Policies
	assumption    string // what is not recorded about this variant, unless that is an inline session policy
}

func (v variant) isChanged() bool { return !reflect.DeepEqual(v.before, v.after) }
