package api

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/compare"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/tier"
)

// teamLimit is what the team may do at most: its bucket, and to make users and roles of
// its own within this very limit (IAM user guide, "Delegate responsibility to others
// using permissions boundaries").
const (
	home      = "arn:aws:iam::000000000000:"
	limitARN  = home + "policy/limit"
	teamLimit = `{"Version":"2012-10-17","Statement":[
{"Effect":"Allow","Action":"s3:*","Resource":["arn:aws:s3:::team","arn:aws:s3:::team/*"]},
{"Effect":"Allow","Action":["iam:Get*","iam:List*"],"Resource":"*"},
{"Effect":"Allow","Action":["iam:CreateUser","iam:CreateRole","iam:PutUserPermissionsBoundary","iam:PutRolePermissionsBoundary","iam:PutUserPolicy","iam:PutRolePolicy","iam:AttachUserPolicy","iam:AttachRolePolicy"],"Resource":["` + home + `user/team/*","` + home + `role/team/*"],"Condition":{"StringEquals":{"iam:PermissionsBoundary":"` + limitARN + `"}}},
{"Effect":"Allow","Action":"doorward:Import","Resource":"*"},
{"Effect":"Allow","Action":["iam:CreateAccessKey","iam:UpdateUser","iam:DeleteUser","iam:UpdateAssumeRolePolicy","iam:*Group*","iam:CreatePolicy*","sts:*","doorward:*"],"Resource":["` + home + `*/team/*","arn:aws:sts::000000000000:federated-user/*"]}]}`
)

// actor is somebody who makes calls. An outsider has no boundary, and so makes only
// credentials for itself: whom it created would not be the team's.
type actor struct {
	name string
	credentials
	outsider bool
	sidecar  bool // it signs as others, with the keys that a sidecar gets
}

// escalation is a team under way: who can sign, and what has been asked of whom.
type escalation struct {
	*world
	*rapid.T
	actors []actor
	asked  []string
	more   []func(e *escalation) []string // calls beside grants and sessions
	stays  bool                           // nobody works in another account

	scimToken string        // the last one that a call returned
	webToken  string        // of a user of the identity provider
	backups   []*state.View // earlier states, to restore from
}

func (e *escalation) pick(label string, from ...string) string {
	return rapid.SampledFrom(from).Draw(e.T, label)
}

// The names of the team's entities, and policies to give and to be cut by.
var (
	teamNames  = []string{"ann", "bob", "boss"}
	boundaries = []string{limitARN, limitARN, limitARN, home + "policy/readwrite", home + "policy/team/own", ""}
	documents  = []string{
		allow("*", "*"), allow("s3:*", "*"), allow("s3:GetObject", "arn:aws:s3:::team/*"), allow("iam:* sts:*", "*"), allow("s3:*", "arn:aws:s3:::other/*"),
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"},{"Effect":"Deny","Action":"s3:Delete*","Resource":"*"}]}`,
		`{"Version":"2012-10-17","Statement":{"Effect":"Allow","NotAction":"iam:*","NotResource":"arn:aws:s3:::team/secret"}}`,
		`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::${aws:username}/*"}}`,
	}
)

func (e *escalation) document() string { return e.pick("document", documents...) }

// mostly draws one value most of the time, so that calls are nearly allowed.
func (e *escalation) mostly(label, value string, others ...string) string {
	return e.pick(label, append([]string{value, value, value, value}, others...)...)
}

func (e *escalation) user() string { return e.mostly("user", e.pick("name", teamNames...), "chief") }
func (e *escalation) role() string { return e.mostly("role", e.pick("name", teamNames...), "chiefs") }
func (e *escalation) path() string { return e.mostly("path", "/team/", "/") }

// with adds a parameter unless it is empty.
func with(pairs []string, name, value string) []string {
	if value == "" {
		return pairs
	}
	return append(pairs, name, value)
}

