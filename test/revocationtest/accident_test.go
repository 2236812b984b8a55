package revocationtest

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldapsync"
)

// timeline is a random sequence of departures and accidents, with what must be true of it.
type timeline struct {
	*staff
	random  *rand.Rand
	left    map[int]time.Time // by user
	stopped map[int]time.Time // when the key of a user who has left was first rejected
	reused  map[int]bool      // a newcomer has the name
}

// accidents break the directory until the settings are repaired. A reload also needs a relink.
var accidents = []struct {
	name  string
	cause func(*timeline)
}{
	{"a reload", (*timeline).reloadAll},
	{"an empty answer", func(h *timeline) { h.configure(withoutUsers) }},
	{"unreadable UUIDs", func(h *timeline) { h.configure(withoutUUIDs) }},
	{"an outage", func(h *timeline) { h.configure(unreachable) }},
	{"a partial answer", func(h *timeline) {
		h.configure(func(c *ldap.Config) {
			c.UserFilter = fmt.Sprintf("(&(uid=%%s)(!(sn=u%d*))(!(sn=u1*)))", h.random.IntN(10))
		})
	}},
	{"a wrong group filter", func(h *timeline) { h.configure(func(c *ldap.Config) { c.GroupFilter = "(owner=%d)" }) }},
	{"a leader without settings", func(h *timeline) { delete(h.directories, h.id) }},
}

func TestAccidentsKeepNoLeaverAndDestroyNoKey(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := newSite(t)
			s.otherNodes = []string{"other"}
			h := &timeline{
				staff: newStaff(s, s.startDirectory(accessRules...), 14), random: rand.New(rand.NewPCG(seed, 0)),
				left: map[int]time.Time{}, stopped: map[int]time.Time{}, reused: map[int]bool{},
			}
			for _, i := range h.random.Perm(len(accidents)) {
				t.Log(accidents[i].name)
				h.step()
				accidents[i].cause(h)
				for range 1 + h.random.IntN(3) {
					h.step()
				}
				h.repair()
			}
			if len(h.stopped) == 0 {
				t.Error("no user has left")
			}
		})
	}
}

// step lets up to 14 hours pass, in which users leave, join and sign in. A newly elected leader then runs a check.
func (h *timeline) step() {
	user := h.random.IntN(len(h.names))
	_, hasLeft := h.left[user]
	switch event := h.random.IntN(5); {
	case hasLeft:
	case event == 0:
		h.d.remove(userDN(h.names[user]))
		h.left[user] = h.now()
	case event == 1:
		h.d.replace(userDN(h.names[user]), "shadowExpire", "1")
		h.left[user] = h.now()
	}
	for user, at := range h.stopped {
		if !h.reused[user] && h.now().Sub(at) > ldapsync.DirectoryLease {
			_ = h.d.Del(goldap.NewDelRequest(userDN(h.names[user]), nil)) // it may be gone
			h.d.addUser(h.names[user])
			h.reused[user] = true
		}
	}
	for _, name := range h.names {
		if h.random.IntN(3) == 0 {
			h.tryLogin(name)
		}
	}
	h.skip(time.Duration(6+h.random.IntN(9)) * time.Hour)
	_ = h.checkDirectory() // accidents make it incomplete
	h.checkLeavers()
}

func (h *timeline) reloadAll() {
	for user, name := range h.names {
		if _, hasLeft := h.left[user]; !hasLeft || h.reused[user] {
			h.reload(name)
		}
	}
}

func (h *timeline) checkLeavers() {
	for user, at := range h.left {
		_, wasStopped := h.stopped[user]
		switch works := h.reads(h.programs[user], h.id); {
		case works && (wasStopped || h.now().Sub(at) > ldapsync.DirectoryLease):
			h.t.Fatalf("%s left %s ago, and the service account works", h.names[user], h.now().Sub(at))
		case !works && !wasStopped:
			h.stopped[user] = h.now()
		}
	}
}

func (h *timeline) repair() {
	h.configure(repaired)
	h.relink(`{"all":true}`)
	_ = h.checkDirectory() // departures may be held back
	h.checkLeavers()
	for user, program := range h.programs {
		if _, hasLeft := h.left[user]; !hasLeft && !h.reads(program, h.id) {
			h.t.Fatalf("after the repair, the service account of %s does not work: %+v", h.names[user], h.user(h.names[user]).Suspension)
		}
	}
}
