package revocationtest

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// place is where a statement can stand. put returns the store's response, and a function that removes the statement. That function
// is nil if the subject has no such place.
type place struct {
	name string
	put  func(x *subject, effect string) (response, func())
}

const allResources = `"Resource":"*"`

func readStatement(effect, elements string) string {
	return fmt.Sprintf(`{"Effect":%q,"Action":"s3:GetObject*",%s}`, effect, elements)
}

// onEntity calls an IAM action on the subject's user, group or role. The reverse action gets the first count parameters.
func (x *subject) onEntity(kind, action, reverse string, count int, pairs ...string) (response, func()) {
	name := map[string]string{"User": x.user, "Group": x.group, "Role": x.role}[kind]
	if name == "" {
		return response{}, nil
	}
	pairs = append([]string{kind + "Name", name}, pairs...)
	return x.tryQuery(x.admin, action, pairs...), func() { x.query(x.admin, reverse, pairs[:2+2*count]...) }
}

func inlinePlace(name, kind, elements string) place {
	return place{name, func(x *subject, effect string) (response, func()) {
		document := policyOf(readStatement(effect, strings.ReplaceAll(elements, "BUCKET", x.bucket())))
		return x.onEntity(kind, "Put"+kind+"Policy", "Delete"+kind+"Policy", 1, "PolicyName", "own", "PolicyDocument", document)
	}}
}

func attachedPlace(name, kind string) place {
	return place{name, func(x *subject, effect string) (response, func()) {
		x.setManaged("extra", policyOf(readStatement(effect, allResources)))
		return x.onEntity(kind, "Attach"+kind+"Policy", "Detach"+kind+"Policy", 1, "PolicyArn", x.arn("policy/extra"))
	}}
}

func boundaryPlace(name, kind string) place {
	return place{name, func(x *subject, effect string) (response, func()) {
		x.setManaged("extra", policyOf(readStatement("Allow", allResources), readStatement(effect, allResources)))
		return x.onEntity(kind, "Put"+kind+"PermissionsBoundary", "Delete"+kind+"PermissionsBoundary", 0, "PermissionsBoundary", x.arn("policy/extra"))
	}}
}

// bucketPlace is a statement of the bucket policy. A Deny stands beside an Allow for everyone.
func bucketPlace(name, elements string) place {
	return place{name, func(x *subject, effect string) (response, func()) {
		filled := strings.NewReplacer("OWN", x.ownARN(), "ROLE", x.roleARN(), "SESSION", x.sessionARN, "ACCOUNT", string(x.id)).Replace(elements)
		if strings.Contains(filled, `""`) || x.ownARN() == "" && elements != everyone {
			return response{}, nil
		}
		statements := []string{x.bucketStatement(effect, filled)}
		if effect == "Deny" {
			statements = append(statements, x.bucketStatement("Allow", everyone))
		}
		if x.owner != x.tenant { // both accounts must allow
			x.setManaged("base", allow("", "s3:*"))
		}
		return x.setBucketPolicy(statements...), func() { x.must(x.setBucketPolicy()) }
	}}
}

const everyone = `"Principal":"*"`

