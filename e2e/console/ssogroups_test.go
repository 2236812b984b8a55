package console

import "testing"

func TestAnSSOUserSeesTheBucketsOfAllHerGroups(t *testing.T) {
	s := startBuiltIn(t)
	idp, b := startMockOIDC(t), open(t, s.Endpoint)
	through := func(button string) {
		t.Helper()
		b.leave(button)
		b.arrive(idp.Addr())
		b.leave("ann")
		b.arrive(s.Endpoint)
	}
	s.doorward(t, "group", "create", "everyone")
	b.ask("Accessibility.enable", nil)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/providers")
	b.press("Add a provider")
	b.check("Okta")
	b.fill("Issuer URL", idp.DiscoveryEndpoint())
	b.fill("Client ID", idp.ClientID)
	b.fill("Client secret", idp.ClientSecret)
	b.press("Add")
	b.see("Reachable")

	b.press("Map a group to permissions")
	b.fill("Group", "staff")
	b.inspect("map a group")
	b.photographAll("mapping-dialog")
	b.press("Map the group")
	b.see("groups: staff")
	b.see("Members of mapped groups")
	b.press("Map a group to permissions")
	b.fill("Group", "everyone")
	b.press("Map the group")
	b.see("already exists") // a matching name alone must not grant a group's permissions
	b.fill("Group", "all")
	b.check("Existing group")
	b.fill("Name of the existing group", "everyone")
	b.press("Map the group")
	b.see("groups: all")
	through("Test sign-in")
	b.see("all is mapped to group everyone")
	b.inspect("a provider with mappings")
	b.run(`[...document.querySelectorAll("h2")].find((h) => h.innerText === "Groups and permissions").scrollIntoView()`)
	b.photographAll("mapping-provider")
	b.press("Sign out")

	for group, bucket := range map[string]string{"staff": "payroll", "everyone": "handbook"} {
		s.send(t, "PUT", bucket, "", "")
		s.doorward(t, "group", "grant", group, "--bucket", bucket, "--access", "read")
	}
	through("Sign in with Okta")
	b.see("Hello, ann") // without a choice of roles
	b.visit("#/account")
	b.see("payroll")
	b.see("handbook")
	b.photographAll("mapping-access")
	b.press("Sign out")

	s.has(t, `"value": "all"`, "group", "show", "everyone", "--output", "json")
	if out, err := s.try("oidc", "map", idp.Issuer(), "all", "--group", "everyone", "--claim", "mistyped"); err == nil {
		t.Fatalf("a script has suspended users without --yes: %s", out)
	}
	s.doorward(t, "oidc", "unmap", idp.Issuer(), "all", "--group", "everyone")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Sign out")
	b.visit("#/groups/staff")
	b.see("groups: staff")
	b.see("ann-")
	b.inspect("a mapped group")
	b.photographAll("mapping-group")
	b.press("Unmap")
	b.see("immediately lose")
	b.press("Unmap")
	b.see("Suspend 1 user?")
	b.press("Suspend")
	b.see("No members yet")
}
