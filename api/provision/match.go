package provision

import (
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// ShowUser is [entity.ShowUser] with the user's matches.
func ShowUser(c *call.Call) (*v1.WholeUser, error) {
	answer, err := entity.ShowUser(c)
	if err != nil {
		return nil, err
	}
	if u, ok := c.View.User(c.Caller.Account, answer.Name); ok {
		answer.SCIMMatches = listMatches(c.View, u)
	}
	return answer, nil
}

// listMatches returns the matches of a provisioned user or an SSO user.
func listMatches(v *state.View, u *iam.User) (all []v1.SCIMMatch) {
	add := func(by string, others []*iam.User) {
		for _, other := range others {
			match := v1.SCIMMatch{ProvisionedUser: other.Name, SSOUser: u.Name, By: by}
			if u.SCIM.Pushed() {
				match.ProvisionedUser, match.SSOUser = u.Name, other.Name
			}
			if !slices.Contains(all, match) {
				all = append(all, match)
			}
		}
	}
	add("externalId", v.MatchedByID(u))
	add("name", v.MatchedByName(u))
	add("name", v.SSOUsersMatching(u))
	return all
}

// ClearMatch clears a match by name on all SSO users of a person.
func ClearMatch(c *call.Call) (*v1.Done, error) {
	if c.View.Level() < iam.MatchLevel { // Until the floor is 21: no match is stored.
		return nil, iam.Errorf(iam.InvalidInput, "Matches are stored from cluster version %d. Upgrade the nodes, sidecars and gateways that `doorward status` names.", iam.MatchLevel)
	}
	u, err := entity.UserNamed(c, c.Form[v1.UserName.Name])
	if err != nil {
		return nil, err
	}
	name := c.Form[v1.ProvisionedName.Name]
	matched := c.View.MatchedByName(u)
	i := slices.IndexFunc(matched, func(provisioned *iam.User) bool { return iam.Fold(provisioned.Name) == iam.Fold(name) })
	if i < 0 {
		return nil, iam.Errorf(iam.NoSuchEntity, "User %s is not an SSO user whom the provisioned user %s matches by name. Only the identity provider can change a match by externalId.", u.Name, name)
	}
	var commands []iam.Command
	for _, other := range c.View.UsersOfPerson(u) {
		commands = append(commands, iam.UpdateUser{User: other.Ref(), Unmatch: matched[i].ID})
	}
	if err := c.Propose(batchCommands(commands)); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(c.View.SSOUsersByName(matched[i]), u.Represents) {
		c.Warnings = append(c.Warnings, "The last token of user "+u.Name+" had the name of user "+matched[i].Name+". The match returns at the next sign-in with that name.")
	}
	return nil, nil
}
