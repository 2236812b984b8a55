package iam

import "slices"

// Until is a group membership or policy attachment that expires. After that its Allows no longer apply, but its Denies apply
// until it is removed, so that expiration never adds permissions.
type Until[S ~string] struct {
	Name    S
	Expires Time
}

// NamesUntil returns the permanent names and the expiring names, including those that have expired.
func NamesUntil[S ~string](lasting []S, ending []Until[S]) []S {
	if len(ending) == 0 {
		return lasting
	}
	all := slices.Clone(lasting)
	for _, u := range ending {
		all = append(all, u.Name)
	}
	return all
}

// ExpiresOf returns the expiration time of name, or zero if it is not in the list.
func ExpiresOf[S ~string](ending []Until[S], name S) Time {
	for _, u := range ending {
		if u.Name == name {
			return u.Expires
		}
	}
	return 0
}

// MemberOf returns the sorted names of the user's groups, including expired memberships.
func (u *User) MemberOf() []string {
	if len(u.GroupsUntil) == 0 {
		return u.Groups
	}
	all := NamesUntil(u.Groups, u.GroupsUntil)
	slices.Sort(all)
	return all
}
