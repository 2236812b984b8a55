package revocationtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/history"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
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
	backup     *state.View
	backedUp   int // how many of the model's credentials existed at the backup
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
	m.backUp(m.users[i])
}

func (m *model) backUp(u *modelUser) { u.backup, u.backedUp = m.node.View(), len(m.all) }

// restore restores a user from its backup, which revives nothing. If the user was deleted, the administrator then enables the
// restored keys that had worked until the deletion.
func (m *model) restore(u *modelUser, deletesFirst bool) {
	if deletesFirst {
		m.v1(m.admin, "DELETE /v1/users/"+u.name+"?cascade=true", "")
		m.v1(m.admin, "POST /v1/history/forget", fmt.Sprintf(`{"of":"user/%s"}`, u.name)) // otherwise the store insists on undo
	}
	records, err := history.BackupOf(&wire.Snapshot{View: u.backup}, m.id, "user/"+u.name)
	m.check(err)
	body, err := json.Marshal(v1.BackupRecords{ClusterID: u.backup.Store().ClusterID, Of: "user/" + u.name, Records: records})
	m.check(err)
	wait.For(m.t, func() error { // the node erases its history in the background
		m.check(m.node.History().Forget())
		r := m.tryV1(m.admin, "POST /v1/cluster/restore", string(body))
		if strings.Contains(r.body, "undo that change instead") {
			return errors.New(r.body)
		}
		m.must(r)
		return nil
	})
	for i, x := range m.all {
		if !deletesFirst || x.user != u || x.isEnded {
			continue
		}
		m.wantReads(false, x.credential)
		if x.isEnded = x.kind != 'K' || i >= u.backedUp; !x.isEnded {
			m.query(m.admin, "UpdateAccessKey", "UserName", u.name, "AccessKeyId", x.id, "Status", "Active")
		}
	}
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
	switch choice := m.random.IntN(8); {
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
	case choice >= 6:
		m.restore(u, choice == 7)
		return fmt.Sprintf("%s is restored; deleted first: %v", u.name, choice == 7)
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
	tier.CI(t)
	t.Parallel()
	s := newSite(t)
	for seed := range uint64(4) {
		m := &model{tenant: s.newTenant(""), random: rand.New(rand.NewPCG(seed, 0)), users: make([]*modelUser, 3)}
		for i := range m.users {
			m.addUser(i)
		}
		var steps []string
		for range 16 {
			steps = append(steps, m.issue(), m.issue(), m.issue())
			if u := m.users[m.random.IntN(len(m.users))]; !u.isDisabled {
				m.backUp(u)
			}
			steps = append(steps, m.issue(), m.issue(), m.revoke())
			for _, x := range m.all {
				if !x.isDuplicate && m.reads(x.credential, m.id) != x.works() {
					t.Fatalf("seed %d: %c %s should work: %v, after %q", seed, x.kind, x.id, x.works(), steps)
				}
			}
		}
	}
}
