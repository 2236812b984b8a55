package ldap

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// Entry identifies a user or group.
type Entry struct {
	DN     string // as the directory writes it
	UUID   string // entryUUID, objectGUID in hexadecimal, or ipaUniqueID; empty if the directory returns none
	IsUser bool   // it is below a user base, and is not known to be a group
	// ReachesNoUser means that no sign-in can find the entry, either as a user or as a group.
	ReachesNoUser bool
}

// CheckReach returns an error with the remedy if the policies of the entry would apply to no user.
func (e Entry) CheckReach() error {
	if !e.ReachesNoUser {
		return nil
	}
	return fmt.Errorf("the policies of %s apply to no user, because it is neither a user below ldap.user_base "+
		"nor a group below ldap.group_base that ldap.group_filter selects", e.DN)
}

// Locate finds an entry by its UUID, which may be empty, or else by its DN. The error is, or wraps, [ErrNoEntry] or [ErrUnreachable].
func (d *Directory) Locate(ctx context.Context, dn, uuid string) (Entry, error) {
	if parsed, err := ldap.ParseDN(dn); err != nil || len(parsed.RDNs) == 0 {
		return Entry{}, fmt.Errorf("%w: %q is not a DN", ErrNoEntry, dn)
	}
	ctx, cancel := context.WithTimeout(ctx, d.config.Timeout)
	defer cancel()
	var entry Entry
	err := d.lookUp(ctx, func(conn *ldap.Conn) (err error) {
		entry, err = d.locate(conn, dn, uuid)
		return err
	})
	return entry, err
}

func (d *Directory) locate(conn *ldap.Conn, dn, uuid string) (Entry, error) {
	entry, err := d.entry(conn, dn)
	if uuid != "" && entry.UUID != uuid {
		if moved, err := d.findOne(conn, domainOf(dn), ldap.ScopeWholeSubtree, uuidFilter(uuid)); err != ErrNoEntry {
			return moved, err
		}
	}
	return entry, err
}

func (d *Directory) entry(conn *ldap.Conn, dn string) (Entry, error) {
	return d.findOne(conn, dn, ldap.ScopeBaseObject, "(objectClass=*)")
}

func (d *Directory) findOne(conn *ldap.Conn, base string, scope int, filter string) (Entry, error) {
	attributes := append([]string{"objectClass", securityID, d.config.NameAttribute}, idAttributes...)
	found, err := d.searchIn(conn, base, scope, filter, 1, attributes)
	if err == nil && len(found) != 1 || ldap.IsErrorWithCode(err, ldap.LDAPResultNoSuchObject) {
		return Entry{}, ErrNoEntry
	}
	if err != nil {
		return Entry{}, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	entry := Entry{DN: found[0].DN, UUID: uuidOf(found[0]), IsUser: d.users.contain(found[0].DN) && !isGroup(found[0])}
	if entry.IsUser && found[0].GetEqualFoldAttributeValue(d.config.NameAttribute) != "" {
		return entry, nil
	}
	isFound, err := d.canHaveMembers(conn, found[0])
	if err != nil {
		return Entry{}, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	entry.ReachesNoUser = !isFound
	return entry, nil
}

// isGroup reports whether an entry has a class such as groupOfNames or posixGroup, and none such as inetOrgPerson or posixAccount. The
// user filter cannot decide that: it may match groups, and exclude users who are not yet enabled.
func isGroup(entry *ldap.Entry) bool {
	classes := strings.ToLower(strings.Join(entry.GetEqualFoldAttributeValues("objectClass"), " "))
	return strings.Contains(classes, "group") && !strings.Contains(classes, "person") && !strings.Contains(classes, "account")
}

// domainOf returns the trailing dc components of a valid DN, or its last component if it has none.
func domainOf(dn string) string {
	parsed, _ := ldap.ParseDN(dn)
	first := slices.IndexFunc(parsed.RDNs, func(r *ldap.RelativeDN) bool { return strings.HasPrefix(strings.ToLower(r.String()), "dc=") })
	if first < 0 {
		first = len(parsed.RDNs) - 1
	}
	return (&ldap.DN{RDNs: parsed.RDNs[first:]}).String()
}

func uuidOf(entry *ldap.Entry) string {
	guid := hex.EncodeToString(entry.GetEqualFoldRawAttributeValue(objectGUID))
	return cmp.Or(entry.GetEqualFoldAttributeValue(entryUUID), guid, entry.GetEqualFoldAttributeValue(ipaUniqueID))
}

func uuidFilter(uuid string) string {
	if raw, err := hex.DecodeString(uuid); err == nil { // the other IDs have hyphens
		return "(" + objectGUID + "=" + ldap.EscapeFilter(string(raw)) + ")"
	}
	return fmt.Sprintf("(|(%s=%s)(%s=%[2]s))", entryUUID, ldap.EscapeFilter(uuid), ipaUniqueID)
}