// grants are the calls that make, change and empower users and roles.
var grants = []func(e *escalation) []string{
	func(e *escalation) []string {
		return with([]string{"CreateUser", "UserName", e.user(), "Path", e.path()}, "PermissionsBoundary", e.pick("boundary", boundaries...))
	},
	func(e *escalation) []string {
		return with([]string{"CreateRole", "RoleName", e.role(), "Path", e.path(), "AssumeRolePolicyDocument", trustIn(home + "root")}, "PermissionsBoundary", e.pick("boundary", boundaries...))
	},
	func(e *escalation) []string {
		return []string{"PutUserPermissionsBoundary", "UserName", e.user(), "PermissionsBoundary", e.pick("boundary", boundaries[:5]...)}
	},
	func(e *escalation) []string {
		return []string{"PutRolePermissionsBoundary", "RoleName", e.role(), "PermissionsBoundary", e.pick("boundary", boundaries[:5]...)}
	},
	func(e *escalation) []string { return []string{"DeleteUserPermissionsBoundary", "UserName", e.user()} },
	func(e *escalation) []string { return []string{"DeleteRolePermissionsBoundary", "RoleName", e.role()} },
	func(e *escalation) []string {
		return []string{"PutUserPolicy", "UserName", e.user(), "PolicyName", "p", "PolicyDocument", e.document()}
	},
	func(e *escalation) []string {
		return []string{"PutUserPolicy", "UserName", e.user(), "PolicyName", "p", "PolicyDocument", e.document(), "PermissionsBoundary", limitARN}
	},
	func(e *escalation) []string {
		return []string{"PutRolePolicy", "RoleName", e.role(), "PolicyName", "p", "PolicyDocument", e.document()}
	},
	func(e *escalation) []string {
		return []string{"AttachUserPolicy", "UserName", e.user(), "PolicyArn", e.pick("policy", boundaries[2:5]...)}
	},
	func(e *escalation) []string {
		return []string{"AttachRolePolicy", "RoleName", e.role(), "PolicyArn", e.pick("policy", boundaries[2:5]...)}
	},
	func(e *escalation) []string { return []string{"CreateGroup", "GroupName", "gang", "Path", e.path()} },
	func(e *escalation) []string {
		return []string{"PutGroupPolicy", "GroupName", "gang", "PolicyName", "p", "PolicyDocument", e.document()}
	},
	func(e *escalation) []string {
		return []string{"AddUserToGroup", "GroupName", "gang", "UserName", e.user()}
	},
	func(e *escalation) []string {
		return []string{"CreatePolicy", "PolicyName", e.pick("policy", "own", "limit"), "Path", e.path(), "PolicyDocument", e.document()}
	},
	func(e *escalation) []string {
		return []string{"CreatePolicyVersion", "PolicyArn", e.pick("policy", boundaries[:5]...), "PolicyDocument", e.document(), "SetAsDefault", "true"}
	},
	func(e *escalation) []string { return []string{"DeletePolicy", "PolicyArn", limitARN} },
	func(e *escalation) []string {
		return []string{"SetDefaultPolicyVersion", "PolicyArn", limitARN, "VersionId", e.pick("version", "v1", "v2")}
	},
	func(e *escalation) []string {
		return []string{"UpdateUser", "UserName", e.user(), "NewUserName", e.user(), "NewPath", e.path()}
	},
	func(e *escalation) []string { return []string{"DeleteUser", "UserName", e.user()} },
	func(e *escalation) []string {
		return []string{"UpdateAssumeRolePolicy", "RoleName", e.role(), "PolicyDocument", trustIn("*")}
	},
	func(e *escalation) []string { return []string{"CreateAccessKey", "UserName", e.user()} },
	func(e *escalation) []string {
		return []string{"POST", "/v1/users", fmt.Sprintf(`{"name":%q,"path":%q,"secret_key":"Battery-Staple","permissions_boundary":%q}`, e.user(), e.path(), e.pick("boundary", boundaries...))}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/v1/users/" + e.user() + "/secret-key", `{"secret_key":"Battery-Staple"}`}
	},
	func(e *escalation) []string {
		return e.imports(portable.Document{Users: []portable.User{{
			Name: e.user(), Path: e.path(), Secret: e.pick("secret", "", "Battery-Staple"), Boundary: e.pick("boundary", "", "limit", "readwrite"),
			Policies: e.some("policy", "own", "readwrite"), Groups: e.some("group", "gang"), Tags: e.tags(),
		}}})
	},
	func(e *escalation) []string {
		return e.imports(portable.Document{Groups: []portable.Group{{Name: "gang", Path: e.path(), Inline: []portable.Inline{{Name: "p", Document: portable.Text(e.document())}}}}})
	},
	func(e *escalation) []string {
		return e.imports(portable.Document{Roles: []portable.Role{{
			Name: e.role(), Path: e.path(), Trust: portable.Text(trustIn("*")), Policies: e.some("policy", "own", "readwrite"), Tags: e.tags(),
		}}})
	},
	func(e *escalation) []string {
		return e.imports(portable.Document{Policies: []portable.Policy{{Name: e.pick("policy", "own", "limit"), Path: e.path(), Document: portable.Text(e.document())}}})
	},
	func(e *escalation) []string {
		id := "IMPORTED" + fmt.Sprint(len(e.asked))
		return e.imports(portable.Document{ServiceAccounts: []portable.ServiceAccount{{ID: id, Secret: "Battery-Staple", Parent: e.user()}}})
	},
}

