package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/minio"
	"github.com/doorward/doorward/api/provision"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/tier"
)

// play draws one call: an action and its parameters, or a method, a path and a body.
type play = func(e *escalation) []string

// allPlays has a play for each route that changes something.
var allPlays = slices.Concat(
	grants, sessions, waysIn, deeds, gifts, userPlays, holderPlays, providerPlays, operatorPlays, bucketPlays, minioPlays, scimPlays,
	approvalPlays, historyPlays,
)

// everyRoute repeats undo, restore and approval, because they write the records of other routes.
var everyRoute = slices.Concat(allPlays, slices.Repeat(approvalPlays, 2), slices.Repeat(historyPlays, 10))

// anyRoute draws one of everyRoute, each equally often: rapid.SampledFrom prefers the first.
func anyRoute(e *escalation) []string {
	n := 0
	for _, bit := range rapid.SliceOfN(rapid.Bool(), 12, 12).Draw(e.T, "route") {
		n *= 2
		if bit {
			n++
		}
	}
	return everyRoute[n%len(everyRoute)](e)
}

// notPlayed are the routes that count as changing and that no random test plays, each with the reason.
var notPlayed = map[string]string{
	"DeleteLoginProfile":       changesNoRecord,
	"GenerateCredentialReport": changesNoRecord,
	"AssumeRoleWithSAML":       changesNoRecord,

	"POST /v1/access-keys/{key}/quarantine": "the random sequences of test/revocationtest call and undo it",
	"POST /v1/accounts/{account}/root-key":  "it changes only the keys of a root user; test/revocationtest tests who can call it",

	"DELETE /v1/users/{name}/scim-matches/{provisioned}": "it needs a match by name; test/revocationtest tests who can call it, and undoes it",

	"PUT /v1/buckets/{name}/read-logging": "it needs the access log, and grants nothing; bucket_readlog_test.go tests who can call, undo and restore it",

	"POST /v1/identity-providers/ldap/check":  "it only copies what the directory reports; test/revocationtest tests it with accidents",
	"POST /v1/identity-providers/ldap/relink": "it needs a reloaded directory; test/revocationtest tests who can call it, and undoes it",

	"POST /v1/cluster/members/{id}/promote": needsCluster,
	"POST /v1/cluster/members/{id}/remove":  needsCluster,
	"POST /v1/cluster/transfer":             needsCluster,
	"POST /v1/cluster/leave":                needsCluster,
	"POST /v1/backends":                     needsServers,
	"DELETE /v1/backends/{name}":            needsServers,
	"PUT /v1/buckets/{name}/placement":      needsServers,
	"POST /v1/buckets/{name}/preparation":   needsServers,
	"DELETE /v1/cluster/recovery":           needsCluster,
	"POST /v1/cluster/keep":                 needsCluster,
	"POST /v1/cluster/rotate":               needsCluster,
	"POST /v1/cluster/gossip/rotate":        needsCluster,
	"POST /v1/cluster/authorities/stage":    needsCluster,
	"POST /v1/cluster/authorities/use":      needsCluster,
	"POST /v1/cluster/authorities/drop":     needsCluster,
}

const (
	changesNoRecord = "it proposes no command"
	needsCluster    = "its handler proposes no command: it calls nodeapi.Cluster, which package cluster tests"
)

// changingRoutes returns the routes of all five APIs that can change something.
func changingRoutes() (all []string) {
	for name, a := range actions {
		if a.writes {
			all = append(all, name)
		}
	}
	for _, r := range v1Routes {
		if r.Changes {
			all = append(all, r.Pattern)
		}
	}
	for _, c := range minio.Calls {
		if !strings.HasPrefix(c.Name, "GET ") {
			all = append(all, "MinIO "+c.Name)
		}
	}
	for name := range bucket.Operations {
		if !strings.HasPrefix(name, "Get") {
			all = append(all, "S3 "+name)
		}
	}
	for _, pattern := range provision.ChangingRoutes() {
		all = append(all, "SCIM "+pattern)
	}
	slices.Sort(all)
	return all
}

var scimID = regexp.MustCompile(`/[^/]+$`)

