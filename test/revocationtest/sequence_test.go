package revocationtest

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/tier"
)

var (
	sequences = flag.Uint64("sequences", 24, "the number of seeds for TestEndedAccessStaysEnded")
	firstSeed = flag.Uint64("first-seed", 0, "the first of those seeds")
)

// After each event of a random sequence, and after the leader's sweep, three rules hold:
//
//  1. A credential that was stopped works again only when each of its causes has been reversed.
//  2. No call that ends access fails, and neither does the sweep.
//  3. All other credentials work.
func TestEndedAccessStaysEnded(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	provider, d := s.startProvider(), s.startDirectory()
	first, count := *firstSeed, *sequences
	if tier.IsSelected(t, tier.Chaos) {
		first = uint64(time.Now().Unix())
		count = 150
	}
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			defer func(outer testing.TB) { s.t = outer }(s.t)
			s.t = t
			q := newSequence(s.newTenant(""), provider, d, seed)
			for range 30 {
				q.step()
				q.check(q.api.Settle(t.Context()))
				q.verify()
			}
		})
	}
}

// sequence is an account, with a model of the access that its people have.
type sequence struct {
	*tenant
	provider  *provider
	directory *directory
	random    *rand.Rand
	source    *userSource
	steps     int
	backup    *state.View // of the start
	people    []string
	all       []*access
	reversals map[string]func() (isReversed bool) // by cause
	paths     map[string]string                   // of the provisioned users, by person
}

// access is a credential, or the password with which a person signs in.
type access struct {
	credential
	kind         byte // a letter of the matrix, or P for a password
	person, role string
	user         string // of a password: the name of its stored user
	issuer       *access
	causes       map[string]bool // why it must not work
	disabling    string          // the cause that enabling the key reverses

	mayWait     bool // a suspension may last until the next sign-in
	mayFail     bool // the store cannot tell that a cause was reversed, and fails closed
	isForgotten bool // neither the store nor its history has the key
}

const permanently = "it has ended permanently"

func (x *access) isSession() bool { return x.kind == 'S' || x.kind == 'R' }
func (x *access) isSignIn() bool  { return x.kind == 'S' && x.issuer.kind == 'P' }
func (x *access) mustWork() bool  { return len(x.causes) == 0 && !x.mayWait && !x.mayFail }

func (x *access) has(cause string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(x.causes)), func(c string) bool { return strings.Contains(c, cause) })
}

func (x *access) descendsFrom(source *access) bool {
	return x != nil && (x == source || x.issuer.descendsFrom(source))
}

func newSequence(n *tenant, p *provider, d *directory, seed uint64) *sequence {
	q := &sequence{
		tenant: n, provider: p, directory: d, random: rand.New(rand.NewPCG(seed, 0)), source: &userSources[seed%uint64(len(userSources))],
		people: []string{"ann" + string(n.id), "bob" + string(n.id)}, reversals: map[string]func() bool{}, paths: map[string]string{},
	}
	q.source.setUp(q)
	for range 8 {
		q.issue()
	}
	q.backup = q.node.View()
	return q
}

// userSource is where the people of a sequence come from, with the events that can end their access.
type userSource struct {
	setUp  func(*sequence)
	events []event
}

type event func(q *sequence, x *access)

var commonEvents = []event{(*sequence).disableUser, (*sequence).deleteUser, (*sequence).revokeSessions, (*sequence).quarantineSource, (*sequence).restoreUser}

var userSources = []userSource{
	{(*sequence).setUpLocal, []event{(*sequence).disableKey, (*sequence).deleteKey, (*sequence).deleteUser, (*sequence).quarantineSource,
		(*sequence).leakWhileDisabled, (*sequence).leakWhileErased}},
	{(*sequence).setUpSSO, []event{(*sequence).deprovision, (*sequence).deleteRole, (*sequence).deleteProvider, (*sequence).distrust, (*sequence).deleteAtProvider}},
	{(*sequence).setUpLDAP, []event{(*sequence).expireEntry, (*sequence).leaveGroup, (*sequence).replaceEntry}},
	{(*sequence).setUpMapped, []event{(*sequence).unmapGroup, (*sequence).mapDeny, (*sequence).runProgram, (*sequence).runProgram, (*sequence).changeClaims, (*sequence).changeClaims, (*sequence).deprovision}},
}

