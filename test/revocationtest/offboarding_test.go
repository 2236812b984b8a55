package revocationtest

import "testing"

func TestADeletedRoleDoesNotBlockOffboarding(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	provider := s.startProvider()
	for _, offboard := range []func(*tenant){
		func(n *tenant) { n.deactivate(n.provision("ann", "subject-of-ann")) },
		func(n *tenant) { n.setStatus(n.userIn("staff"), "Inactive") },
	} {
		n := s.newTenant("")
		provider.register(n, "")
		former := n.serviceAccount(n.must(provider.signIn(n, "guests", `"staff","guests"`)).credential())
		deletion := n.v1(n.admin, "DELETE /v1/roles/guests?cascade=true", "")
		session := n.must(provider.signIn(n, "staff", `"staff","guests"`)).credential()
		program := n.serviceAccount(session)
		offboard(n)
		n.wantReads(false, former, session, program)
		n.undo(n.admin, deletion)
		n.check(n.api.Settle(t.Context()))
		n.wantReads(false, former, session, program)
	}
}