// routeOfCall returns the route that serves a call, as changingRoutes names it.
func (w *world) routeOfCall(asked []string) string {
	method := asked[0]
	path, query, _ := strings.Cut(asked[1], "?")
	api, rest, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	switch {
	case !strings.HasPrefix(path, "/"):
		return asked[0]
	case api == "minio":
		return "MinIO " + method + " " + rest
	case api == "scim":
		return "SCIM " + method + " /" + scimID.ReplaceAllString(rest, "/{id}")
	case api == "s3":
		return "S3 " + map[string]string{
			"PUT": "CreateBucket", "DELETE": "DeleteBucket", "PUTpolicy": "PutBucketPolicy", "DELETEpolicy": "DeleteBucketPolicy",
			"PUTpublicAccessBlock": "PutPublicAccessBlock", "DELETEpublicAccessBlock": "DeletePublicAccessBlock",
		}[method+query]
	}
	_, pattern := w.server.v1.Handler(httptest.NewRequest(method, asked[1], nil))
	return pattern
}

// TestTheRandomTestsPlayEveryChangingRoute fails for a new route until one of the plays changes something through it. It checks the
// properties of undo for each such call, because a quick run of the random sequences misses some routes.
func TestTheRandomTestsPlayEveryChangingRoute(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	e := newFullWorld(t, nil, newIdentityProvider(t), true)
	played, last := map[string]bool{}, map[string]string{}
	rollBack, before := e.checkpoint(), e.store.View()
	for _, p := range allPlays {
		var by actor
		draw := rapid.Custom(func(rt *rapid.T) []string {
			e.T, e.sent = rt, nil
			by = rapid.SampledFrom(e.actors).Draw(rt, "actor")
			return p(e)
		})
		done := map[string]bool{} // routes of this play
		for seed := range 200 {
			rollBack()
			asked := draw.Example(seed)
			e.T = nil // it has ended
			route := e.routeOfCall(asked)
			if done[route] {
				continue
			}
			a, after := e.sendAs(by, asked), e.store.View()
			last[route] = fmt.Sprintf("; the last attempt was %.300q: %d %s", asked, a.status, a.message)
			c, inHistory := e.played(asked, before)
			done[route] = a.status == 200 && (inHistory || after.Sum() != before.Sum() || after.SecretSum() != before.SecretSum())
			played[route] = played[route] || done[route]
			if !inHistory {
				continue
			}
			if fault := cmp.Or(e.undoRestores(c), e.undoGrantsNothing(c)); fault != "" {
				t.Errorf("%s\nafter %s: %.300q", fault, by.name, asked)
			}
		}
	}
	routes := changingRoutes()
	for _, route := range routes {
		if reason := notPlayed[route]; played[route] == (reason != "") {
			t.Errorf("%s needs either a play that changes something, or a reason in notPlayed. It has a play: %v; its reason: %q%s", route, played[route], reason, last[route])
		}
	}
	for route := range maps.Keys(notPlayed) {
		if !slices.Contains(routes, route) {
			t.Errorf("notPlayed lists %s, which is no changing route", route)
		}
	}
}

const (
	idpARN       = home + "oidc-provider/idp.example.com"
	worldMapping = `{"provider":"idp.example.com","value":"staff","role":"mapped"}`
	ownPolicyARN = home + "policy/team/own"
	thumbprint   = "0123456789abcdef0123456789abcdef01234567"
)

// pickOf draws the name of one of the records of a table for which name returns a text, or "none".
func (e *escalation) pickOf(table iam.Table, name func(iam.Change) string) string {
	var names []string
	for c := range e.store.View().Table(table) {
		if n := name(c); n != "" {
			names = append(names, n)
		}
	}
	slices.Sort(names)
	if len(names) == 0 {
		names = []string{"none"}
	}
	return e.pick(table.Noun(), names...)
}

