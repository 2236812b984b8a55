package revocationtest

import (
	"flag"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
)

var (
	mappedUsers   = flag.Int("mapped-users", 250, "the number of users for TestManyUsersWithManyMappedGroups")
	mappedSidecar = flag.String("mapped-sidecar", "", "the program that runs its sidecar; by default, the sidecar is embedded")
)

// The setting groups_per_user stays at 10.
func TestManyUsersWithManyMappedGroups(t *testing.T) {
	t.Parallel()
	start := (*site).embedSidecar
	if *mappedSidecar != "" {
		start = func(s *site) gateway.Sidecar { return s.startSidecar(*mappedSidecar) }
	}
	s := newSiteWith(t, start)
	m := newMapped(s, s.startProvider())
	m.v1(m.root, "PATCH /v1/accounts/"+string(m.id), fmt.Sprintf(`{"quotas":{"users":%d}}`, *mappedUsers))
	m.createGroup("late", "Deny", m.id)
	groups := []string{"readers", "late"}
	for i := range 199 {
		name := fmt.Sprintf("%08d-0000-4000-8000-000000000000", i) // as long as an object ID of Entra ID
		m.createGroup(name, "Allow", iam.AccountID(name))
		m.must(m.change(m.admin, "map", name, "sso"))
		groups = append(groups, name)
	}
	all, ann := m.equipped(groups...), m.ann()
	var signIns []iam.Command
	for i := range *mappedUsers - 1 {
		u := ann
		u.Name, u.Person.Subject, u.Groups = fmt.Sprint("user", i), fmt.Sprint("subject", i), nil
		u.Tags = ancestry.ProviderTags(&u)
		signIns = append(signIns, iam.KeepPerson{User: u})
	}
	for part := range slices.Chunk(signIns, 20) {
		m.mustCommit(iam.Batch{Commands: part})
	}
	step := func(name string, members int, do func()) {
		began := time.Now()
		do()
		took := time.Since(began)
		m.wantReads(members == 0, all...)
		t.Logf("%s: %v, at the gateway after %v", name, took, time.Since(began))
		if got := len(slices.Collect(m.node.View().MembersOf(m.id, "late"))); got != members {
			t.Errorf("%s: the group has %d members, want %d", name, got, members)
		}
	}
	var call response
	step("map", *mappedUsers, func() { call = m.must(m.change(m.admin, "map", "late", "sso")) })
	step("sign in", *mappedUsers, func() { m.enter(groups...) })
	step("undo", 0, func() { m.must(m.undoCall(call)) })
	step("sweep", 0, func() { m.check(m.api.Settle(t.Context())) })

	// A decision evaluates the same policies as for a local member of these groups.
	local := &iam.User{Account: m.id, Name: "local", Status: iam.Active, Groups: ann.Groups}
	v := m.node.View().Apply(0, []iam.Change{{User: local}})
	want, _ := authz.ResolveRef(v, local.Ref())
	got, _ := authz.Resolve(v, iam.AccessKeyID(all[0].id))
	if len(got.Policies.Identity) != 200 || !reflect.DeepEqual(got.Policies, want.Policies) {
		t.Errorf("the session has %d policies, which differ from the %d of a local user", len(got.Policies.Identity), len(want.Policies.Identity))
	}
}
