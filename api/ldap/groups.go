package ldap

import (
	"errors"

	"github.com/go-ldap/ldap/v3"
)

// groupPageSize is below the default limits of OpenLDAP (500) and Active Directory (1,000).
const groupPageSize = 250

// ErrSizeLimit accompanies [ErrUnreachable] if the server does not return all groups of a user. The user's policies are then unknown.
var ErrSizeLimit = errors.New("the server's size limit cuts off the user's groups: raise that limit for the lookup account")

func (d *Directory) searchGroups(conn *ldap.Conn, filter string) ([]*ldap.Entry, error) {
	return d.groups.search(func(base string) ([]*ldap.Entry, error) { return d.searchGroupsIn(conn, base, filter) })
}

// searchGroupsIn returns the groups that match a filter. It uses paged results (RFC 2696), with smaller pages if the server limits them.
func (d *Directory) searchGroupsIn(conn *ldap.Conn, base, filter string) (groups []*ldap.Entry, err error) {
	for size := uint32(groupPageSize); size > 0; size /= 4 {
		groups, err = d.searchPages(conn, base, filter, ldap.NewControlPaging(size))
		if !ldap.IsErrorAnyOf(err, ldap.LDAPResultAdminLimitExceeded, ldap.LDAPResultSizeLimitExceeded) {
			return groups, err
		}
	}
	groups, err = d.searchPages(conn, base, filter, nil) // the server may forbid paging
	if ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) {
		return nil, ErrSizeLimit
	}
	return groups, err
}

// searchPages reads all pages of a search. paging may be nil.
func (d *Directory) searchPages(conn *ldap.Conn, base, filter string, paging *ldap.ControlPaging) (groups []*ldap.Entry, _ error) {
	request := ldap.NewSearchRequest(base, ldap.ScopeWholeSubtree, ldap.NeverDerefAliases, maxGroups+1,
		int(d.config.Timeout.Seconds())+1, false, filter, idAttributes, nil)
	if paging != nil {
		request.Controls = []ldap.Control{paging}
	}
	for {
		result, err := conn.Search(request)
		if result != nil {
			groups = append(groups, result.Entries...)
		}
		if len(groups) > maxGroups {
			return nil, errTooManyGroups
		}
		if err != nil {
			return nil, err
		}
		next, _ := ldap.FindControl(result.Controls, ldap.ControlTypePaging).(*ldap.ControlPaging)
		if paging == nil || next == nil || len(next.Cookie) == 0 {
			return groups, nil
		}
		paging.SetCookie(next.Cookie)
	}
}