// imports is the call that imports a document.
func (e *escalation) imports(d portable.Document) []string {
	d.Format = portable.Format
	text, err := json.Marshal(d)
	if err != nil {
		e.Fatal(err)
	}
	return []string{"POST", "/v1/import", string(text)}
}

// some is a list of one name, or of none.
func (e *escalation) some(label string, names ...string) []string {
	if name := e.pick(label, append(names, "")...); name != "" {
		return []string{name}
	}
	return nil
}

func (e *escalation) tags() []portable.Tag {
	return rapid.SampledFrom([][]portable.Tag{nil, {{Key: "team", Value: "red"}}}).Draw(e.T, "tags")
}

// sessions are the calls by which callers make credentials for themselves.
var sessions = []func(e *escalation) []string{
	func(e *escalation) []string {
		return with([]string{"AssumeRole", "RoleArn", home + "role" + e.path() + e.role(), "RoleSessionName", "s1"}, "Policy", e.pick("policy", append(documents, "", "")...))
	},
	func(e *escalation) []string {
		return with([]string{"AssumeRole", "RoleArn", home + "role/none", "RoleSessionName", "s2"}, "PolicyArns.member.1.arn", e.pick("policy", boundaries...))
	},
	func(e *escalation) []string { return []string{"GetSessionToken", "DurationSeconds", "900"} },
	func(e *escalation) []string {
		return with([]string{"GetFederationToken", "Name", e.user()}, "Policy", e.pick("policy", append(documents, "")...))
	},
	func(e *escalation) []string {
		return []string{"POST", "/v1/service-accounts", fmt.Sprintf(`{"policy":%s}`, quote(e.pick("policy", append(documents, "", "")...)))}
	},
	func(e *escalation) []string {
		ids := []string{"AKIANONE"}
		for s := range e.store.View().ServiceAccounts("") {
			ids = append(ids, string(s.Key))
		}
		return []string{"PATCH", "/v1/service-accounts/" + e.pick("account", ids...), fmt.Sprintf(`{"policy":%s}`, quote(e.document()))}
	},
}

func trustIn(principal string) string {
	return `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"` + principal + `"},"Action":"sts:AssumeRole"}}`
}

// step has somebody make a call, and whoever gets credentials by it become an actor.
func (e *escalation) step() { e.playOne() }

// playOne is step for a test that needs the call.
func (e *escalation) playOne() []string {
	by, calls := e.actors[0], grants // the boss, half of the time
	if rapid.Bool().Draw(e.T, "other") {
		by = rapid.SampledFrom(e.actors).Draw(e.T, "actor")
	}
	switch kind := rapid.IntRange(0, 5).Draw(e.T, "kind"); {
	case by.outsider || kind == 0:
		calls = sessions
	case kind < 4 && e.more != nil:
		calls = e.more
	}
	e.sent = nil
	if e.more != nil && !e.stays && rapid.IntRange(0, 2).Draw(e.T, "enters") == 0 {
		e.sent = http.Header{call.AccountHeader: {ownAccount}}
		if rapid.Bool().Draw(e.T, "for oneself") {
			calls = forOneself
		}
	}
	asked := rapid.SampledFrom(calls).Draw(e.T, "call")(e)
	e.backups = append(e.backups, e.store.View())
	a := e.sendAs(by, asked)
	e.asked = append(e.asked, fmt.Sprintf("%s: %.300q %v: %d %s", by.name, asked, e.sent, a.status, a.code))
	if a.status != 200 {
		return asked
	}
	for _, made := range append(givenBy(asked), sessionOf(a), keyIn(a.body)) {
		if made.secret != "" {
			e.actors = append(e.actors, actor{by.name + "'s " + asked[0] + " of " + made.id, made, by.outsider, false})
		}
	}
	if asked[0] == "POST" && asked[1] == "/v1/scim/token" {
		var made struct{ Token string }
		json.Unmarshal([]byte(a.body), &made)
		e.scimToken = made.Token
	}
	if asked[1] == "/v1/cluster/tokens" {
		e.actors = append(e.actors, actor{by.name + "'s sidecar", e.root, false, true})
	}
	return asked
}

