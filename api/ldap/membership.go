package ldap

import (
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/iam"
)

const (
	groupsOfNames      = "(&(objectClass=groupOfNames)(member=%d))"
	defaultGroupFilter = "(|" + groupsOfNames + "(&(objectClass=posixGroup)(|(memberUid=%s)(member=%d)(uniqueMember=%d))))"

	// inChain is Active Directory's matching rule for nested groups. Each use is expensive for the server.
	inChain = ":1.2.840.113556.1.4.1941:"
)

// memberTerm matches a comparison with the user in a group filter, including a negation around it.
var memberTerm = regexp.MustCompile(`(\(!\s*)?\([^()]*%[ds][^()]*\)`)

// withoutMemberTerms returns the group filter for groups that need not list the user. Terms that exclude the user remain.
func (c *Config) withoutMemberTerms() string {
	return memberTerm.ReplaceAllStringFunc(c.GroupFilter, func(term string) string {
		if strings.HasPrefix(term, "(!") {
			return term
		}
		return "(objectClass=*)"
	})
}

// findsOuterGroups reports whether one search with the group filter returns all groups around a member.
func (c *Config) findsOuterGroups() bool {
	terms := memberTerm.FindAllString(c.GroupFilter, -1)
	return len(terms) == 1 && strings.Contains(terms[0], inChain)
}

func (c *Config) gidAttribute() string {
	if c.POSIX != nil {
		return c.POSIX.GID
	}
	return iam.DefaultGIDName
}

var errTooManyGroups = errors.New("the user is in too many groups")

// addGroups adds the groups that the filter finds for a user, the user's primary group, and the groups around these.
func (d *Directory) addGroups(conn *ldap.Conn, p *Person, user *ldap.Entry) error {
	filter, err := d.widenGroupFilter(conn, p.Name, user)
	if err != nil {
		return err
	}
	listing, primary := filled(filter, p.Name, p.DN), d.primaryFilters(p, user)
	if d.config.findsOuterGroups() {
		outer, err := d.addMatching(conn, p, primary)
		if err == nil {
			_, err = d.addMatching(conn, p, listing+outer)
		}
		return err
	}
	for filters := listing + primary; filters != "" && err == nil; {
		filters, err = d.addMatching(conn, p, filters)
	}
	return err
}

// addMatching adds the groups that match any of some concatenated filters, and returns the filters for the groups around the new ones.
// More than maxGroups are an error: a Deny on one that was not read would not apply.
func (d *Directory) addMatching(conn *ldap.Conn, p *Person, filters string) (string, error) {
	if filters == "" {
		return "", nil
	}
	found, err := d.searchGroups(conn, "(|"+filters+")")
	if err != nil {
		return "", err
	}
	var outer strings.Builder
	for _, g := range found {
		if slices.Contains(p.Groups, g.DN) {
			continue
		}
		p.Groups, p.IDs = append(p.Groups, g.DN), append(p.IDs, uuidOf(g))
		if strings.Contains(d.config.GroupFilter, "%d") {
			outer.WriteString(filled(d.config.GroupFilter, p.Name, g.DN))
		}
	}
	if len(p.Groups) > maxGroups {
		return "", errTooManyGroups
	}
	return outer.String(), nil
}

// primaryFilters returns the concatenated filters for a user's primary group, which does not list the user.
func (d *Directory) primaryFilters(p *Person, user *ldap.Entry) (filters string) {
	if sid := primaryGroupOf(user); sid != nil {
		filters = "(" + securityID + "=" + ldap.EscapeFilter(string(sid)) + ")"
	}
	if gid := user.GetEqualFoldAttributeValue(d.config.gidAttribute()); gid != "" {
		isSelected := filled(d.config.withoutMemberTerms(), p.Name, p.DN)
		filters += fmt.Sprintf("(&(objectClass=posixGroup)(gidNumber=%s)%s)", ldap.EscapeFilter(gid), isSelected)
	}
	return filters
}

// minSecurityID is the length of a security identifier with one part. The last part has four bytes, little-endian (MS-DTYP, section 2.4.2).
const minSecurityID = 12

// primaryGroupOf returns the security identifier of a user's primary group, nil outside of Active Directory.
func primaryGroupOf(user *ldap.Entry) []byte {
	id, err := strconv.ParseUint(user.GetEqualFoldAttributeValue(primaryGroup), 10, 32)
	sid := slices.Clone(user.GetEqualFoldRawAttributeValue(securityID))
	if err != nil || len(sid) < minSecurityID {
		return nil
	}
	binary.LittleEndian.PutUint32(sid[len(sid)-4:], uint32(id))
	return sid
}

// canHaveMembers reports whether a sign-in can find an entry as a group, now or once it has members.
func (d *Directory) canHaveMembers(conn *ldap.Conn, entry *ldap.Entry) (bool, error) {
	if !d.groups.contain(entry.DN) {
		return false, nil
	}
	filter := d.config.withoutMemberTerms()
	if !isGroup(entry) { // only its members show that it is no container
		filter = memberTerm.ReplaceAllStringFunc(d.config.GroupFilter, toPresence)
	}
	found, err := d.searchIn(conn, entry.DN, ldap.ScopeBaseObject, filled(filter, "x", "cn=x"), 1, idAttributes)
	sid := entry.GetEqualFoldRawAttributeValue(securityID)
	if err != nil || len(found) > 0 || len(sid) < minSecurityID {
		return len(found) > 0, err
	}
	found, err = d.searchUsers(conn, fmt.Sprintf("(%s=%d)", primaryGroup, binary.LittleEndian.Uint32(sid[len(sid)-4:])), 1, idAttributes...)
	if ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) {
		return true, nil
	}
	return len(found) > 0, err
}

// toPresence converts a match of memberTerm into a test for its attribute.
func toPresence(term string) string {
	if strings.HasPrefix(term, "(!") {
		return term
	}
	return term[:strings.IndexAny(term, ":=~<>")] + "=*)"
}
