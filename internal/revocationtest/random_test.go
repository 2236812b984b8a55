package revocationtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

// model is what the manual says about the credentials of a few local users.
type model struct {
	*tenant
	random *rand.Rand
	users  []*modelUser
	all    []*node
}

type modelUser struct {
	name       string
	isDisabled bool
}

// node is a credential in the tree of issuers.
type node struct {
	credential
	kind        byte // a letter of the matrix
	issuer      *node
	user        *modelUser
	isEnded     bool
	isDuplicate bool // a newer user has its ID
}

func (x *node) isSession() bool { return x.kind == 'S' || x.kind == 'R' }
func (x *node) works() bool     { return !x.isEnded && !x.user.isDisabled }

func (x *node) descendsFrom(source *node, isOnPath func(*node) bool) bool {
	for ; x != nil && isOnPath(x); x = x.issuer {
		if x == source {
			return true
		}
	}
	return false
}

func (m *model) end(selects func(*node) bool) {
	for _, x := range m.all {
		x.isEnded = x.isEnded || selects(x)
	}
}

func (m *model) addUser(i int) {
	key := m.createUser(fmt.Sprint("user", i, "-"), allow("", "s3:*", "sts:*", "iam:CreateAccessKey"))
	for _, x := range m.all {
		x.isDuplicate = x.isDuplicate || x.id == key.id
	}
	m.users[i] = &modelUser{name: key.id}
	m.all = append(m.all, &node{credential: key, kind: 'K', user: m.users[i]})
}

// pick prefers new credentials, so that chains grow long.
func (m *model) pick(fits func(*node) bool) *node {
	candidates := slices.DeleteFunc(slices.Clone(m.all), func(x *node) bool { return x.isDuplicate || !fits(x) })
	if len(candidates) == 0 {
		return nil
	}
	return candidates[max(m.random.IntN(len(candidates)), m.random.IntN(len(candidates)))]
}

func (m *model) issue() string {
	by := m.pick(func(x *node) bool { return x.works() && x.kind != 'L' })
	if by == nil {
		return "nothing"
	}
	kinds := map[byte]string{'K': "KKSRAL", 'A': "KR", 'S': "KR", 'R': "R"}[by.kind]
	if by.kind == 'S' && by.issuer.isEnded {
		kinds = "R" // a session creates keys only while its own key exists
	}
	x := &node{kind: kinds[m.random.IntN(len(kinds))], issuer: by, user: by.user}
	if x.kind == 'K' {
		x.user = m.users[m.random.IntN(len(m.users))]
		x.credential = m.keyFor(x.user.name, by.credential)
	} else {
		x.credential = issuers[x.kind](&person{tenant: m.tenant}, by.credential)
	}
	m.all = append(m.all, x)
	return fmt.Sprintf("%s issues %c %s", by.id, x.kind, x.id)
}

func (m *model) revoke() string {
	i := m.random.IntN(len(m.users))
	u, x, shouldUndo := m.users[i], m.pick((*node).works), m.random.IntN(2) == 0
	switch choice := m.random.IntN(6); {
	case choice == 0 || u.isDisabled:
		u.isDisabled = !u.isDisabled
		m.setStatus(u.name, map[bool]string{true: "Inactive", false: "Active"}[u.isDisabled])
		m.end(func(x *node) bool { return x.user == u && x.isSession() })
		return "the status of " + u.name + " changes"
	case choice == 1:
		call := m.v1(m.admin, "DELETE /v1/users/"+u.name+"?cascade=true", "")
		m.end(func(x *node) bool { return x.user == u && (!shouldUndo || x.isSession() || x.kind == 'L') })
		if shouldUndo {
			m.undo(m.admin, call)
		} else {
			m.addUser(i)
		}
		return fmt.Sprintf("%s is deleted; undone: %v", u.name, shouldUndo)
	case x == nil || x.kind == 'A' || x.kind == 'L':
		return "nothing"
	case choice == 2 && x.isSession():
		m.v1(m.admin, "DELETE /v1/sessions/"+x.id, "")
		m.end(func(other *node) bool { return other.descendsFrom(x, (*node).isSession) })
		return x.id + " is revoked"
	case choice == 2 && x.issuer != nil:
		m.query(m.admin, "DeleteAccessKey", "UserName", x.user.name, "AccessKeyId", x.id)
		x.isEnded = true
		return x.id + " is deleted"
	}
	call := m.v1(m.admin, "POST /v1/access-keys/"+x.id+"/quarantine", `{"other_users":true}`)
	if shouldUndo = x.kind == 'K' && (shouldUndo || x.issuer == nil); shouldUndo {
		m.undo(m.admin, call)
	}
	m.end(func(other *node) bool {
		return other.descendsFrom(x, func(*node) bool { return true }) && (!shouldUndo || other.isSession())
	})
	return fmt.Sprintf("%s is quarantined; undone: %v", x.id, shouldUndo)
}

func TestRandomChainsEndWithTheirSources(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for seed := range uint64(4) {
		m := &model{tenant: s.newTenant(""), random: rand.New(rand.NewPCG(seed, 0)), users: make([]*modelUser, 3)}
		for i := range m.users {
			m.addUser(i)
		}
		var steps []string
		for range 12 {
			steps = append(steps, m.issue(), m.issue(), m.issue(), m.issue(), m.issue(), m.revoke())
			for _, x := range m.all {
				if !x.isDuplicate && m.reads(x.credential, m.id) != x.works() {
					t.Fatalf("seed %d: %c %s should work: %v, after %q", seed, x.kind, x.id, x.works(), steps)
				}
			}
		}
	}
}

// BenchmarkDisableAUser measures until the gateway denies the last of 100,000 role sessions.
func BenchmarkDisableAUser(b *testing.B) {
	n := newSite(b).newTenant("")
	ann := n.createUser("ann", reader)
	for b.Loop() {
		b.StopTimer()
		n.setStatus(ann.id, "Active")
		first := n.assume(ann)
		session, _ := n.node.View().Session(iam.AccessKeyID(first.id))
		for i := range 100 {
			var batch iam.Batch
			for j := range 1000 {
				copied := *session
				copied.Key, copied.Expires = iam.AccessKeyID(fmt.Sprintf("ASIA%08d%08d", i, j)), session.Expires.Add(time.Second)
				batch.Commands = append(batch.Commands, iam.CreateSession{Session: copied})
			}
			result, err := n.node.Propose(b.Context(), iam.Envelope{Command: batch, Time: iam.At(n.now())})
			if err != nil || result.Err != nil {
				b.Fatal(err, result.Err)
			}
		}
		n.wantReads(true, first)
		b.StartTimer()
		n.setStatus(ann.id, "Inactive")
		n.wantReads(false, first)
	}
}
