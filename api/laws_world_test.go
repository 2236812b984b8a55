package api

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// furnish has a sequence play every route, and adds the records that these plays change.
func (e *escalation) furnish() {
	e.more = []play{anyRoute}
	for _, c := range [][]string{
		{"CreateUser", "UserName", "gone"},
		{"DeleteUser", "UserName", "gone"},
		{"CreateUser", "UserName", "spare"},
		{"CreateGroup", "GroupName", "spare"},
		{"CreateRole", "RoleName", "spare", "AssumeRolePolicyDocument", trustIn(home + "user/team/bob")},
		{"CreatePolicy", "PolicyName", "spare", "PolicyDocument", deny("s3:DeleteObject", "*")},
		{"CreatePolicyVersion", "PolicyArn", ownPolicyARN, "PolicyDocument", allow("s3:GetObject", "arn:aws:s3:::elsewhere/*")},
		{"AttachGroupPolicy", "GroupName", "gang", "PolicyArn", ownPolicyARN},
		{"PutUserPermissionsBoundary", "UserName", "bob", "PermissionsBoundary", home + "policy/readwrite"},
		{"PutRolePermissionsBoundary", "RoleName", "ann", "PermissionsBoundary", home + "policy/readwrite"},
		{"CreateInstanceProfile", "InstanceProfileName", "spare"},
		{"CreateInstanceProfile", "InstanceProfileName", "host"},
		{"AddRoleToInstanceProfile", "InstanceProfileName", "host", "RoleName", "chiefs"},
		{"CreateOpenIDConnectProvider", "Url", example, "ClientIDList.member.1", "console", "ClientIDList.member.2", "app", "ThumbprintList.member.1", strings.Repeat("a", 40)},
		{"CreateAccountAlias", "AccountAlias", "first"},
	} {
		e.must(e.root, c[0], c[1:]...)
	}
	for _, c := range [][3]string{
		{"TagUser", "UserName", "ann"}, {"TagRole", "RoleName", "ann"}, {"TagPolicy", "PolicyArn", ownPolicyARN},
		{"TagInstanceProfile", "InstanceProfileName", "host"}, {"TagOpenIDConnectProvider", "OpenIDConnectProviderArn", idpARN},
	} {
		e.must(e.root, c[0], c[1], c[2], "Tags.member.1.Key", "team", "Tags.member.1.Value", "blue")
	}
	e.mustJSON(e.root, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"Battery-Staple"}`)
	e.mustJSON(e.root, "PUT", "/v1/approvers", `{"bucket":"team","groups":["gang"]}`)
	ann := credentials{id: "ann", secret: "Battery-Staple"}
	e.must(ann, "GetSessionToken")
	e.mustJSON(ann, "POST", "/v1/service-accounts", `{"access_key_id":"ANNSOWN","secret_access_key":"anns-own-1"}`)
	e.mustJSON(ann, "POST", "/v1/links", `{"resource":"s3://team/x","seconds":86400}`)
	e.approved(ann, e.root, `{"resource":"s3://team","access":["read"]}`)
	e.ask(ann, `{"resource":"s3://team","access":["delete"]}`)
	e.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "other", Account: account}})
	e.want(e.s3(e.root, "PUT", "/other?publicAccessBlock", blocking("BlockPublicPolicy")), 200, "")
	e.backups = append(e.backups, e.store.View())
}

// newFullWorld is a furnished store with a tenant, SSO users and provisioned users. Administrators of both accounts make its calls,
// with every kind of credentials. With sharedBuckets, the tenant is older than the owners of buckets.
func newFullWorld(t *testing.T, rt *rapid.T, idp *identityProvider, sharedBuckets bool) *escalation {
	directory := people{"lea": {DN: "uid=lea", Name: "lea", Policies: []string{"readwrite"}}}
	level := wire.FeatureLevel
	if sharedBuckets {
		level = iam.AccountLevel
	}
	w := newWorldAt(t, level, call.Config{Cluster: &numberedTokens{}, S3: "https://s3.example.org", Identity: idp.verifier(), Directories: inFirst(directory)})
	w.repeatable()
	w.tenantOfNamesakes()
	w.propose(iam.RaiseLevel{Level: wire.FeatureLevel})
	e := w.team(rt)
	e.furnish()
	e.stays = false
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"keys_per_user":20}`)

	w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
	w.must(w.root, "CreateRole", "RoleName", "staff", "AssumeRolePolicyDocument",
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Federated":"`+idpARN+`"},"Action":"sts:AssumeRoleWithWebIdentity"}]}`)
	w.must(w.root, "AttachRolePolicy", "RoleName", "staff", "PolicyArn", home+"policy/readwrite")
	w.mustJSON(w.root, "PUT", "/v1/identity-providers/"+url.PathEscape(idpARN)+"/sign-in", `{"name":"Example","client_id":"console","addresses":["`+redirect+`"]}`)
	w.must(w.root, "CreateGroup", "GroupName", "mapped")
	w.mustJSON(w.root, "POST", "/v1/groups/mapped/map", worldMapping)
	w.mustJSON(w.root, "POST", "/v1/identity-providers/ldap/attach", `{"dn":"cn=staff","policy":"`+home+`policy/readwrite"}`)
	w.mustJSON(w.root, "POST", "/v1/cluster/tokens", `{"kind":"sidecar"}`)
	w.want(w.s3(w.root, "PUT", "/team?policy", policyOfTeam("Allow", home+"user/team/bob")), 204, "")
	e.webToken = idp.token(fmt.Sprintf(`{"iss":%q,"sub":"sue","aud":"console","iat":%d,"exp":%d}`, example, w.now().Unix(), w.now().Add(time.Hour).Unix()))
	e.scimToken = w.mustJSON(w.root, "POST", "/v1/scim/token", "")["token"].(string)
	provider := &pushed{w, e.scimToken}
	provider.pushGroup("staff", provider.push("sam", "1"))

	tenant := w.keyFor(iam.Ref{Account: ownAccount, Kind: iam.KindUser, Name: "boss"})
	w.must(tenant, "CreateOpenIDConnectProvider", "Url", example, "ClientIDList.member.1", "app")
	w.must(tenant, "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", trustIn(home+"user/team/bob"))
	w.mustJSON(tenant, "PUT", "/v1/approvers", `{"bucket":"team","users":["chief"]}`)
	w.ask(tenant, someReads)

	ann := credentials{id: "ann", secret: "Battery-Staple"}
	e.acts("the tenant's boss", tenant)
	e.acts("ann's narrowed session", sessionOf(w.must(ann, "AssumeRole", "RoleArn", home+"role/none", "RoleSessionName", "s1", "Policy", allow("s3:GetObject doorward:Read*", "*"))))
	e.acts("the role chiefs", sessionOf(w.must(ann, "AssumeRole", "RoleArn", home+"role/chiefs", "RoleSessionName", "s1")))
	e.acts("root", w.root)
	e.acts("ann", ann)
	e.acts("chief", w.key("chief"))
	return e
}

