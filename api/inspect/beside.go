package inspect

import (
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// maxOthers is the maximum number of principals that OthersWithAccess returns.
const maxOthers = 100

// UserAccess returns a user's access to a bucket or folder. It checks no permission, because approvers need this information.
func UserAccess(c *call.Call, user iam.Ref, resource string) (map[string]v1.Reach, error) {
	question, err := newAccessQuestion(c, resource)
	if err != nil {
		return nil, err
	}
	a := newAccessor(c, user)
	if !evaluateAccess(c, question, a) {
		return map[string]v1.Reach{}, nil
	}
	return a.Access, nil
}

// OthersWithAccess returns the users, groups and roles, except user, that have all the given kinds of access to a whole bucket
// or folder. Like UserAccess, it checks no permission.
func OthersWithAccess(c *call.Call, user iam.Ref, resource string, kinds []string) (others []string, err error) {
	question, err := newAccessQuestion(c, resource)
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
		if err := c.HTTP.Context().Err(); err != nil {
			return nil, err // the client has disconnected
		}
		a := newAccessor(c, ref)
		if evaluateAccess(c, question, a) && !slices.ContainsFunc(kinds, func(kind string) bool { return a.Access[kind].Reach != access.All.String() }) {
			others = append(others, a.Kind+" "+a.Name)
		}
	}
	return others, nil
}

func newAccessQuestion(c *call.Call, resource string) (*access.Question, error) {
	named, err := policy.ResourceNamed(resource)
	if err != nil {
		return nil, iam.Errorf(iam.InvalidInput, "The resource %w.", err)
	}
	question, err := access.New(named, entity.VisibleBucket(c, named))
	if err != nil {
		return nil, iam.Errorf(iam.InvalidInput, "The resource %w.", err)
	}
	return question, nil
}
