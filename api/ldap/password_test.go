package ldap

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/freeport"
)

// The status of a node shows this error.
func TestAnUnreachableServerIsNamedWithoutItsPassword(t *testing.T) {
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	url := "ldap://admin:Kx7q@" + address
	d, err := New(Config{URL: url + "," + url, LookupDN: "cn=admin", LookupPassword: "password", UserBase: "ou=people"})
	if err != nil {
		t.Fatal(err)
	}
	_, err = d.Find(t.Context(), "ann")
	if err == nil || strings.Contains(err.Error(), "Kx7q") || !strings.Contains(err.Error(), "ldap://"+address) {
		t.Errorf("the error is %v", err)
	}
}