func (q *sequence) setUpLocal() {
	for _, person := range q.people {
		q.createLocal(person)
	}
}

func (q *sequence) createLocal(person string) {
	q.query(q.admin, "CreateUser", "UserName", person)
	q.query(q.admin, "PutUserPolicy", "UserName", person, "PolicyName", "p", "PolicyDocument", allow("", "s3:*", "sts:*", "iam:CreateAccessKey"))
	q.add(&access{credential: q.keyFor(person, q.admin), kind: 'K', person: person})
}

func (q *sequence) setUpSSO() {
	q.provider.register(q.tenant, "")
	for _, person := range q.people {
		q.paths[person] = q.provision(person, person)
		for _, role := range []string{"staff", "guests"} {
			q.signIn(q.add(&access{kind: 'P', person: person, role: role}))
		}
	}
}

func (q *sequence) setUpLDAP() {
	q.directory.connect(q.tenant, slapdtest.LookupPassword)
	for _, person := range q.people {
		q.directory.addUser(person)
		q.directory.addGroup(q.tenant, person, reader, person)
		q.signIn(q.add(&access{kind: 'P', person: person}))
	}
}

func (q *sequence) add(x *access) *access {
	x.causes = map[string]bool{}
	q.all = append(q.all, x)
	return x
}

func (q *sequence) filter(selects func(*access) bool) []*access {
	return slices.DeleteFunc(slices.Clone(q.all), func(x *access) bool { return !selects(x) })
}

func choose[T any](q *sequence, all []T) T { return all[q.random.IntN(len(all))] }

func (q *sequence) step() {
	q.steps++
	switch n := q.random.IntN(10); {
	case n < 2:
		q.issue()
		q.issue()
	case n < 2+min(len(q.reversals), 5):
		cause := choose(q, slices.Sorted(maps.Keys(q.reversals)))
		q.t.Log("reversing:", cause)
		if q.reversals[cause]() {
			q.clear(cause)
		}
	default:
		x := choose(q, q.filter(func(x *access) bool { return x.kind == 'P' || x.kind == 'K' }))
		choose(q, slices.Concat(commonEvents, q.source.events))(q, x)
	}
	if q.directories[q.id] != nil {
		q.check(q.checkDirectory())
	}
}

func (q *sequence) issue() {
	candidates := q.filter(func(x *access) bool { return x.kind == 'P' || x.mustWork() && x.kind != 'L' && x.kind != 'R' })
	if len(candidates) == 0 {
		return
	}
	by := choose(q, candidates)
	if by.kind == 'P' || by.isSignIn() && !by.issuer.mustWork() {
		q.signIn(choose(q, q.filter(func(x *access) bool { return x.kind == 'P' })))
		return
	}
	x := &access{kind: choose(q, []byte(map[byte]string{'K': "KKAALR", 'S': "AAL", 'A': "R"}[by.kind])), person: by.person, role: by.role, issuer: by}
	if x.kind == 'K' {
		if other := choose(q, q.people); q.nameOf(&access{person: other}) != "" && q.reversals[other+" is disabled"] == nil {
			x.person = other
		}
		x.credential = q.keyFor(x.person, by.credential)
	} else {
		x.credential = issuers[x.kind](&person{tenant: q.tenant}, by.credential)
	}
	q.t.Logf("%s issues %c %s for %s %s", by.id, x.kind, x.id, x.person, x.role)
	q.add(x)
}