// numberedTokens is a cluster whose join tokens have different ids.
type numberedTokens struct {
	tokens
	made int
}

func (n *numberedTokens) NewJoinToken() (id, text string, hash []byte, err error) {
	n.made++
	_, text, hash, err = n.tokens.NewJoinToken()
	return fmt.Sprint("TOKEN", n.made), text, hash, err
}

// policyOfTeam is a policy for the bucket team that allows or denies everything to one principal.
func policyOfTeam(effect, principal string) string {
	return strings.ReplaceAll(bucketPolicy(effect, `{"AWS":"`+principal+`"}`, "s3:*"), "photos", "team")
}

// keyFor returns the credentials of a user's first access key.
func (w *world) keyFor(user iam.Ref) credentials {
	for k := range w.store.View().KeysOf(user) {
		return w.credentialsOf(k)
	}
	return credentials{}
}

func (w *world) credentialsOf(k *iam.AccessKey) credentials {
	secret, _ := w.store.OpenSecret(k.ID, k.Secret) // an empty secret signs nothing
	return credentials{id: string(k.ID), secret: string(secret)}
}

// checkpoint returns a function that resets the store and its history to their present state.
func (w *world) checkpoint() (rollBack func()) {
	m := w.store
	snapshot, past, index := &wire.Snapshot{View: m.View(), Header: wire.Header{Time: m.machine.Time()}}, slices.Clip(m.past), m.index
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.machine.Load(snapshot)
		m.past, m.index = past, index
	}
}