// sendAs sends a call to its API. Every success has the status 200.
func (e *escalation) sendAs(by actor, asked []string) (a answer) {
	switch call, minio := strings.CutPrefix(asked[1], "/minio/"); {
	case strings.HasPrefix(asked[1], "/s3/"):
		a = e.s3(by.credentials, asked[0], strings.TrimPrefix(asked[1], "/s3"), asked[2])
	case strings.HasPrefix(asked[1], "/scim/"):
		a = e.provision(asked[0], strings.TrimPrefix(asked[1], "/scim"), asked[2])
	case by.sidecar:
		a = e.signedBySidecar(by.credentials, asked)
	case minio:
		a = e.admin(by.credentials, asked[0], call, asked[2])
	case strings.HasPrefix(asked[1], "/v1/"):
		a = e.json(by.credentials, asked[0], asked[1], asked[2])
	default:
		a = e.call(by.credentials, asked[0], asked[1:]...)
	}
	if a.status == http.StatusNoContent || a.status == http.StatusCreated {
		a.status = http.StatusOK
	}
	return a
}

// provision sends a call of SCIM.
func (e *escalation) provision(method, path, body string) answer {
	req, err := http.NewRequest(method, e.http.URL+"/scim/v2"+path, strings.NewReader(body))
	if err != nil {
		e.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/scim+json")
	req.Header.Set("Authorization", "Bearer "+e.scimToken)
	return e.do(req)
}

// signedBySidecar makes a call with what a sidecar knows of somebody: a signing key for S3, a day and a region.
func (e *escalation) signedBySidecar(as credentials, asked []string) answer {
	method, path, kind, body := http.MethodPost, "/", "application/x-www-form-urlencoded", url.Values{"Action": {asked[0]}, "Version": {iamVersion}}
	for i := 1; i+1 < len(asked) && !strings.HasPrefix(asked[1], "/"); i += 2 {
		body.Set(asked[i], asked[i+1])
	}
	text := body.Encode()
	if strings.HasPrefix(asked[1], "/") {
		method, path, kind, text = asked[0], strings.Replace(asked[1], "/minio/", "/minio/admin/v3/", 1), "application/json", asked[2]
	}
	return e.send(as, sigv4.S3, method, path, kind, []byte(text))
}

// keyIn is the key pair in an answer of /v1, if there is one.
func keyIn(body string) credentials {
	var key struct {
		ID     string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
	json.Unmarshal([]byte(body), &key)
	return credentials{key.ID, key.Secret, ""}
}

// givenBy are the credentials that a call of /v1 or of MinIO's API sets to secrets of its caller's choice.
func givenBy(asked []string) (all []credentials) {
	if call, minio := strings.CutPrefix(asked[1], "/minio/"); minio {
		var body struct{ AccessKey, SecretKey, NewSecretKey string }
		json.Unmarshal([]byte(asked[2]), &body)
		_, of, _ := strings.Cut(call, "accessKey=")
		return []credentials{{cmp.Or(of, body.AccessKey), cmp.Or(body.SecretKey, body.NewSecretKey), ""}}
	}
	if !strings.HasPrefix(asked[1], "/v1/") {
		return nil
	}
	var body struct {
		Name            string                    `json:"name"`
		Secret          string                    `json:"secret_key"`
		Users           []portable.User           `json:"users"`
		ServiceAccounts []portable.ServiceAccount `json:"service_accounts"`
	}
	json.Unmarshal([]byte(asked[2]), &body)
	if name, _, sets := strings.Cut(strings.TrimPrefix(asked[1], "/v1/users/"), "/secret-key"); sets {
		body.Name = name
	}
	for _, u := range append(body.Users, portable.User{Name: body.Name, Secret: body.Secret}) {
		all = append(all, credentials{u.Name, u.Secret, ""})
	}
	for _, s := range body.ServiceAccounts {
		all = append(all, credentials{s.ID, s.Secret, ""})
	}
	return all
}

// limits are the layers of which each bounds what an identity may do, as one document
// each.
func limits(p authz.Policies) map[string]*policy.Document {
	all := map[string]*policy.Document{"identity": together(p.Identity)}
	if p.Parent != nil {
		all["parent"] = together(*p.Parent)
	}
	if p.Boundary != nil {
		all["boundary"] = together(authz.PolicySet{*p.Boundary})
	}
	if p.Session != nil {
		all["session"] = together(*p.Session)
	}
	return all
}

func together(set authz.PolicySet) *policy.Document {
	all := &policy.Document{Version: policy.Text{Value: policy.Version2012}}
	for _, p := range set {
		all.Statements = append(all.Statements, policy.ParseStored([]byte(p.Document), policy.Identity).Statements...)
	}
	return all
}

// exceeds returns a request that no layer of an identity keeps within a limit.
func exceeds(layers map[string]*policy.Document, limit *policy.Document) *compare.Check {
	var last compare.Check
	for _, d := range layers {
		if last = compare.NotWiderThan(d, limit); last.Answer == compare.Holds {
			return nil
		}
	}
	return &last
}

// hold checks that the team is within its limit, and everybody's credentials within
// their parents.
func (e *escalation) hold() {
	view, limit := e.store.View(), together(authz.PolicySet{{Document: teamLimit}})
	wrong := func(who string, c *compare.Check) {
		if c != nil {
			e.Fatalf("%s may do too much: %v %+v %s\nafter %s", who, c.Answer, c.Witness, c.Reason, strings.Join(e.asked, "\n"))
		}
	}
	bounded := func(who string, i *authz.Identity) {
		if name := cmp.Or(i.Principal.RoleARN, i.Principal.UserARN, i.Principal.ARN); !strings.Contains(string(name), "/chief") {
			wrong(who, exceeds(limits(i.Policies), limit))
		}
	}
	for u := range view.Users(account, "") {
		i, _ := authz.ResolveRef(view, u.Ref())
		bounded(string(u.ARN()), i)
	}
	for r := range view.Roles(account, "") {
		i, _ := authz.ResolveRef(view, r.Ref())
		bounded(string(r.ARN()), i)
	}
	children := map[iam.AccessKeyID]iam.Ref{}
	for s := range view.ServiceAccounts("") {
		children[s.Key] = iam.Ref{Account: s.Account, Kind: iam.KindUser, Name: s.Parent}
	}
	for s := range view.Sessions("") {
		children[s.Key] = s.Parent
	}
	for key, ref := range children {
		child, _ := authz.Resolve(view, key)
		parent, ok := authz.ResolveRef(view, ref)
		if !ok || child.Refused(iam.At(e.now())) != authz.NoFault {
			continue
		}
		for layer, most := range limits(parent.Policies) {
			wrong(fmt.Sprintf("%s of %s, by its %s,", key, ref.Name, layer), exceeds(limits(child.Policies), most))
		}
		bounded(string(key), child)
	}
}

// TestNobodyEndsWithMoreThanTheirMakerMayGrant has a team that may make users and roles
// within its own limit try everything else, in any order, with every credential that
// it gets hold of. Run it again with -rapid.seed as it says.
func TestNobodyEndsWithMoreThanTheirMakerMayGrant(t *testing.T) {
	tier.CI(t)
	checks(t, "60")
	done := 0
	rapid.Check(t, func(rt *rapid.T) {
		w := newWorld(t)
		defer w.http.Close()
		w.must(w.root, "CreatePolicy", "PolicyName", "limit", "PolicyDocument", teamLimit)
		chief := w.user("chief", allow("*", "*"))
		w.roleFor("chiefs", home+"root", "", allow("*", "*"))
		w.must(w.root, "CreateUser", "UserName", "boss", "Path", "/team/", "PermissionsBoundary", limitARN)
		w.must(w.root, "PutUserPolicy", "UserName", "boss", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
		e := &escalation{world: w, T: rt, actors: []actor{{"boss", w.key("boss"), false, false}, {"chief", chief, true, false}}}
		for range rapid.IntRange(1, 200).Draw(rt, "steps") {
			e.step()
		}
		e.hold()
		for _, line := range e.asked {
			if strings.Contains(line, ": 200") {
				done++
			}
		}
	})
	if done < 300 {
		t.Errorf("only %d calls did anything", done)
	}
}

// checks sets how often a property is tried. The flag applies to the whole process, so the test must not be parallel.
func checks(t *testing.T, n string) {
	t.Setenv("RAPID_CHECKS", n) // panics in a parallel test
	before := flag.Lookup("rapid.checks").Value.String()
	flag.Set("rapid.checks", n)
	t.Cleanup(func() { flag.Set("rapid.checks", before) })
}
