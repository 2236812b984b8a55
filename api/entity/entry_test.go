package entity

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/form"
)

// TestNamesOfEntries: each entry has a group of its own, whatever its DN is made of.
func TestNamesOfEntries(t *testing.T) {
	names := map[string]bool{}
	for _, dn := range []string{"cn=staff", "cn=Domain Admins", "cn=Domain_Admins", "cn=Ärzte", "cn=Örzte", "cn=" + strings.Repeat("x", 200), "cn=" + strings.Repeat("x", 201)} {
		name := EntryName(dn)
		if !form.NameChars(name) || len(name) > 128 || names[name] {
			t.Errorf("%s has the name %s", dn, name)
		}
		names[name] = true
	}
}
