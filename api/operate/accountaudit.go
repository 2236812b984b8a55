package operate

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// ListAccountAudit lists the calls about the caller's account, the newest first. It tells nothing of the store itself or of
// other accounts: neither their number, nor which node answered, nor from where the operator works in the account.
func ListAccountAudit(c *call.Call) (*v1.AccountAudit, error) {
	sequence, _, err := auditHead(c)
	if err != nil {
		return nil, err
	}
	end := sequence + 1
	if marker := c.Form["Marker"]; marker != "" {
		if end, err = openPlace(c, marker); err != nil {
			return nil, err
		}
	}
	search := searchAudit(c, v1.MaxItems.In(c.Form, call.DefaultItems))
	search.own, search.narrow, search.most = true, true, mostAudited
	search.hide = func(r *audit.Record) { hideStore(r, c.Caller.Account) }
	found, next, err := search.before(min(end, sequence+1))
	if err != nil {
		return nil, err
	}
	answer := &v1.AccountAudit{Records: []v1.AccountRecord{}}
	for _, e := range slices.Backward(found) {
		var r audit.Record
		if err := json.Unmarshal(e.Record, &r); err != nil {
			return nil, fmt.Errorf("audit record: %w", err)
		}
		hideStore(&r, c.Caller.Account)
		answer.Records = append(answer.Records, v1.AccountRecord{
			Time: r.Time, Request: r.Request, Caller: r.Caller, AccessKey: r.AccessKey, Source: r.Source, Agent: r.Agent,
			Action: r.Action, Parameters: r.Parameters, Outcome: r.Outcome,
		})
	}
	if next > 0 {
		answer.Marker = sealPlace(c, next)
	}
	return answer, nil
}

// hideStore takes out of a record what is not the account's affair.
func hideStore(r *audit.Record, account iam.AccountID) {
	r.Node = ""
	if r.Caller.Account() != account {
		r.AccessKey, r.Source, r.Agent = "", "", ""
	}
	if slices.Contains(r.Accounts, account) && r.Parameters["RoleArn"] == "" && r.Parameters["Account"] == "" { // it may be about others too
		r.Parameters = nil
	}
}

// A place in the log counts the calls about all accounts, so it is encrypted.

const keepPlace = 24 * time.Hour

func placeKey(c *call.Call) iam.AccessKeyID { return iam.AccessKeyID("audit:" + c.Caller.Account) }

func sealPlace(c *call.Call, sequence uint64) string {
	return c.Node.Tokens.SealToken(placeKey(c), iam.Index(sequence), c.Now.Add(keepPlace))
}

func openPlace(c *call.Call, marker string) (uint64, error) {
	opened, err := c.Node.Tokens.OpenToken(marker)
	if err != nil || opened.Key != placeKey(c) || opened.Expires <= c.Now {
		return 0, iam.Errorf(iam.ValidationError, "Invalid Marker. Send the Marker of the previous response, unchanged, within a day.")
	}
	return uint64(opened.Index), nil
}