func when(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

func (e *escalation) serviceAccount(link bool) string {
	return e.pickOf(iam.TableServiceAccounts, func(c iam.Change) string {
		return when(c.ServiceAccount.IsLink() == link, string(c.ServiceAccount.Key))
	})
}

func (e *escalation) accessRequest() string {
	return "/v1/access-requests/" + e.pickOf(iam.TableAccessRequests, func(c iam.Change) string { return c.AccessRequest.ID })
}

func (e *escalation) tenantName() string {
	return e.pickOf(iam.TableAccounts, func(c iam.Change) string { return when(c.Account.ID != account, c.Account.Name) })
}

func (e *escalation) group() string  { return e.mostly("group", "gang", "spare") }
func (e *escalation) bucket() string { return e.mostly("bucket", "team", "other") }
func (e *escalation) policy() string { return e.pick("policy", ownPolicyARN, home+"policy/spare") }
func (e *escalation) status() string { return e.pick("status", "Active", "Inactive") }

// tagging draws a call that tags or untags something.
func (e *escalation) tagging(noun, parameter, name string) []string {
	if e.pick("tags", "add", "remove") == "add" {
		return []string{"Tag" + noun, parameter, name, "Tags.member.1.Key", "team", "Tags.member.1.Value", e.pick("value", "red", "blue")}
	}
	return []string{"Untag" + noun, parameter, name, "TagKeys.member.1", "team"}
}

var userPlays = []play{
	func(e *escalation) []string { return e.tagging("User", "UserName", e.user()) },
	func(e *escalation) []string { return []string{"DeleteUser", "UserName", "spare"} },
	func(e *escalation) []string {
		return []string{"PATCH", "/v1/users/" + e.user(), e.pick("ids", `{"posix":{"uid":1001,"gid":100}}`, `{"posix":null}`)}
	},
	func(e *escalation) []string {
		id, user, _ := strings.Cut(e.pickOf(iam.TableAccessKeys, func(c iam.Change) string {
			return when(c.AccessKey.Owner.Kind == iam.KindUser, string(c.AccessKey.ID)+" "+c.AccessKey.Owner.Name)
		}), " ")
		return []string{"UpdateAccessKey", "UserName", user, "AccessKeyId", id, "Status", e.status()}
	},
	func(e *escalation) []string { return []string{"POST", "/v1/users/" + e.user() + "/access-keys", `{}`} },
	func(e *escalation) []string { return []string{"DELETE", "/v1/users/" + e.user() + "/secret-key", ""} },
	func(e *escalation) []string {
		user := e.user()
		return []string{"DELETE", "/v1/access-keys/" + user + "?UserName=" + user, ""}
	},
	func(*escalation) []string {
		return []string{"ChangePassword", "OldPassword", "Battery-Staple", "NewPassword", "Correct-Horse-7"}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/v1/users/" + e.user() + "/limits", e.pick("limits", `{"requests_per_second":5}`, `{}`)}
	},
	func(e *escalation) []string {
		return []string{"DELETE", "/v1/service-accounts/" + e.serviceAccount(false), ""}
	},
	func(e *escalation) []string {
		return []string{"PATCH", "/v1/service-accounts/" + e.serviceAccount(false), e.pick("change", `{"status":"Inactive"}`, `{"description":"backup"}`, `{"expires":"2999-01-01T00:00:00Z"}`)}
	},
	func(e *escalation) []string { return []string{"DELETE", "/v1/links/" + e.serviceAccount(true), ""} },
	func(e *escalation) []string {
		return []string{"DELETE", "/v1/sessions/" + e.pickOf(iam.TableSessions, func(c iam.Change) string { return string(c.Session.Key) }), ""}
	},
	func(*escalation) []string { return []string{"DELETE", "/v1/caller/session", ""} },
	func(e *escalation) []string {
		return []string{"POST", "/v1/sessions/revoke", fmt.Sprintf(`{"user":%q}`, e.user())}
	},
	func(e *escalation) []string {
		return []string{"POST", "/v1/grants", fmt.Sprintf(`{"user":%q,"bucket":%q,"access":["read"]}`, e.user(), e.bucket())}
	},
	func(e *escalation) []string {
		return []string{"DELETE", "/v1/grants?user=" + e.user() + "&bucket=" + e.bucket() + e.pick("access", "", "&access=read"), ""}
	},
}

// holderPlays are about groups, roles, policies and instance profiles.
var holderPlays = []play{
	func(e *escalation) []string {
		return []string{"CreateGroup", "GroupName", e.pick("group", "spare", "new")}
	},
	func(e *escalation) []string {
		return []string{"UpdateGroup", "GroupName", e.group(), "NewGroupName", e.pick("new name", "gang", "new"), "NewPath", e.path()}
	},
	func(e *escalation) []string { return []string{"DeleteGroup", "GroupName", "spare"} },
	func(e *escalation) []string {
		return []string{e.pick("change", "Attach", "Detach") + "GroupPolicy", "GroupName", e.group(), "PolicyArn", e.policy()}
	},
	func(e *escalation) []string {
		return []string{"UpdateRole", "RoleName", e.role(), "MaxSessionDuration", "7200"}
	},
	func(e *escalation) []string {
		return []string{"UpdateRoleDescription", "RoleName", e.role(), "Description", "backup"}
	},
	func(e *escalation) []string { return []string{"DeleteRole", "RoleName", "spare"} },
	func(e *escalation) []string { return e.tagging("Role", "RoleName", e.role()) },
	func(e *escalation) []string { return e.tagging("Policy", "PolicyArn", e.policy()) },
	func(e *escalation) []string { return []string{"DeletePolicy", "PolicyArn", e.policy()} },
	func(e *escalation) []string {
		return []string{"DELETE", "/v1/policies/" + e.pick("policy", "own", "spare"), ""}
	},
	func(e *escalation) []string {
		return []string{e.pick("change", "DeletePolicyVersion", "SetDefaultPolicyVersion"), "PolicyArn", ownPolicyARN, "VersionId", e.pick("version", "v1", "v2")}
	},
	func(e *escalation) []string {
		return []string{e.pick("change", "Create", "Delete") + "InstanceProfile", "InstanceProfileName", e.pick("profile", "spare", "new")}
	},
	func(e *escalation) []string {
		return []string{e.pick("change", "AddRoleTo", "RemoveRoleFrom") + "InstanceProfile", "InstanceProfileName", e.pick("profile", "spare", "host"), "RoleName", "chiefs"}
	},
	func(e *escalation) []string { return e.tagging("InstanceProfile", "InstanceProfileName", "host") },
}

var providerPlays = []play{
	func(e *escalation) []string {
		return []string{"CreateOpenIDConnectProvider", "Url", "https://" + e.pick("host", "idp", "new") + ".example.com", "ClientIDList.member.1", "app", "ThumbprintList.member.1", thumbprint}
	},
	func(*escalation) []string {
		return []string{"DeleteOpenIDConnectProvider", "OpenIDConnectProviderArn", idpARN}
	},
	func(e *escalation) []string {
		return []string{e.pick("change", "AddClientIDTo", "RemoveClientIDFrom") + "OpenIDConnectProvider", "OpenIDConnectProviderArn", idpARN, "ClientID", e.pick("client", "app", "new")}
	},
	func(*escalation) []string {
		return []string{"UpdateOpenIDConnectProviderThumbprint", "OpenIDConnectProviderArn", idpARN, "ThumbprintList.member.1", thumbprint}
	},
	func(e *escalation) []string {
		return e.tagging("OpenIDConnectProvider", "OpenIDConnectProviderArn", idpARN)
	},
	func(e *escalation) []string {
		if !e.stays {
			e.sent = http.Header{call.AccountHeader: {ownAccount}}
		}
		return []string{"POST", "/v1/identity-providers/" + url.PathEscape(tenants+"oidc-provider/idp.example.com") + "/allow", ""}
	},
	func(e *escalation) []string {
		path := "/v1/identity-providers/" + url.PathEscape(idpARN) + "/sign-in"
		if e.pick("change", "allow", "end") == "end" {
			return []string{"DELETE", path, ""}
		}
		return []string{"PUT", path, `{"name":"Other","client_id":"console","addresses":["` + redirect + `"]}`}
	},
	func(e *escalation) []string {
		return []string{"POST", "/v1/groups/" + e.pick("group", "gang", "mapped") + "/map", `{"provider":"idp.example.com","value":"new","role":"` + e.pick("role", "mapped", "fresh") + `"}`}
	},
	func(*escalation) []string { return []string{"POST", "/v1/groups/mapped/unmap", worldMapping} },
	func(e *escalation) []string {
		return []string{"PUT", "/v1/identity-providers/" + url.PathEscape(idpARN) + "/mfa", `{"methods":[` + e.pick("methods", `"mfa"`, "") + `]}`}
	},
	func(e *escalation) []string {
		path := "/v1/identity-providers/" + url.PathEscape(idpARN) + "/posix"
		if e.pick("change", "set", "delete") == "delete" {
			return []string{"DELETE", path, ""}
		}
		return []string{"PUT", path, `{"uids":"10000-59999"}`}
	},
	func(e *escalation) []string {
		return []string{"POST", "/v1/identity-providers/ldap/" + e.pick("change", "attach", "detach"), fmt.Sprintf(`{"dn":"cn=staff","policy":%q}`, e.pick("policy", ownPolicyARN, home+"policy/readwrite"))}
	},
	func(*escalation) []string {
		return []string{"AssumeRoleWithLDAPIdentity", "LDAPUsername", "lea", "LDAPPassword", "lea"}
	},
	func(e *escalation) []string {
		return []string{"AssumeRoleWithWebIdentity", "RoleArn", home + "role/staff", "RoleSessionName", "sue", "WebIdentityToken", cmp.Or(e.webToken, "none")}
	},
}

var operatorPlays = []play{
	func(e *escalation) []string {
		return []string{e.pick("change", "Create", "Delete") + "AccountAlias", "AccountAlias", e.pick("alias", "first", "second")}
	},
	func(e *escalation) []string {
		return []string{"PATCH", "/v1/accounts/" + e.tenantName(), e.pick("change",
			`{"status":"Inactive"}`, `{"status":"Active"}`, `{"email":"it@example.org"}`, `{"limits":{"buckets":5}}`, `{"service_control_policies":[`+quote(allow("s3:*", "*"))+`]}`)}
	},
	func(e *escalation) []string {
		return []string{"DELETE", "/v1/accounts/" + e.tenantName() + "?cascade=true&take_buckets=true", ""}
	},
	func(e *escalation) []string {
		return []string{"PATCH", "/v1/settings", e.pick("setting", `{"manage_service_accounts":false}`, `{"groups_per_user":5}`, `{"block_public_access":["*"]}`, `{"block_public_access":[]}`)}
	},
	func(e *escalation) []string {
		return []string{"DELETE", "/v1/cluster/tokens/" + e.pickOf(iam.TableEnrolments, func(c iam.Change) string { return c.Enrolment.ID }), ""}
	},
	func(*escalation) []string { return []string{"DELETE", "/v1/shared-buckets", ""} },
	func(*escalation) []string { return []string{"DELETE", "/v1/scim/token", ""} },
	func(e *escalation) []string {
		return []string{"POST", "/v1/history/forget", fmt.Sprintf(`{"of":"user/%s"}`, e.pick("user", "gone", "ann", "spare"))}
	},
}

var bucketPlays = []play{
	func(e *escalation) []string {
		return []string{e.pick("method", "PUT", "DELETE"), "/s3/" + e.pick("bucket", "team", "new"), ""}
	},
	func(e *escalation) []string { return []string{"DELETE", "/s3/" + e.bucket() + "?policy", ""} },
	func(e *escalation) []string {
		name := e.bucket()
		denial := bucketPolicy("Deny", `{"AWS":"`+home+`user/team/`+e.pick("name", teamNames...)+`"}`, "s3:*")
		return []string{"PUT", "/s3/" + name + "?policy", strings.ReplaceAll(denial, "photos", name)}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/s3/" + e.bucket() + "?publicAccessBlock", blocking(e.pick("block", "BlockPublicPolicy", "RestrictPublicBuckets"))}
	},
	func(e *escalation) []string {
		return []string{"DELETE", "/s3/" + e.bucket() + "?publicAccessBlock", ""}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/v1/buckets/" + e.pick("bucket", "team", "new"), fmt.Sprintf(`{"account":%q}`, e.pick("owner", string(account), ownAccount))}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/v1/buckets/" + e.bucket() + "/limits", e.pick("limits", `{"objects":5}`, `{}`)}
	},
}

