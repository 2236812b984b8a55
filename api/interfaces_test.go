package api

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// TestADenyHoldsAtEveryInterface deletes a user and a group with all that they have, and a service account, by each interface
// that can, in the name of somebody who may do everything but a part of that.
func TestADenyHoldsAtEveryInterface(t *testing.T) {
	t.Parallel()
	const set, unrelated = "apply:team", "s3:GetObject"
	prune := func(d portable.Document) func(*pushed, credentials, string) int {
		return func(p *pushed, by credentials, _ string) int {
			d.Format, d.Source = portable.Format, set
			body, err := json.Marshal(portable.Import{Document: d, Exact: true, Prune: true})
			if err != nil {
				t.Fatal(err)
			}
			return p.json(by, "POST", "/v1/import", string(body)).status
		}
	}
	ways := map[string]map[string]func(p *pushed, by credentials, id string) int{
		"user": {
			"/v1": func(p *pushed, by credentials, _ string) int {
				return p.json(by, "DELETE", "/v1/users/ann?cascade=true", "").status
			},
			"MinIO": func(p *pushed, by credentials, _ string) int {
				return p.admin(by, "DELETE", "remove-user?accessKey=ann", nil).status
			},
			"import": prune(portable.Document{Groups: []portable.Group{{Name: "staff", Policies: []string{"readonly"}, Inline: []portable.Inline{{Name: "p", Document: portable.Text(allow("s3:*", "*"))}}}}}),
			"SCIM":   func(p *pushed, _ credentials, id string) int { return p.scimStatus("DELETE", "/Users/"+id) },
		},
		"group": {
			"/v1": func(p *pushed, by credentials, _ string) int {
				return p.json(by, "DELETE", "/v1/groups/staff?cascade=true", "").status
			},
			"import": prune(portable.Document{Users: []portable.User{{Name: "ann"}}}),
			"SCIM":   func(p *pushed, _ credentials, id string) int { return p.scimStatus("DELETE", "/Groups/"+id) },
		},
		"service account": {
			"/v1": func(p *pushed, by credentials, _ string) int {
				return p.json(by, "DELETE", "/v1/service-accounts/APPSERVICE", "").status
			},
			"MinIO": func(p *pushed, by credentials, _ string) int {
				return p.admin(by, "DELETE", "delete-service-account?accessKey=APPSERVICE", nil).status
			},
			"import": prune(portable.Document{Users: []portable.User{{Name: "ann"}}, Groups: []portable.Group{{Name: "staff"}}}),
		},
	}
	for kind, denied := range map[string][]string{
		"user":            {"iam:DeleteAccessKey", "iam:DeleteUserPolicy", "iam:DetachUserPolicy", "iam:RemoveUserFromGroup", "doorward:DeleteServiceAccount"},
		"group":           {"iam:DeleteGroupPolicy", "iam:DetachGroupPolicy", "iam:RemoveUserFromGroup"},
		"service account": {"doorward:DeleteServiceAccount"},
	} {
		for way, remove := range ways[kind] {
			for _, action := range append(denied, unrelated) {
				t.Run(fmt.Sprintf("%s by %s without %s", kind, way, action), func(t *testing.T) {
					p := newPushed(t)
					ids := map[string]string{"user": p.push("ann", "1")}
					ids["group"] = p.must("POST", "/Groups", `{"displayName":"staff","members":[{"value":"`+ids["user"]+`"}]}`, 201)["id"].(string)
					for _, on := range []string{"User", "Group"} {
						name := map[string]string{"User": "ann", "Group": "staff"}[on]
						p.world.must(p.root, "Put"+on+"Policy", on+"Name", name, "PolicyName", "p", "PolicyDocument", allow("s3:*", "*"))
						p.world.must(p.root, "Attach"+on+"Policy", on+"Name", name, "PolicyArn", string(readonly))
						p.propose(iam.SetOrigin{On: iam.Ref{Account: account, Kind: map[string]iam.Kind{"User": iam.KindUser, "Group": iam.KindGroup}[on], Name: name}, Origin: set})
					}
					p.key("ann")
					p.mustJSON(p.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
					application := portable.ServiceAccount{ID: "APPSERVICE", Secret: "Battery-Staple", Parent: "ann"}
					if plan, a := p.imports(from(set, portable.Document{ServiceAccounts: []portable.ServiceAccount{application}})); !plan.Applied {
						t.Fatal(a.body)
					}
					clerk := p.user("clerk", allow("*", "*"), deny(action, "*"))
					p.world.must(p.root, "PutUserPolicy", "UserName", "scim", "PolicyName", "limit", "PolicyDocument", deny(action, "*"))

					status := remove(p, clerk, ids[kind])
					if action == unrelated {
						if status >= 300 {
							t.Errorf("refused with %d", status)
						}
						return
					}
					if status < 400 {
						t.Errorf("answered %d in spite of the Deny", status)
					}
					p.world.must(p.root, "GetUserPolicy", "UserName", "ann", "PolicyName", "p")
					p.world.must(p.root, "GetGroupPolicy", "GroupName", "staff", "PolicyName", "p")
					p.mustJSON(p.root, "GET", "/v1/service-accounts/APPSERVICE", "")
				})
			}
		}
	}
}

func (p *pushed) scimStatus(method, path string) int {
	p.t.Helper()
	status, _ := p.scim(method, path, "")
	return status
}