var places = []place{
	inlinePlace("user inline", "User", allResources),
	inlinePlace("group inline", "Group", allResources),
	inlinePlace("role inline", "Role", allResources),
	inlinePlace("group NotResource", "Group", `"NotResource":"arn:aws:s3:::secret/*"`),
	inlinePlace("group condition on a user's tag", "Group", allResources+`,"Condition":{"StringEquals":{"aws:PrincipalTag/team":"red"}}`),
	inlinePlace("role variable of a session tag", "Role", `"Resource":"arn:aws:s3:::BUCKET/${aws:PrincipalTag/file}"`),
	attachedPlace("user attached", "User"),
	attachedPlace("group attached", "Group"),
	attachedPlace("role attached", "Role"),
	boundaryPlace("user boundary", "User"),
	boundaryPlace("role boundary", "Role"),
	bucketPlace("bucket for everyone", everyone),
	bucketPlace("bucket for the account", `"Principal":{"AWS":"ACCOUNT"}`),
	bucketPlace("bucket for the own ARN", `"Principal":{"AWS":"OWN"}`),
	bucketPlace("bucket for the role", `"Principal":{"AWS":"ROLE"}`),
	bucketPlace("bucket for the session", `"Principal":{"AWS":"SESSION"}`),
	bucketPlace("bucket condition on the account", everyone+`,"Condition":{"StringEquals":{"aws:PrincipalAccount":"ACCOUNT"}}`),
	bucketPlace("bucket pattern of accounts", everyone+`,"Condition":{"StringLike":{"aws:PrincipalAccount":"5*"}}`),
	bucketPlace("bucket condition on the ARN", everyone+`,"Condition":{"ArnEquals":{"aws:PrincipalArn":"OWN"}}`),
	bucketPlace("bucket condition on sessions", everyone+`,"Condition":{"Null":{"aws:TokenIssueTime":"false"}}`),
	{"base policy", func(x *subject, effect string) (response, func()) {
		if x.ownARN() == "" {
			return response{}, nil
		}
		return x.setManaged("base", policyOf(readStatement("Allow", allResources), readStatement(effect, allResources))), func() {}
	}},
	{"service control policy", func(x *subject, effect string) (response, func()) {
		if x.ownARN() == "" {
			return response{}, nil
		}
		set := func(list string) response {
			return x.v1(x.root, "PATCH /v1/accounts/"+string(x.id), `{"service_control_policies":[`+list+`]}`)
		}
		return set(strconv.Quote(policyOf(`{"Effect":"Allow","Action":"*","Resource":"*"}`, readStatement(effect, allResources)))), func() { set("") }
	}},
}

// exception is a pattern of deviations, which have the form "EFFECT, PLACE, CREDENTIAL: WHAT". It must occur for each of its kinds.
type exception struct {
	kinds, pattern string
	reference      string // the words in docs/concepts/authorization.md or docs/reference/review-tools.md
}

var exceptions = []exception{
	{"SSO", `.*, (user .*|bucket for the own ARN), all: rejected .*`, "The store rejects policies and a boundary on an SSO user"},
	{"LDAP,renamed LDAP", `.*, user attached, all: rejected .*`, "rejects attaching a managed policy to an LDAP user"},

	{"SCIM with SSO", `.*, user boundary, .*: no effect`, "permissions boundary does not apply to the person's SSO users"},
	{"renamed LDAP,SCIM with SSO", `.*, bucket condition on the ARN, .*: no effect`, "or a condition on its ARN"},
	{"LDAP,renamed LDAP", `.*, group condition on a user's tag, session: no effect`, "do not set `aws:PrincipalTag`"},
	{"SSO,SCIM with SSO", `.*, group condition on a user's tag, .*: no effect`, "do not set `aws:PrincipalTag`"},
	{"local,SCIM,tenant,LDAP", `.*, bucket condition on the ARN, federation token: no effect`, "is the ARN of the role or of the federated user"},
	{"LDAP", `.*, bucket condition on the ARN, session: no effect`, "is the ARN of the role or of the federated user"},
	{"SSO", `.*, bucket condition on the ARN, .*: no effect`, "is the ARN of the role or of the federated user"},
	{"local,SCIM,tenant,LDAP", `.*, bucket condition on sessions, (key|service account|link): no effect`, "does not match credentials without these properties"},
	{"role,SSO,SCIM with SSO", `.*, role variable of a session tag, (session|service account|link): no effect`, "does not match credentials without these properties"},

	{ownKinds + ",tenant", `Allow, (.* boundary|service control policy), .*: no effect`, "grant nothing"},
	{"renamed LDAP,SCIM with SSO", `Allow, (user .*|group .*|bucket for the own ARN), .*: no effect`, "An Allow is never inherited"},
	{ownKinds, `Allow, bucket for the account, .*: no effect`, "names only the bucket's own account"},
	{"LDAP,renamed LDAP", `Allow, bucket (for everyone|condition|pattern).*, session: no effect`, "An LDAP session is allowed access only"},
	{"LDAP", `Allow, bucket for the own ARN, session: no effect`, "An LDAP session is allowed access only"},
	{"LDAP", `Allow, user inline, session: no effect`, "allow access only for service accounts"},
	{"LDAP", `Allow, group .*, session: no effect`, "allow access only for service accounts"},
	{"LDAP", `Allow, bucket for the session, (key|federation token|service account|link): no effect`, "does not apply to the LDAP user's service accounts"},

	{"local,SCIM,LDAP", `(Allow, bucket condition on sessions|Deny, bucket condition on the ARN), (session|federation token): ` + missedByName, "evaluated as a long-term key"},
	{"LDAP", `Deny, group condition on a user's tag, session: ` + missedByName, "evaluated as a long-term key"},
	{"SSO,SCIM with SSO", `Allow, bucket condition on sessions, .*: missed by explain by name`, "treats other condition keys as missing"},
}

