package quarantine

import (
	"fmt"
	"math"
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/printable"
)

// enterAccountOf makes the operator's call act in the account of a tenant's credential, and returns that account. It does nothing for
// other callers, who must not learn that an ID exists elsewhere.
func (q *quarantine) enterAccountOf(id iam.AccessKeyID) (iam.AccountID, error) {
	if !q.Operator() || q.options.ListOnly || q.options.SignIns {
		return "", nil
	}
	x := q.describe(id)
	if x.Account == q.Caller.Account {
		return "", nil
	}
	accounts := q.findIssuerAccounts(id)
	if x.Account != "" && !slices.Contains(accounts, x.Account) {
		accounts = append(accounts, x.Account)
	}
	accounts = slices.DeleteFunc(accounts, func(a iam.AccountID) bool {
		_, isTenant := q.View.Account(a)
		return !isTenant && a != q.Caller.Account
	})
	if _, isUserName := q.View.User(q.Caller.Account, string(id)); isUserName && !slices.Contains(accounts, q.Caller.Account) {
		accounts = append(accounts, q.Caller.Account) // that user's key has another ID, but the caller may mean it
	}
	isOwn := slices.Contains(accounts, q.Caller.Account)
	others := slices.DeleteFunc(accounts, func(a iam.AccountID) bool { return a == q.Caller.Account })
	if len(others) == 0 || q.Need("doorward:EnterAccount", q.AccountTarget(others[0])) != nil && q.Need("iam:UpdateUser", call.Target{ARN: "*"}) != nil {
		return "", nil
	}
	there := fmt.Sprintf("The ID %s belongs to account %s. For that credential, run `%s --account %[2]s`.", id, others[0], formatCommand("access-key quarantine", string(id)))
	switch {
	case isOwn:
		q.elsewhere = there
		return "", nil
	case q.Caller.Inside, len(others) > 1:
		return "", iam.Errorf(iam.ValidationError, "Nothing was changed. %s", there)
	}
	q.users = nil
	return others[0], q.EnterAccount(others[0])
}

// findIssuerAccounts returns the accounts in which a credential with an ID has issued others. That credential may be deleted.
func (q *quarantine) findIssuerAccounts(id iam.AccessKeyID) (accounts []iam.AccountID) {
	add := func(a *iam.Ancestry) {
		for i := 0; a != nil && i < len(a.Issuers); i++ {
			if issuer := a.Issuers[i]; issuer.Key == id && !slices.Contains(accounts, issuer.Account) {
				accounts = append(accounts, issuer.Account)
			}
		}
	}
	for k := range q.View.AccessKeys("") {
		add(k.Ancestry)
		add(k.EnabledBy)
	}
	for s := range q.View.Expiring(math.MaxInt64) {
		add(s.Ancestry)
	}
	for _, u := range entity.ListSCIMUsers(q.View) {
		add(u.TokenAncestry)
	}
	return accounts
}

// describe returns the key or session with an ID, or the zero value.
func (q *quarantine) describe(id iam.AccessKeyID) credential {
	if k, ok := q.View.AccessKey(id); ok {
		return q.describeKey(k)
	}
	if s, ok := q.View.Session(id); ok {
		return q.describeSession(s)
	}
	return credential{}
}

// findLeaked authorizes the call, and returns the leaked credential with its account. The credential is nil if the caller's account
// does not have it: it was deleted, or it is a key of the operator who has entered the account.
func (q *quarantine) findLeaked(id iam.AccessKeyID) (*credential, iam.AccountID, error) {
	x := q.describe(id)
	if x.Account == q.Caller.Account && q.authorize(&x) == nil {
		return &x, x.owner.Account, q.checkManaged(&x)
	}
	if err := q.Need("iam:UpdateUser", call.Target{ARN: "*"}); err != nil { // the same error whether or not the key exists
		return nil, "", err
	}
	switch {
	case x.Account == q.Caller.Account:
		return nil, "", q.authorize(&x)
	case q.Caller.Inside && x.Account == q.View.Store().Account:
		return nil, x.Account, nil
	}
	return nil, q.Caller.Account, nil
}

// checkManaged keeps an administrator from choosing one service account of another user.
func (q *quarantine) checkManaged(x *credential) error {
	sa, ok := q.View.ServiceAccount(x.ID)
	if !ok || sa.IsLink() || entity.Owns(q.Call, sa) {
		return nil
	}
	if q.View.Settings().ManageServiceAccounts {
		return q.Need("doorward:UpdateServiceAccount", entity.UserTarget(q.Call, sa.Parent))
	}
	disable, who := formatCommand("user disable", sa.Parent), "let"
	if q.Caller.Inside {
		disable += " --account " + string(sa.Account)
	}
	if !q.Operator() {
		who = "have the operator let"
	}
	return iam.Errorf(iam.AccessDenied, "%s is a service account, which only its user %s can quarantine. It still works. "+
		"Either stop all credentials of that user with `%s`, or %s administrators manage service accounts with "+
		"`doorward settings set manage_service_accounts=true` and repeat the quarantine.", x.ID, sa.Parent, disable, who).WithReason(iam.ReasonOwnerOnly)
}

// formatCommand returns a command line with one argument.
func formatCommand(words, argument string) string {
	return "doorward " + words + " " + printable.ShellWord(argument)
}
