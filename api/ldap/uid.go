package ldap

import (
	"regexp"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

const uidAttribute = "uid"

var memberUIDTerm = regexp.MustCompile(`\((?i:memberUid)=%s\)`)

// widenGroupFilter returns the group filter in which memberUid matches the user's name, and each uid of the entry that no other
// user has. Users may be able to edit their uid, so a shared one proves nothing.
func (d *Directory) widenGroupFilter(conn *ldap.Conn, name string, user *ldap.Entry) (string, error) {
	term := memberUIDTerm.FindString(d.config.GroupFilter)
	if term == "" {
		return d.config.GroupFilter, nil
	}
	for _, uid := range user.GetEqualFoldAttributeValues(uidAttribute) {
		if uid == name {
			continue
		}
		value := strings.ReplaceAll(ldap.EscapeFilter(uid), "%", `\25`) // the filter still has its placeholders
		holders, err := d.searchUsers(conn, "("+uidAttribute+"="+value+")", 2, idAttributes...)
		if err != nil && !ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) {
			return "", err
		}
		if len(holders) == 1 && holders[0].DN == user.DN {
			term += "(memberUid=" + value + ")"
		}
	}
	return memberUIDTerm.ReplaceAllLiteralString(d.config.GroupFilter, "(|"+term+")"), nil
}
