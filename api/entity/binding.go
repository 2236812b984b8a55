package entity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// The policies that are attached to a user's DN are bound to the UUID of that entry, because a new employee can get the DN of a former
// one. Those of a group apply to any group with the DN.

// findLDAPUser returns a stored user of the entry with a UUID, which may be a relinked one, or nil.
func findLDAPUser(v *state.View, account iam.AccountID, uuid string) *iam.User {
	for _, u := range v.UsersKnownAs(account, uuid) {
		if u.DN != "" {
			return u
		}
	}
	return nil
}

// isRelinked reports whether one of the stored users of an entry also represents the entry that a mapping is bound to.
func isRelinked(users []*iam.User, g *iam.Group) bool {
	return g.UUID != "" && slices.ContainsFunc(users, func(u *iam.User) bool { return u.UUID == g.UUID || slices.Contains(u.Linked, g.UUID) })
}

// IsInEntry reports whether a person is a member of the entry of a mapping, or is that entry.
func IsInEntry(v *state.View, g *iam.Group, person ldap.Person) bool {
	mapped := ldap.Folded(g.DN)
	isMapped := func(dn string) bool { return ldap.Folded(dn) == mapped }
	return isMapped(person.DN) || slices.ContainsFunc(person.Groups, isMapped) || g.UUID != "" && slices.Contains(person.IDs, g.UUID) ||
		isRelinked(v.UsersKnownAs(g.Account, person.ID()), g)
}

// LocateMapping is [ldap.Directory.Locate] for the entry of a mapping. It also finds a relinked entry that was moved.
func LocateMapping(ctx context.Context, directory nodeapi.Directory, v *state.View, g *iam.Group) (ldap.Entry, error) {
	entry, err := directory.Locate(ctx, g.DN, g.UUID)
	isGone := errors.Is(err, ldap.ErrNoEntry) || CheckBinding(v, g, entry) != nil
	if u := findLDAPUser(v, g.Account, g.UUID); isGone && u != nil && len(u.Linked) > 0 {
		return directory.Locate(ctx, g.DN, u.Linked[len(u.Linked)-1])
	}
	return entry, err
}

// IsBoundElsewhere reports whether the user who has the DN of a mapping is not the entry that the mapping is bound to.
func IsBoundElsewhere(g *iam.Group, entry ldap.Entry) bool {
	return entry.IsUser && g.UUID != "" && entry.UUID != "" && entry.UUID != g.UUID
}

// CheckBinding returns an error with the remedy if a mapping does not apply to the user who now has its DN.
func CheckBinding(v *state.View, g *iam.Group, entry ldap.Entry) error {
	if !IsBoundElsewhere(g, entry) || isRelinked(v.UsersKnownAs(g.Account, entry.UUID), g) {
		return nil
	}
	remedy := "bind the DN anew with `doorward ldap attach`, or detach them"
	if u := findLDAPUser(v, g.Account, g.UUID); u != nil {
		remedy = "relink or delete user " + u.Name
	}
	return fmt.Errorf("the policies of %s belong to an earlier entry: %s", g.DN, remedy)
}

// rejectStaleMapping is the error for a mapping whose entry was renamed or moved after the last directory check. A policy could
// otherwise reach the successor of that entry, or the entry instead of its successor. It names no DN, because the caller may
// have permissions on only one of the two.
func rejectStaleMapping() error {
	return iam.Errorf(iam.EntityAlreadyExists, "Nothing was changed, because an entry has gained or lost this DN, and its policies have not followed yet. "+
		"Run `doorward ldap check`, and attach this policy again.")
}

// checkUnmapped fails if an entry has a mapping under its former DN.
func checkUnmapped(v *state.View, account iam.AccountID, entry ldap.Entry) error {
	for g := range DirectoryGroups(v, account) {
		if g.UUID != "" && g.UUID == entry.UUID {
			return rejectStaleMapping()
		}
	}
	return nil
}

// locateForAttach returns the entry of a mapping. It fails if that entry has left the DN to another one.
func locateForAttach(c *call.Call, directory nodeapi.Directory, g *iam.Group) (ldap.Entry, error) {
	ctx, cancel := context.WithTimeout(c.Context, c.Node.Timeout/2)
	defer cancel()
	entry, _ := directory.Locate(ctx, g.DN, g.UUID) // without an answer, the mapping stays bound as it is
	if entry.DN != "" && ldap.Folded(entry.DN) != ldap.Folded(g.DN) {
		switch successor, _ := directory.Locate(ctx, g.DN, ""); {
		case successor.DN != "" && !successor.IsUser:
			return entry, rejectStaleMapping()
		case CheckBinding(c.View, g, successor) != nil:
			return entry, iam.Errorf(iam.EntityAlreadyExists, "Nothing was changed, because the policies of %s belong to an earlier entry, which is now %s. "+
				"Detach them with `doorward ldap detach`, and attach this policy again.", g.DN, entry.DN)
		}
	}
	return entry, nil
}

// checkMapped precedes the attachment of a policy through the IAM API, which names a mapping by its DN too.
func checkMapped(c *call.Call, holder iam.Ref) error {
	g, exists := c.View.Group(holder.Account, holder.Name)
	directory := c.Node.Directory(holder.Account)
	if holder.Kind != iam.KindGroup || !exists || g.DN == "" || directory == nil {
		return nil
	}
	_, err := locateForAttach(c, directory, g)
	return err
}

// attachToMapping adds a policy to a stored mapping. If another user has the DN, that user gets a new mapping with only this policy.
func attachToMapping(c *call.Call, g *iam.Group, policy iam.ARN) error {
	directory := c.Node.Directory(g.Account)
	if directory == nil {
		return ErrNoDirectory
	}
	entry, err := locateForAttach(c, directory, g)
	if err := cmp.Or(err, checkReach(entry)); err != nil {
		return err
	}
	switch conflict := CheckBinding(c.View, g, entry); {
	case conflict == nil:
		return c.Propose(iam.AttachPolicy{To: g.Ref(), Policy: policy})
	case findLDAPUser(c.View, g.Account, g.UUID) != nil:
		return iam.Errorf(iam.EntityAlreadyExists, "Nothing was changed, because %v.", conflict)
	}
	var commands []iam.Command
	var detached []string
	for _, arn := range g.Attached {
		commands = append(commands, iam.DetachPolicy{From: g.Ref(), Policy: arn})
		if arn != policy {
			detached = append(detached, LastSegment(arn))
		}
	}
	bound := iam.Group{Account: g.Account, Name: g.Name, Path: g.Path, ID: c.NewUniqueID("AGPA"), Created: c.Now, DN: g.DN, UUID: entry.UUID, Attached: []iam.ARN{policy}}
	commands = append(commands, iam.DeleteGroup{Group: g.Ref()}, iam.CreateGroup{Group: bound})
	if err := c.Propose(iam.Batch{Commands: commands}); err != nil || len(detached) == 0 {
		return err
	}
	c.Warnings = append(c.Warnings, "A new entry has this DN, so the policies of the earlier entry were detached: "+strings.Join(detached, ", ")+". Attach those that should apply to the new entry.")
	return nil
}
