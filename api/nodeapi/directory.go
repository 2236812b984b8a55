package nodeapi

import (
	"context"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/iam"
)

// Directory authenticates users against an LDAP directory; *ldap.Directory implements it.
// Its errors are those of ldap.Directory.Authenticate.
type Directory interface {
	Authenticate(ctx context.Context, name, password string) (ldap.Person, error)
	Find(ctx context.Context, name string) (ldap.Person, error)
	Check(ctx context.Context, more ...string) (missing []string, err error)
	Locate(ctx context.Context, dn, uuid string) (ldap.Entry, error)
	HidesMembers(ctx context.Context, dn, uuid string) (bool, error)
	Mapping() map[string][]string
	POSIXSource() *iam.POSIXSource
}