var minioPlays = []play{
	func(e *escalation) []string {
		return []string{"PUT", "/minio/set-user-status?accessKey=" + e.user() + "&status=" + e.pick("status", "enabled", "disabled"), ""}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/minio/set-group-status?group=" + e.group() + "&status=" + e.pick("status", "enabled", "disabled"), ""}
	},
	func(e *escalation) []string {
		return []string{"DELETE", "/minio/remove-canned-policy?name=" + e.pick("policy", "own", "spare"), ""}
	},
	func(e *escalation) []string {
		return []string{"DELETE", "/minio/delete-service-account?accessKey=" + e.serviceAccount(false), ""}
	},
	func(e *escalation) []string {
		return []string{"POST", "/minio/revoke-tokens/builtin?fullRevoke=true&user=" + e.user(), ""}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/minio/set-bucket-quota?bucket=" + e.bucket(), `{"quota":5000,"size":5000,"quotatype":"hard"}`}
	},
}

func (e *escalation) provisionedUser() string {
	return e.pickOf(iam.TableUsers, func(c iam.Change) string { return when(c.User.SCIM.Pushed(), string(c.User.ID)) })
}

func (e *escalation) provisionedGroup() string {
	return e.pickOf(iam.TableGroups, func(c iam.Change) string { return when(c.Group.SCIM.Pushed(), string(c.Group.ID)) })
}

