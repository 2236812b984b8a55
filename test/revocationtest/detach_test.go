package revocationtest

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// watchedDirectory reports each name that is looked up.
type watchedDirectory struct {
	nodeapi.Directory
	onFind func(name string)
}

func (d watchedDirectory) Find(ctx context.Context, name string) (ldap.Person, error) {
	d.onFind(name)
	return d.Directory.Find(ctx, name)
}

// In a large directory, lookups of the other users would use up the call's time before it reaches the members.
func TestADetachmentLooksUpOnlyTheHoldersOfItsPolicy(t *testing.T) {
	t.Parallel()
	for name, isShared := range map[string]bool{"no other entry has the policy": false, "another entry has it": true} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			d := s.startDirectory()
			f := newStaff(s, d, 3)
			d.addUser("member-with-key")
			d.addUser("member-with-session")
			d.addGroup(f.tenant, "project", reader, "member-with-key", "member-with-session")
			mapping := func(dn string) string { return fmt.Sprintf(`{"dn":%q,"policy":%q}`, dn, f.arn("policy/project")) }
			if isShared {
				d.addUser("colleague")
				f.v1(f.admin, v1.AttachToEntry.Pattern, mapping(userDN("colleague")))
			}
			members := []credential{f.serviceAccount(f.login("member-with-key")), f.login("member-with-session")}
			others := append(f.programs, f.login(f.names[0]))
			f.wantReads(true, members...)

			f.directories[f.id] = watchedDirectory{f.directories[f.id], func(name string) {
				if !strings.HasPrefix(name, "member-") {
					t.Errorf("%s is looked up", name)
				}
			}}
			f.v1(f.admin, v1.DetachFromEntry.Pattern, mapping(groupDN("project")))
			f.wantReads(false, members...)
			f.wantCause(iam.PolicyDetached, "member-with-key")
			f.wantReads(true, others...)
		})
	}
}
