package approval

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// SetApprovers sets the approvers of a bucket or folder.
func SetApprovers(c *call.Call, in *v1.Approvers) (*v1.Done, error) {
	g, err := policy.NewGrant(strings.TrimPrefix(in.Bucket, "s3://"), in.Prefix, requestable)
	if err != nil {
		return nil, iam.Errorf(iam.ValidationError, "The %w.", err)
	}
	a := iam.Approvers{Account: c.Caller.Account, Bucket: g.Bucket, Prefix: g.Prefix}
	for _, some := range []struct {
		kind  iam.Kind
		names []string
	}{{iam.KindUser, in.Users}, {iam.KindGroup, in.Groups}, {iam.KindRole, in.Roles}} {
		for _, name := range some.names {
			e, err := entity.Lookup(c, some.kind, name)
			if err != nil {
				return nil, err
			}
			if g, _ := c.View.Group(a.Account, name); some.kind == iam.KindGroup && g.DN != "" {
				return nil, iam.Errorf(iam.InvalidInput, "The LDAP entry %s cannot be an approver. Name its users, or a local group with them.", g.DN)
			}
			a.Who = append(a.Who, e.ID())
		}
	}
	slices.Sort(a.Who)
	a.Who = slices.Compact(a.Who)
	return nil, c.Propose(iam.PutApprovers{Approvers: a})
}

// GetApprovers lists the approvers of each bucket and folder. Deleted approvers are omitted.
func GetApprovers(c *call.Call) (*v1.ApproversList, error) {
	names, bucket := namesIn(c), strings.TrimPrefix(c.Form["bucket"], "s3://")
	answer := &v1.ApproversList{Approvers: []v1.Approvers{}}
	for a := range c.View.ApproversIn(c.Caller.Account, "") {
		if bucket != "" && a.Bucket != bucket {
			continue
		}
		x := v1.Approvers{Bucket: a.Bucket, Prefix: a.Prefix}
		for _, id := range a.Who {
			switch who := names[id]; who.Kind {
			case iam.KindUser:
				x.Users = append(x.Users, who.Name)
			case iam.KindGroup:
				x.Groups = append(x.Groups, who.Name)
			case iam.KindRole:
				x.Roles = append(x.Roles, who.Name)
			}
		}
		answer.Approvers = append(answer.Approvers, x)
	}
	return answer, nil
}

// namesIn returns the users, groups and roles of the account, by their unique ids.
func namesIn(c *call.Call) map[iam.UniqueID]iam.Ref {
	names, account := map[iam.UniqueID]iam.Ref{}, c.Caller.Account
	for u := range c.View.Users(account, "") {
		names[u.ID] = u.Ref()
	}
	for g := range c.View.Groups(account, "") {
		names[g.ID] = g.Ref()
	}
	for r := range c.View.Roles(account, "") {
		names[r.ID] = r.Ref()
	}
	return names
}
