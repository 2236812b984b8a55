package revocationtest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// chronicle is an account with random changes, and with the result of `access` after each of them.
type chronicle struct {
	*tenant
	random  *rand.Rand
	steps   []func() response
	keys    []credential
	erased  map[string]time.Time // by user
	moments []moment
}

type moment struct {
	at    time.Time
	rows  []v1.Accessor
	reads map[string]bool // whether the gateway has served a principal
}

func newChronicle(n *tenant, seed uint64) *chronicle {
	c := &chronicle{tenant: n, random: rand.New(rand.NewPCG(seed, 0)), erased: map[string]time.Time{}}
	for _, name := range []string{"p", "q"} {
		c.query(c.admin, "CreatePolicy", "PolicyName", name, "PolicyDocument", c.anyPolicy(""))
		c.query(c.admin, "CreateGroup", "GroupName", name)
		c.query(c.admin, "AttachGroupPolicy", "GroupName", name, "PolicyArn", c.arn("policy/"+name))
	}
	for _, name := range []string{"u1", "u2"} {
		c.createWithKey(name)
	}
	c.steps = c.localSteps()
	return c
}

func (c *chronicle) oneOf(all ...string) string { return all[c.random.IntN(len(all))] }
func (c *chronicle) anyUser() string            { return c.oneOf("u1", "u2", "u3", "sam") }
func (c *chronicle) anyGroup() string           { return c.oneOf("p", "q", "p", "q", "r") }
func (c *chronicle) bucket() string             { return "bucket-" + string(c.id) }