// tokenOf returns an identity token with more claims, which are members of a JSON object.
func (p *provider) tokenOf(n *tenant, subject, claims string) string {
	return p.sign(n, fmt.Sprintf(`{"iss":"http://%s","sub":%q,"aud":"console","nonce":"n","iat":%d,"exp":%d,%s}`,
		p.host, subject, n.now().Unix(), n.now().Add(time.Hour).Unix(), claims))
}

// signInAs signs in a member of all groups.
func (p *provider) signInAs(n *tenant, subject, role string) response {
	token := p.tokenOf(n, subject, `"groups":["staff","guests"],"email":"`+subject+`@example.org"`)
	return n.tryQuery(credential{}, "AssumeRoleWithWebIdentity", "RoleArn", n.arn("role/"+role), "RoleSessionName", subject, "WebIdentityToken", token)
}

const untilSignIn = "the user has not signed in since"

func (q *sequence) signIn(password *access) {
	var r response
	if password.role == "" {
		r = q.tryLogin(password.person)
	} else if password.role == "sso" {
		r = q.presentToken(password, q.newToken(password))
	} else {
		r = q.provider.signInAs(q.tenant, password.person, password.role)
	}
	q.t.Logf("%s signs in %s: %d", password.person, password.role, r.status)
	if (r.status == http.StatusOK) != (len(password.causes) == 0) {
		q.t.Fatalf("the sign-in gets %s, with the causes %v", r.body, password.causes)
	}
	if r.status != http.StatusOK {
		return
	}
	password.user = q.nameOf(password)
	for _, x := range q.filter(ofUser(password)) {
		x.mayWait = false
		delete(x.causes, untilSignIn)
	}
	session := q.add(&access{credential: r.credential(), kind: 'S', person: password.person, role: password.role, issuer: password})
	if cause := password.person + hasMappedDeny; q.reversals[cause] != nil {
		session.causes[cause] = true
	}
}

func ofPerson(of *access) func(*access) bool {
	return func(x *access) bool { return x.person == of.person }
}

func ofUser(of *access) func(*access) bool {
	return func(x *access) bool { return x.person == of.person && x.role == of.role }
}

// nameOf returns the name of the stored user that has an access, or "".
func (q *sequence) nameOf(x *access) string {
	for u := range q.node.View().Users(q.id, "") {
		if x.role == "" && u.Name == x.person || u.Person.Subject == x.person && string(u.Role) == q.arn("role/"+x.role) {
			return u.Name
		}
	}
	return ""
}

// stop records a cause. No reversal restores a session.
func (q *sequence) stop(cause string, stopped []*access, reverse func() bool) {
	q.t.Log(cause)
	for _, x := range stopped {
		x.causes[cause] = true
		if x.isSession() {
			x.causes[permanently] = true
		}
	}
	if reverse != nil {
		q.reversals[cause] = reverse
	}
}

func (q *sequence) clear(cause string) {
	delete(q.reversals, cause)
	for _, x := range q.all {
		delete(x.causes, cause)
	}
}

// isStored spares the gateway the unknown keys, whose lookups it throttles.
func (q *sequence) isStored(x *access) bool {
	v, id := q.node.View(), iam.AccessKeyID(x.id)
	_, isKey := v.AccessKey(id)
	_, isSession := v.Session(id)
	return isKey || isSession
}

func (q *sequence) verify() {
	for _, x := range q.filter(func(x *access) bool { return x.kind != 'P' }) {
		switch works := q.isStored(x) && q.reads(x.credential, q.id); {
		case works && len(x.causes) > 0:
			q.t.Fatalf("%c %s of %s %s works, although: %v", x.kind, x.id, x.person, x.role, slices.Sorted(maps.Keys(x.causes)))
		case !works && x.mustWork():
			q.t.Fatalf("%c %s of %s %s has stopped without a cause", x.kind, x.id, x.person, x.role)
		}
	}
}
