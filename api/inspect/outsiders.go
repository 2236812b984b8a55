package inspect

import (
	"cmp"
	"fmt"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// outsiders tells whom of other accounts the policy of a bucket of the caller's account lets access it.
// What their own policies allow is not visible here: it is taken to be everything.
func outsiders(c *call.Call, question *access.Question, b *iam.Bucket) []v1.Accessor {
	found := []v1.Accessor{}
	if b == nil || b.Policy == "" || b.Account != c.Caller.Account {
		return found
	}
	written := map[string]iam.ARN{}
	for _, n := range b.Named.All() {
		written[string(n.Now)] = n.Written
	}
	seen := map[string]bool{}
	for i, st := range policy.ParseStored([]byte(b.Policy), policy.Resource).Statements {
		for _, p := range st.Principals.List {
			name := string(cmp.Or(written[p.Value], iam.ARN(p.Value)))
			who := outsider(p, iam.ARN(name))
			if st.Effect == policy.Deny || st.Principals.Not || who == nil || who.Principal.Account == b.Account || seen[name] || !c.Matches(name) {
				continue
			}
			seen[name] = true
			by := &authz.StatementName{Policy: "policy of bucket " + b.Name, Index: i, Sid: st.Sid.Value, Effect: "Allow", Line: st.Pos.Line}
			reaches := reachesJSON(question.Of(who))
			for way, x := range reaches {
				x.AllowedBy = by
				if reaches[way] = x; x.Reach == "no" { // by its own policies alone
					delete(reaches, way)
				}
			}
			if len(reaches) > 0 {
				found = append(found, v1.Accessor{Kind: "other account", Name: name, Access: reaches})
			}
		}
	}
	return found
}

// outsider is a principal of a bucket policy as somebody who may do everything by its own policies; nil:
// it names no account.
func outsider(p policy.Principal, name iam.ARN) *authz.Identity {
	who := authz.Principal{Type: authz.User, Account: name.Account(), ARN: iam.ARN(p.Value)}
	if id := iam.AccountID(p.Value); id.Valid() {
		who.Account, who.ARN = id, id.Root()
	}
	if p.Type != policy.AWS || who.Account == "" {
		return nil
	}
	switch {
	case who.ARN == who.Account.Root():
		who.Type = authz.Root
	case entity.IsIdentity(name, "role/"):
		who.Type, who.RoleARN = authz.AssumedRole, who.ARN
	}
	everything := authz.Policy{Name: "policies of account " + string(who.Account), Document: anything}
	return &authz.Identity{Principal: who, Policies: authz.Policies{Identity: authz.PolicySet{everything}}}
}

const anything = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`

// warnHidden says what about the access to a bucket of another account is not visible. It says the same of a
// bucket that there is none of.
func warnHidden(c *call.Call, b *iam.Bucket) {
	if b == nil || b.Account == c.Caller.Account {
		return
	}
	text := fmt.Sprintf("The bucket %s is not in account %s, so you cannot see which principals of other accounts can access it.", b.Name, c.Caller.Account)
	if entity.SeesAllBuckets(c) {
		text = fmt.Sprintf("The bucket %s is in account %s. Only access from account %s is listed here. To list the principals of the bucket's account, repeat the request for that account.", b.Name, b.Account, c.Caller.Account)
	}
	c.Warnings = append(c.Warnings, text)
}

// explained is the explanation of a request. Where the policy of the bucket is hidden and would decide, that
// is said, and not that the request is refused.
func explained(c *call.Call, policies authz.Policies, r *authz.Request, hidden bool) authz.Explanation {
	x := authz.Explain(policies, r)
	if !hidden || x.Explicit || x.Effect != "DENY" {
		return x
	}
	policies.Resource = &authz.Policy{Name: "policy of the bucket", Document: letsAnybodyIn}
	if authz.Explain(policies, r).Effect == "DENY" { // whatever the bucket's policy says
		return x
	}
	x.Effect, x.Layer, x.By, x.Missing = "NEED", "", nil, []string{"the bucket's policy, which is not visible to you"}
	return x
}

const letsAnybodyIn = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"*","Resource":"*"}]}`