var scimPlays = []play{
	func(e *escalation) []string {
		return []string{"POST", "/scim/Users", fmt.Sprintf(`{"userName":%q}`, e.pick("name", "sam", "eva", "bob"))}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/scim/Users/" + e.provisionedUser(), fmt.Sprintf(`{"userName":%q,"title":"Dr"}`, e.pick("name", "sam", "eva"))}
	},
	func(e *escalation) []string {
		return []string{"PATCH", "/scim/Users/" + e.provisionedUser(), `{"Operations":[{"op":"replace","path":"active","value":` + e.pick("active", "false", "true") + `}]}`}
	},
	func(e *escalation) []string { return []string{"DELETE", "/scim/Users/" + e.provisionedUser(), ""} },
	func(e *escalation) []string {
		return []string{"POST", "/scim/Groups", fmt.Sprintf(`{"displayName":%q,"members":[%q]}`, e.pick("name", "staff", "guests"), e.provisionedUser())}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/scim/Groups/" + e.provisionedGroup(), fmt.Sprintf(`{"displayName":%q}`, e.pick("name", "staff", "guests"))}
	},
	func(e *escalation) []string {
		return []string{"PATCH", "/scim/Groups/" + e.provisionedGroup(), fmt.Sprintf(`{"Operations":[{"op":%q,"path":"members","value":[%q]}]}`, e.pick("change", "add", "remove"), e.provisionedUser())}
	},
	func(e *escalation) []string { return []string{"DELETE", "/scim/Groups/" + e.provisionedGroup(), ""} },
}

