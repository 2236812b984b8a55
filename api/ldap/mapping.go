package ldap

import (
	"context"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// mapped are the policies of a DN that an operator wrote. One entry has many DNs (other
// spaces, cn or commonName, other Unicode forms), and only the directory knows which are
// the same: so it is asked for its own form, and both count.
type mapped struct {
	text     string
	dn       *ldap.DN
	policies []string
	entry    *ldap.DN // as the directory writes it; nil: it has not been found yet
	uuid     string   // of that entry, by which the policies follow a move
}

func (m *mapped) names(dn *ldap.DN) bool {
	return m.dn.EqualFold(dn) || m.entry != nil && m.entry.EqualFold(dn)
}

// Mapping returns the policies of the configuration by DN, as the operator wrote it.
func (d *Directory) Mapping() map[string][]string { return d.config.Policies }

// Check asks the directory for each DN that policies are mapped to, and for more, and returns
// those that it does not have: misspelt, or of a group that has been renamed.
func (d *Directory) Check(ctx context.Context, more ...string) (missing []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, d.config.Timeout)
	defer cancel()
	conn, _, err := d.query(ctx, func(*ldap.Conn) error { return nil })
	if err != nil {
		return nil, err
	}
	defer release(ctx, conn)
	defer closeWith(ctx, conn)()
	missing = d.resolve(conn)
	for _, dn := range more {
		if _, err := d.entry(conn, dn); err != nil {
			missing = append(missing, dn)
		}
	}
	return missing, nil
}

// Folded returns a form of a DN that is the same for each spelling which the directory itself may
// use for the entry: other case and other spaces.
func Folded(dn string) string {
	if parsed, err := ldap.ParseDN(dn); err == nil {
		dn = parsed.String()
	}
	return strings.ToLower(dn)
}

// FindSpelling returns the DN of a list that differs from dn at most in spaces and in the case of any letter, or else dn.
func FindSpelling(list []string, dn string) string {
	parsed, err := ldap.ParseDN(dn)
	if err != nil || slices.ContainsFunc(list, func(text string) bool { return Folded(text) == Folded(dn) }) {
		return dn
	}
	for _, text := range list {
		if other, err := ldap.ParseDN(text); err == nil && other.EqualFold(parsed) {
			return text
		}
	}
	return dn
}

// resolve looks up the mapped DNs that have not been found yet, and returns those that
// still are not.
func (d *Directory) resolve(conn *ldap.Conn) (missing []string) {
	for i, text := range d.unresolved() {
		entry, err := d.entry(conn, text)
		if err == nil {
			err = d.resolved(i, entry)
		}
		if err != nil {
			missing = append(missing, text)
		}
	}
	slices.Sort(missing)
	return missing
}

// unresolved returns the mapped DNs that have not been found yet, by their place. Nobody
// holds the lock while the directory is asked.
func (d *Directory) unresolved() map[int]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	texts := map[int]string{}
	for i, m := range d.mapping {
		if m.entry == nil {
			texts[i] = m.text
		}
	}
	return texts
}

func (d *Directory) resolved(i int, as Entry) (err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mapping[i].uuid = as.UUID
	d.mapping[i].entry, err = ldap.ParseDN(as.DN)
	return err
}

// policiesOf are the policies of some entries, each once.
func (d *Directory) policiesOf(dns, uuids []string) (policies []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, text := range dns {
		dn, err := ldap.ParseDN(text)
		if err != nil {
			continue
		}
		for i := range d.mapping {
			if d.mapping[i].names(dn) {
				policies = append(policies, d.mapping[i].policies...)
			}
		}
	}
	for _, m := range d.mapping {
		if m.uuid != "" && slices.Contains(uuids, m.uuid) {
			policies = append(policies, m.policies...)
		}
	}
	slices.Sort(policies)
	return slices.Compact(policies)
}
