package inspect

import (
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/iam"
)

// maxOthers is the maximum number of principals that OthersWithAccess returns.
const maxOthers = 100

// UserAccess returns a user's access to a bucket or folder. It checks no permission, because approvers need this information.
func UserAccess(c *call.Call, user iam.Ref, resource string) (map[string]v1.Reach, error) {
	a, err := newAudience(c, resource)
	if err != nil {
		return nil, err
	}
	return withFilePermissions(c, entity.BucketOf(a.resource), describeAccess(a.answer(user))), nil
}

// OthersWithAccess returns the users, groups and roles, except user, that have all the given kinds of access to a whole bucket
// or folder. Like UserAccess, it checks no permission.
func OthersWithAccess(c *call.Call, user iam.Ref, resource string, kinds []string) (others []string, err error) {
	a, err := newAudience(c, resource)
	if err != nil {
		return nil, err
	}
	for ref := range listPrincipals(c, "") {
		if ref.Kind == 0 || ref.Kind == iam.KindRoot || call.SameOwner(ref, user) {
			continue
		}
		if ref.Kind == iam.KindServiceAccount || len(others) == maxOthers {
			break
		}
		if err := c.Abandoned(); err != nil {
			return nil, err
		}
		x := newAccessor(c, ref)
		a.evaluate(&x, a.relate(&x))
		if len(x.Access) > 0 && !slices.ContainsFunc(kinds, func(kind string) bool { return x.Access[kind].Reach != access.All.String() }) {
			others = append(others, x.Kind+" "+x.Name)
		}
	}
	return others, nil
}
