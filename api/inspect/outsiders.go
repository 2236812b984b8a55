package inspect

import (
	"cmp"
	"fmt"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// listExternalAccess lists the principals of other accounts that a bucket policy of the caller's account allows.
// Their identity policies are not visible to the caller, and are assumed to allow everything.
func listExternalAccess(c *call.Call, question *access.Question, b *iam.Bucket) []v1.Accessor {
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
			who := externalIdentity(p, iam.ARN(name))
			if st.Effect == policy.Deny || st.Principals.Not || who == nil || who.Principal.Account == b.Account || seen[name] || !c.Matches(name) {
				continue
			}
			seen[name] = true
			by := &authz.StatementName{Policy: "policy of bucket " + b.Name, Index: i, Sid: st.Sid.Value, Effect: "Allow", Line: st.Pos.Line}
			reaches := describeAccess(question.Of(who))
			for way, x := range reaches {
				x.AllowedBy = by
				if reaches[way] = x; x.Reach == "no" { // only the assumed identity policy allows it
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

// externalIdentity returns a bucket policy's principal as an identity whose own policies allow everything.
// It returns nil if the principal names no account.
func externalIdentity(p policy.Principal, name iam.ARN) *authz.Identity {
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
	everything := authz.Policy{Name: "policies of account " + string(who.Account), Document: allowAllPolicy}
	return &authz.Identity{Principal: who, Policies: authz.Policies{Identity: authz.PolicySet{everything}}}
}

const allowAllPolicy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`

// warnHidden warns that part of the access to another account's bucket is not visible. A bucket that does not
// exist gets the same warning.
func warnHidden(c *call.Call, b *iam.Bucket) {
	if b == nil || b.Account == c.Caller.Account {
		return
	}
	text := fmt.Sprintf("The bucket %s is not in account %s, so you cannot see which principals of other accounts can access it.", b.Name, c.Caller.Account)
	if bucket.SeesAllBuckets(c) {
		text = fmt.Sprintf("The bucket %s is in account %s. Only access from account %s is listed here. To list the principals of the bucket's account, repeat the request for that account.", b.Name, b.Account, c.Caller.Account)
	}
	c.Warnings = append(c.Warnings, text)
}

// explainRequest explains a request. If the result depends on a hidden bucket policy, the effect is NEED
// instead of DENY.
func explainRequest(c *call.Call, policies authz.Policies, r *authz.Request, hidden bool, isUnknown func(key string) bool) authz.Explanation {
	x := authz.ExplainPartial(policies, r, isUnknown)
	if !hidden || x.Explicit || x.Effect != "DENY" {
		return x
	}
	policies.Resource = &authz.Policy{Name: "policy of the bucket", Document: publicBucketPolicy}
	if authz.ExplainPartial(policies, r, isUnknown).Effect == "DENY" { // denied under any bucket policy
		return x
	}
	x.Effect, x.Layer, x.By, x.Missing = "NEED", "", nil, []string{"the bucket's policy, which is not visible to you"}
	return x
}

const publicBucketPolicy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"*","Resource":"*"}]}`