const (
	ownKinds     = "local,SCIM,SCIM with SSO,LDAP,renamed LDAP,SSO,role"
	missedByName = "missed by (access|access by name|explain by name)"
)

// findDeviations puts a statement in a place, and lists where the gateway ignores it or a review tool misses access.
func (x *subject) findDeviations(p place, effect string) (found []string) {
	isDeny := effect == "Deny"
	base := policyOf(unrelated)
	if isDeny {
		base = allow("", "s3:*")
	}
	x.setManaged("base", base)
	for name, c := range x.credentials {
		if want := isDeny && x.ownARN() != ""; x.reads(c, x.owner.id) != want {
			x.t.Fatalf("before %s, %s: the %s reads: %v", effect, p.name, name, !want)
		}
	}
	result, remove := p.put(x, effect)
	if remove == nil {
		return nil
	}
	if result.status >= http.StatusBadRequest {
		return []string{fmt.Sprintf("%s, %s, all: rejected with %s", effect, p.name, result.text("Code"))}
	}
	defer remove()
	for name, c := range x.credentials {
		cell := fmt.Sprintf("%s, %s, %s: ", effect, p.name, name)
		reads := x.reads(c, x.owner.id)
		if reads == isDeny {
			found = append(found, cell+"no effect")
		}
		if !reads {
			continue
		}
		for tool, agrees := range x.review(c) {
			if !agrees {
				found = append(found, cell+"missed by "+tool)
			}
		}
	}
	return found
}

func TestEveryStatementReachesEveryCaller(t *testing.T) {
	t.Parallel()
	for kind := range subjectKinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			s.v1(s.root, "PATCH /v1/settings", `{"manage_service_accounts":true}`)
			x := newSubject(s, kind)
			if x.user != "" {
				x.query(x.admin, "TagUser", "UserName", x.user, "Tags.member.1.Key", "team", "Tags.member.1.Value", "red")
			}
			var found []string
			for _, p := range places {
				found = slices.Concat(found, x.findDeviations(p, "Deny"), x.findDeviations(p, "Allow"))
			}
			for _, e := range exceptions {
				if !slices.Contains(strings.Split(e.kinds, ","), kind) {
					continue
				}
				matches := regexp.MustCompile("^(" + e.pattern + ")$").MatchString
				if !slices.ContainsFunc(found, matches) {
					t.Errorf("the exception %q does not occur", e.pattern)
				}
				found = slices.DeleteFunc(found, matches)
			}
			if len(found) > 0 {
				t.Errorf("deviations without an exception:\n%s", strings.Join(found, "\n"))
			}
		})
	}
}

func TestTheReferenceListsEveryException(t *testing.T) {
	var pages string
	for _, name := range []string{"../../docs/concepts/authorization.md", "../../docs/reference/review-tools.md"} {
		page, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		pages += string(page)
	}
	for _, e := range exceptions {
		if e.reference == "" || !strings.Contains(pages, e.reference) {
			t.Errorf("the reference lacks %q", e.reference)
		}
	}
}