// anyPolicy returns a policy with one statement, which has further elements in front.
func (c *chronicle) anyPolicy(elements string) string {
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":{%s"Effect":%q,"Action":%q,"Resource":"arn:aws:s3:::%s/*"}}`, elements,
		c.oneOf("Allow", "Allow", "Allow", "Deny"), c.oneOf("s3:*Object", "s3:GetObject", "s3:PutObject"), c.oneOf(c.bucket(), c.bucket(), c.bucket(), "other"))
}

func (c *chronicle) soon() string {
	return c.now().Add(time.Duration(5+c.random.IntN(30)) * time.Second).UTC().Format(time.RFC3339)
}

// do calls an action that may fail. An attachment or membership gets an expiration every other time.
func (c *chronicle) do(action string, pairs ...string) response {
	if (strings.HasPrefix(action, "Attach") || action == "AddUserToGroup") && c.random.IntN(2) == 0 {
		pairs = append(pairs, "Expires", c.soon())
	}
	return c.tryQuery(c.admin, action, pairs...)
}

func (c *chronicle) createWithKey(name string) response {
	r := c.do("CreateUser", "UserName", name)
	if key := c.do("CreateAccessKey", "UserName", name).credential(); key.secret != "" {
		c.keys = append(c.keys, key)
	}
	return r
}

func (c *chronicle) addServiceAccount(by credential, body string) response {
	r := c.tryV1(by, "POST /v1/service-accounts", body)
	if key := r.credential(); key.secret != "" {
		c.keys = append(c.keys, key)
	}
	return r
}

func (c *chronicle) localSteps() []func() response {
	policyARN := func() string { return c.arn("policy/" + c.oneOf("p", "q")) }
	join := func() response { return c.do("AddUserToGroup", "UserName", c.anyUser(), "GroupName", c.anyGroup()) }
	return []func() response{
		join, join, join, c.changeBucketPolicy, c.changeBucketPolicy, c.deleteUser,
		func() response { return c.createWithKey(c.oneOf("u1", "u2", "u3")) },
		func() response {
			return c.do("RemoveUserFromGroup", "UserName", c.anyUser(), "GroupName", c.anyGroup())
		},
		func() response { return c.do("UpdateGroup", "GroupName", c.anyGroup(), "NewGroupName", c.anyGroup()) },
		func() response {
			return c.do("UpdateUser", "UserName", c.oneOf("u1", "u2"), "NewUserName", c.oneOf("u1", "u2", "u4"))
		},
		func() response { return c.do("AttachUserPolicy", "UserName", c.anyUser(), "PolicyArn", policyARN()) },
		func() response { return c.do("AttachGroupPolicy", "GroupName", c.anyGroup(), "PolicyArn", policyARN()) },
		func() response { return c.do("DetachGroupPolicy", "GroupName", c.anyGroup(), "PolicyArn", policyARN()) },
		func() response { return c.do("AttachRolePolicy", "RoleName", "work", "PolicyArn", policyARN()) },
		func() response {
			return c.do("PutUserPermissionsBoundary", "UserName", c.anyUser(), "PermissionsBoundary", policyARN())
		},
		func() response {
			return c.do("CreatePolicyVersion", "PolicyArn", policyARN(), "PolicyDocument", c.anyPolicy(""), "SetAsDefault", "true")
		},
		func() response {
			return c.do("SetDefaultPolicyVersion", "PolicyArn", policyARN(), "VersionId", c.oneOf("v1", "v2"))
		},
		func() response {
			expires := c.oneOf("", fmt.Sprintf(`"Condition":{"DateLessThan":{"aws:CurrentTime":%q}},`, c.soon()))
			return c.do("PutUserPolicy", "UserName", c.anyUser(), "PolicyName", "own", "PolicyDocument", c.anyPolicy(expires))
		},
		func() response {
			return c.tryV1(c.admin, "PATCH /v1/users/"+c.anyUser(), fmt.Sprintf(`{"status":%q}`, c.oneOf("Active", "Active", "Inactive")))
		},
		func() response {
			return c.addServiceAccount(c.keys[c.random.IntN(len(c.keys))], c.oneOf("{}", fmt.Sprintf(`{"expires":%q}`, c.soon())))
		},
		func() response {
			newest := c.v1(c.admin, "GET /v1/history?MaxItems=1", "").text("id")
			return c.tryV1(c.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, newest))
		},
		func() response {
			c.pass(10 * time.Second)
			return response{}
		},
	}
}

func (c *chronicle) changeBucketPolicy() response {
	principal := c.oneOf(c.arn("user/"+c.anyUser()), c.arn("role/work"), c.arn("root"), "*", "arn:aws:iam::999999999999:root")
	document := strings.Replace(c.anyPolicy(fmt.Sprintf(`"Principal":{"AWS":%q},`, principal)), ":::other", ":::"+c.bucket(), 1)
	record, _ := c.node.View().Bucket(c.bucket())
	result, err := c.node.Propose(c.t.Context(), iam.Envelope{
		Command: iam.PutBucket{Bucket: iam.Bucket{Name: c.bucket(), Account: record.Account, Policy: c.oneOf(document, document, "")}}, Time: iam.At(c.now().Add(time.Millisecond)),
	})
	c.check(err)
	return response{body: fmt.Sprint(result.Err)}
}

// deleteUser also erases the user u3, whose name no other user ever gets.
func (c *chronicle) deleteUser() response {
	name := c.oneOf("u2", "u3")
	r := c.tryV1(c.admin, "DELETE /v1/users/"+name+"?cascade=true", "")
	if name == "u3" && c.tryV1(c.admin, "POST /v1/history/forget", `{"of":"user/u3"}`).status == 200 {
		c.erased[name] = c.now()
		c.check(c.node.History().Forget())
	}
	return r
}

// addFederation adds the steps of SSO, SCIM and LDAP users, whose changes are partly silent.
func (c *chronicle) addFederation(m *mapped, d *directory) {
	lea, provisioned := "lea"+string(c.id), "/Users/"+c.scim("POST /Users", `{"userName":"sam"}`).text("id")
	d.connect(c.tenant, slapdtest.LookupPassword)
	d.addUser(lea)
	d.addGroup(c.tenant, "a"+lea, allow("", "s3:PutObject"), lea)
	d.addGroup(c.tenant, "b"+lea, allow("", "s3:GetObject"))
	signIn := func() response {
		claims := groupsClaim(c.oneOf("readers", "readers", "others"), c.oneOf("readers", "blocked", "p")) + `,"preferred_username":` + c.oneOf(`"sam"`, `"x"`)
		m.pass(time.Second)
		r := m.present("sso", m.p.tokenOf(m.tenant, c.oneOf("ann", "bob"), claims))
		if session := r.credential(); session.secret != "" && c.random.IntN(3) == 0 {
			c.addServiceAccount(session, "{}")
		}
		return r
	}
	remap := func() response {
		return m.change(c.admin, c.oneOf("map", "map", "unmap"), c.oneOf("readers", "blocked", "p"), "sso")
	}
	changeEntry := func() response {
		d.replace(groupDN("b"+lea), "member", userDN(c.oneOf(lea, "nobody")))
		return c.addServiceAccount(c.tryLogin(lea).credential(), "{}")
	}
	c.steps = append(c.steps, signIn, signIn, signIn, signIn, remap, remap, changeEntry, changeEntry,
		func() response { return c.do("AddUserToGroup", "UserName", "sam", "GroupName", "blocked") },
		func() response {
			m.patch(provisioned, `"active":`+c.oneOf("true", "true", "false"))
			return response{}
		},
	)
}

func (c *chronicle) play(steps int) {
	for range steps {
		c.pass(time.Second)
		c.steps[c.random.IntN(len(c.steps))]()
		c.pass(time.Second)
		rows := decode[v1.Access](c.tenant, c.v1(c.admin, "GET /v1/access?MaxItems=1000&resource=s3://"+c.bucket()+"/object", "")).Principals
		m := moment{c.now(), rows, c.sampleReads()}
		for _, row := range rows {
			if row.Access["read"].Action == "s3:GetObjectVersion" { // which a Deny of s3:GetObject leaves, and the samples do not use
				delete(m.reads, row.Kind+" "+row.Name)
			}
		}
		c.moments = append(c.moments, m)
	}
}

// sampleReads sends a request with some of the enabled keys.
func (c *chronicle) sampleReads() map[string]bool {
	reads := map[string]bool{}
	for _, key := range c.keys {
		if k, ok := c.node.View().AccessKey(iam.AccessKeyID(key.id)); ok && k.Status == iam.Active && c.gateway != nil && c.random.IntN(2) == 0 {
			reads[k.Owner.Kind.String()+" "+k.Owner.Name] = c.reads(key, c.id)
		}
	}
	return reads
}

func (c *chronicle) tryPast(since, until time.Time) response {
	query := url.Values{"resource": {"s3://" + c.bucket() + "/object"}, "since": {since.UTC().Format(time.RFC3339Nano)}, "until": {until.UTC().Format(time.RFC3339Nano)}}
	return c.tryV1(c.admin, "GET /v1/past-access?"+query.Encode(), "")
}

// verify compares each moment with the list for that time, and with those of some periods.
func (c *chronicle) verify() {
	c.t.Helper()
	for i, first := range c.moments {
		c.compare(c.tryPast(first.at, first.at), c.moments[i:i+1], true)
		if i%4 == 0 {
			within := c.moments[i : i+1+c.random.IntN(len(c.moments)-i)]
			c.compare(c.tryPast(first.at, within[len(within)-1].at.Add(time.Millisecond)), within, false)
		}
	}
	c.compare(c.tryPast(c.moments[0].at, c.now().Add(time.Hour)), c.moments, false)
}

func (c *chronicle) compare(r response, moments []moment, isInstant bool) {
	c.t.Helper()
	past := decode[v1.PastAccess](c.tenant, c.must(r))
	for _, m := range moments {
		rows := slices.DeleteFunc(slices.Clone(past.Principals), func(row v1.PastAccessor) bool {
			from, _ := time.Parse(time.RFC3339, row.From)
			to, _ := time.Parse(time.RFC3339, row.To)
			return !isInstant && (m.at.Before(from) || !m.at.Before(to))
		})
		hasUnknown := slices.ContainsFunc(rows, func(row v1.PastAccessor) bool { return strings.Contains(row.Name, "erased from the history") })
		if isErased := m.at.Before(c.erased["u3"]); hasUnknown != isErased {
			c.t.Fatalf("at %v, the row for erased users: %v, want %v", m.at, hasUnknown, isErased)
		}
		got, members := summarizePast(rows)
		want := map[string]string{}
		for _, row := range m.rows {
			if name := row.Kind + " " + row.Name; !hasUnknown || row.Name != "u3" && row.User != "u3" {
				addSummary(want, name, row.Access, !members[name])
			}
		}
		if !maps.Equal(got, want) {
			c.t.Fatalf("from %s to %s, at %v:\n got %q\nwant %q", past.Since, past.Until, m.at.UTC(), got, want)
		}
		for name, isServed := range m.reads {
			reach := got[name+" read"]
			if !strings.HasPrefix(reach, "conditional") && isServed != (reach != "") && !(hasUnknown && isServed) {
				c.t.Fatalf("at %v, %s has the access %q, and was served: %v", m.at, name, reach, isServed)
			}
		}
	}
}

// summarizePast returns the access of each principal, and the users whose rows refer to groups.
func summarizePast(rows []v1.PastAccessor) (summary map[string]string, members map[string]bool) {
	summary, members = map[string]string{}, map[string]bool{}
	for _, row := range rows {
		name := row.Kind + " " + row.Name
		if row.Kind != v1.AllUsers {
			addSummary(summary, name, row.Access, true)
		}
		for _, group := range rows {
			if row.Through != "" && (group.Kind == "group" && group.Name == row.Through || group.Kind == row.Through) {
				members[name] = true
				addSummary(summary, name, group.Access, false)
			}
		}
	}
	return summary, members
}

func addSummary(to map[string]string, name string, all map[string]v1.Reach, withStatements bool) {
	for kind, r := range all {
		key := name + " " + kind
		if r.Reach == "no" || to[key] == "all" {
			continue
		}
		to[key] = r.Reach
		if withStatements {
			to[key] += fmt.Sprint(r.Conditions, r.AllowedBy, r.DeniedBy, r.Expires)
		}
	}
}

func TestPastAccessIsWhatAccessHasListed(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	s := newSite(t)
	p, d := s.startProvider(), s.startDirectory()
	var all []*chronicle
	for seed := range tier.Rounds[uint64](t, 2, 30) {
		m := newMapped(s, p)
		all = append(all, newChronicle(m.tenant, seed))
		all[seed].addFederation(m, d)
	}
	for range 6 { // so that the accounts' changes are interleaved
		for _, c := range all {
			c.play(10)
		}
	}
	for _, c := range all {
		c.verify()
	}
}

func TestAnErasureFindsAnSSOUserInSilentRecords(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	m := newMapped(s, s.startProvider())
	enterAs := func(session string, groups ...string) {
		m.query(credential{}, "AssumeRoleWithWebIdentity", "RoleArn", m.arn("role/sso"), "RoleSessionName", session, "WebIdentityToken", m.token(groupsClaim(groups...)))
	}
	enterAs("first", "readers", "others")
	enterAs("second", "readers", "others")
	m.must(m.change(m.admin, "unmap", "others", "sso"))
	enterAs("third", "readers", "others")
	ann := m.ann()
	count := func() (silent, all int) {
		for e, err := range m.node.History().Whole(^iam.Index(0)) {
			m.check(err)
			for _, r := range e.Silent {
				if u := r.Change.User; u != nil && u.Person == ann.Person {
					silent++
				}
			}
			all += len(slices.DeleteFunc(e.Changed, func(r iam.Changed) bool { return r.Was.User == nil && r.Is.User == nil }))
		}
		return silent, all + silent
	}
	m.wantError(m.tryV1(m.admin, "POST /v1/history/forget", fmt.Sprintf(`{"of":"user/%s"}`, ann.Name)), "still exists")
	m.v1(m.admin, "DELETE /v1/users/"+ann.Name+"?cascade=true", "")
	if silent, _ := count(); silent == 0 {
		t.Fatal("the history has no silent record")
	}
	m.v1(m.admin, "POST /v1/history/forget", fmt.Sprintf(`{"of":"user/%s"}`, ann.Name))
	wait.For(t, func() error { // the node can be erasing already
		m.check(m.node.History().Forget())
		if _, all := count(); all > 0 {
			return fmt.Errorf("%d records are left", all)
		}
		return nil
	})
}
