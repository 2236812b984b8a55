package logsearch

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// ListAccountAudit lists the calls about the caller's account, newest first. It reveals nothing about the cluster or other
// accounts: not the number of their calls, the node that served a call, or the operator's source address.
func ListAccountAudit(c *call.Call) (*v1.AccountAudit, error) {
	sequence, _, err := auditHead(c)
	if err != nil {
		return nil, err
	}
	end := sequence + 1
	if marker := c.Form["Marker"]; marker != "" {
		if end, err = openMarker(c, marker); err != nil {
			return nil, err
		}
	}
	search := searchAudit(c, v1.MaxItems.In(c.Form, call.DefaultItems))
	if search.period, err = parseAuditPeriod(c); err != nil {
		return nil, err
	}
	search.own, search.maxScan = true, maxAuditScan
	search.hide = func(r *audit.Record) { redactRecord(r, c.Caller.Account) }
	found, next, err := search.readBefore(min(end, sequence+1))
	if err != nil {
		return nil, err
	}
	begins, err := search.findBeginning()
	if err != nil {
		return nil, err
	}
	answer := &v1.AccountAudit{Records: []v1.AccountRecord{}, Begins: begins, Incomplete: c.Node.IsAuditIncomplete()}
	for _, e := range slices.Backward(found) {
		var r audit.Record
		if err := json.Unmarshal(e.Record, &r); err != nil {
			return nil, fmt.Errorf("audit record: %w", err)
		}
		redactRecord(&r, c.Caller.Account)
		answer.Records = append(answer.Records, v1.AccountRecordOf(&r))
	}
	if next > 0 {
		answer.Marker = sealMarker(c, next)
	}
	return answer, nil
}

// redactRecord removes the fields that the account is not allowed to see.
func redactRecord(r *audit.Record, account iam.AccountID) {
	r.Node = ""
	if r.Caller.Account() != account {
		r.AccessKey, r.Source, r.Agent, r.IssuedBy, r.Issued = "", "", "", nil, nil
		r.User = ""
	}
	if slices.Contains(r.Accounts, account) && r.Parameters["RoleArn"] == "" && r.Parameters["Account"] == "" { // the call may concern other accounts too
		r.Parameters = keepBucket(r)
	}
}

// keepBucket returns only the parameters of a transfer that concern both owners, and nothing of another call.
func keepBucket(r *audit.Record) map[string]string {
	if r.Action != v1.AssignBucket.Pattern {
		return nil
	}
	kept := maps.Clone(r.Parameters)
	maps.DeleteFunc(kept, func(name, _ string) bool { return name != v1.BucketName.Name && name != v1.DeleteRules.Name })
	return kept
}

// A sequence number counts the calls of all accounts, so markers are encrypted.

const markerTTL = 24 * time.Hour

func markerKey(c *call.Call) iam.AccessKeyID { return iam.AccessKeyID("audit:" + c.Caller.Account) }

func sealMarker(c *call.Call, sequence uint64) string {
	return c.Node.Tokens.SealToken(markerKey(c), iam.Index(sequence), c.Now.Add(markerTTL))
}

func openMarker(c *call.Call, marker string) (uint64, error) {
	opened, err := c.Node.Tokens.OpenToken(marker)
	if err != nil || opened.Key != markerKey(c) || opened.Expires <= c.Now {
		return 0, iam.Errorf(iam.ValidationError, "Invalid Marker. Send the Marker of the previous response, unchanged, within a day.")
	}
	return uint64(opened.Index), nil
}

// isAboutOthers reports whether a record is under a tenant only because the operator had entered that account. Earlier releases
// wrote such records.
func (s *auditSearch) isAboutOthers(r *audit.Record) bool {
	tenant := s.OwnAccount()
	switch named := r.Parameters[v1.AccountName.Name]; {
	case r.Account == "", r.Caller.Account() != s.View.Store().Account, slices.Contains(r.Accounts, tenant.ID):
		return false
	case named == string(tenant.ID), named != "" && iam.Fold(named) == iam.Fold(tenant.Name):
		return false
	case r.Action == v1.ReplaceAccountRootKey.Pattern && r.Outcome == "ok": // the tenant may have had another name
		return false
	}
	return s.Node.IsOperatorCall(r.Action)
}
