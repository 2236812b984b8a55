package api

import (
	"testing"
	"time"
)

// TestAProviderAddsAnExpiredMemberAgain also when the user has the maximum number of groups.
func TestAProviderAddsAnExpiredMemberAgain(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	p.mustJSON(p.root, "PATCH", "/v1/settings", `{"groups_per_user":1}`)
	eva, sam := p.push("eva", "1"), p.push("sam", "2")
	group := "/Groups/" + p.must("POST", "/Groups", `{"displayName":"staff"}`, 201)["id"].(string)
	p.world.must(p.root, "AttachGroupPolicy", "GroupName", "staff", "PolicyArn", administratorARN)
	key := p.key("eva")
	add := func(id string) {
		p.must("PATCH", group, `{"Operations":[{"op":"add","path":"members","value":[{"value":"`+id+`"}]}]}`, 204)
	}
	for name, again := range map[string]func(){
		"PATCH": func() { add(eva) },
		"PUT":   func() { p.must("PUT", group, `{"displayName":"staff","members":[{"value":"`+eva+`"}]}`, 200) },
	} {
		p.world.must(p.root, "AddUserToGroup", "GroupName", "staff", "UserName", "eva", "Expires", p.now().Add(time.Hour).Format(time.RFC3339))
		again() // keeps the expiration of a current membership
		p.pass(2 * time.Hour)
		add(sam)
		p.want(p.call(key, "ListUsers"), 403, "AccessDenied")
		if members, groups := p.must("GET", group, "", 200)["members"].([]any), p.must("GET", "/Users/"+eva, "", 200)["groups"].([]any); len(members) != 1 || len(groups) != 0 {
			t.Errorf("the expired membership is listed: %v, %v", members, groups)
		}
		again()
		if p.call(key, "ListUsers").status != 200 {
			t.Errorf("after %s, the member has no access", name)
		}
	}
}
