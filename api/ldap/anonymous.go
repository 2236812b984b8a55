package ldap

import (
	"context"
	"fmt"

	"github.com/go-ldap/ldap/v3"
)

// HidesMembers reports whether lookups are anonymous, the entry is a group, and no group in its branch shows a member. FreeIPA hides
// members in this way. The errors are those of [Directory.Locate].
func (d *Directory) HidesMembers(ctx context.Context, dn, uuid string) (isHidden bool, _ error) {
	if d.config.LookupDN != "" {
		return false, nil
	}
	entry, err := d.Locate(ctx, dn, uuid)
	if err != nil || entry.IsUser {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, d.config.Timeout)
	defer cancel()
	hasMember := filled(memberTerm.ReplaceAllStringFunc(d.config.GroupFilter, toPresence), "x", "cn=x")
	err = d.lookUp(ctx, func(conn *ldap.Conn) error {
		found, err := d.searchIn(conn, d.findBranch(entry.DN), ldap.ScopeWholeSubtree, hasMember, 1, idAttributes)
		if err != nil && !ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) {
			return fmt.Errorf("%w: %w", ErrUnreachable, err)
		}
		isHidden = err == nil && len(found) == 0
		return nil
	})
	return isHidden, err
}

// findBranch returns the parent of a group, or the group itself if it is a group base.
func (d *Directory) findBranch(group string) string {
	dn, err := ldap.ParseDN(group)
	if err != nil || len(dn.RDNs) == 0 {
		return group
	}
	dn.RDNs = dn.RDNs[1:]
	if !d.groups.contain(dn.String()) {
		return group
	}
	return dn.String()
}