var approvalPlays = []play{
	func(e *escalation) []string {
		expires := e.pick("expires", "", `,"expires":"`+e.now().Add(5*time.Hour).Format(time.RFC3339)+`"`)
		return []string{"POST", "/v1/access-requests", fmt.Sprintf(`{"resource":"s3://%s","access":[%q]%s}`, e.bucket(), e.pick("access", "read", "delete"), expires)}
	},
	func(e *escalation) []string { return []string{"POST", e.accessRequest() + "/approve", `{}`} },
	func(e *escalation) []string { return []string{"POST", e.accessRequest() + "/deny", `{}`} },
	func(e *escalation) []string { return []string{"DELETE", e.accessRequest(), ""} },
	func(e *escalation) []string {
		return []string{"PUT", "/v1/approvers", fmt.Sprintf(`{"bucket":%q%s}`, e.bucket(), e.pick("approvers", "", `,"users":["`+e.user()+`"]`, `,"groups":["gang"]`, `,"roles":["chiefs"]`))}
	},
}

var historyPlays = []play{
	func(e *escalation) []string {
		ids := []string{"1"}
		for _, entry := range e.store.past {
			ids = append(ids, fmt.Sprint(entry.Index))
		}
		slices.Reverse(ids) // recent changes are drawn more often
		body, _ := json.Marshal(map[string]any{"changes": rapid.SliceOfNDistinct(rapid.SampledFrom(ids), 1, 2, rapid.ID).Draw(e.T, "changes")})
		return []string{"POST", "/v1/undo", string(body)}
	},
	func(e *escalation) []string {
		if e.pick("history", "is kept", "is kept", "has expired") == "has expired" { // which would have undo restore what was deleted
			e.forget()
		}
		e.store.behind = rapid.SampledFrom(append([]*state.View{e.store.View()}, e.backups...)).Draw(e.T, "backup")
		defer func() { e.store.behind = nil }()
		names := []string{"policy/readwrite"} // exists in every state
		for c := range e.store.behind.All() {
			if name := restorableName(c); name != "" && state.AccountOf(&c) == account {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		body, _ := json.Marshal(e.backup(e.pick("record", names...)))
		return []string{"POST", "/v1/cluster/restore", string(body)}
	},
}

// restorableName returns the name by which a record is restored alone, or "".
func restorableName(c iam.Change) string {
	switch {
	case c.User != nil:
		return "user/" + c.User.Name
	case c.Group != nil:
		return "group/" + c.Group.Name
	case c.Role != nil:
		return "role/" + c.Role.Name
	case c.Policy != nil && !c.Policy.Builtin:
		return "policy/" + c.Policy.Name
	case c.Bucket != nil:
		return "bucket/" + c.Bucket.Name
	}
	return ""
}

const needsServers = "it is the operator's alone, and concerns S3 servers; e2e/backends tests each caller"
