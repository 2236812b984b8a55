package ldap

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// bases are the DNs below which a search looks. They can overlap.
type bases []string

// oneBase matches the text between two semicolons that are not escaped.
var oneBase = regexp.MustCompile(`(?s)(?:\\.|[^;])+`)

func parseBases(text string) (all bases, _ error) {
	for _, base := range oneBase.FindAllString(text, -1) {
		if base = strings.TrimSpace(base); base == "" {
			continue
		}
		if _, err := ldap.ParseDN(base); err != nil {
			return nil, fmt.Errorf("%q is not a DN, such as ou=people,dc=example,dc=org; semicolons separate several", base)
		}
		all = append(all, base)
	}
	return all, nil
}

func (b bases) contain(dn string) bool {
	return slices.ContainsFunc(b, func(base string) bool { return strings.HasSuffix(","+Folded(dn), ","+Folded(base)) })
}

// search returns each entry that find returns below any base, once. It fails if one base fails, because that base may have a namesake or
// a group with a Deny.
func (b bases) search(find func(base string) ([]*ldap.Entry, error)) (all []*ldap.Entry, _ error) {
	isKnown := map[string]bool{}
	for _, base := range b {
		found, err := find(base)
		if err != nil {
			return nil, fmt.Errorf("below %s: %w", base, err)
		}
		for _, entry := range found {
			if dn := Folded(entry.DN); !isKnown[dn] {
				isKnown[dn] = true
				all = append(all, entry)
			}
		}
	}
	return all, nil
}
