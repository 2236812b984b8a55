package api

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
)

// renamedGroups is a directory with groups, whose UUIDs it has by DN. Each group has one member, whose name is that UUID.
type renamedGroups struct {
	people
	uuids map[string]string
}

func (d *renamedGroups) set(uuids map[string]string) {
	d.uuids, d.people = uuids, people{}
	for dn, uuid := range uuids {
		d.people[uuid] = ldap.Person{DN: "uid=" + uuid, Name: uuid, Groups: []string{dn}, IDs: []string{"user-" + uuid, uuid}}
	}
}

func (d *renamedGroups) Locate(_ context.Context, dn, uuid string) (ldap.Entry, error) {
	for found, id := range d.uuids {
		if id == uuid {
			return ldap.Entry{DN: found, UUID: id}, nil
		}
	}
	if id, exists := d.uuids[dn]; exists {
		return ldap.Entry{DN: dn, UUID: id}, nil
	}
	return ldap.Entry{}, ldap.ErrNoEntry
}

func (w *world) checkLDAP() {
	w.t.Helper()
	if a := w.json(w.root, "POST", "/v1/identity-providers/ldap/check", `{}`); !strings.Contains(a.body, `"problems":[]`) {
		w.t.Errorf("the check returns %s", a.body)
	}
}

// wantAdministrators signs in two users.
func (w *world) wantAdministrators(want ...string) {
	w.t.Helper()
	for _, name := range []string{"ann", "ben"} {
		if status := w.call(w.signIn(name), "CreateGroup", "GroupName", name).status; status == 200 != slices.Contains(want, name) {
			w.t.Errorf("%s gets %d", name, status)
		}
	}
}

func TestAPolicyReachesOnlyTheGroupThatHasTheDNNow(t *testing.T) {
	t.Parallel()
	for typed, member := range map[string]string{"cn=team": "ben", "cn=alumni": "ann"} {
		d := new(renamedGroups)
		w := newWorldAs(t, call.Config{Directories: inFirst(d)})
		d.set(map[string]string{"cn=team": "ann"})
		w.want(w.changeEntry("attach", "cn=team", auditorARN), 200, "")
		d.set(map[string]string{"cn=alumni": "ann", "cn=team": "ben"})
		if a := w.changeEntry("attach", typed, administratorARN); !strings.Contains(a.body, "doorward ldap check") || strings.Contains(a.body, "cn=") {
			t.Errorf("attaching to %s returns %s", typed, a.body)
		}
		w.checkLDAP()
		w.want(w.changeEntry("attach", typed, administratorARN), 200, "")
		w.want(w.changeEntry("attach", "cn=team", auditorARN), 200, "")
		w.wantAdministrators(member)
	}
}

func TestAGroupThatIsCreatedAgainKeepsItsMapping(t *testing.T) {
	t.Parallel()
	d := new(renamedGroups)
	w := newWorldAs(t, call.Config{Directories: inFirst(d)})
	d.set(map[string]string{"cn=team": "ann"})
	w.want(w.changeEntry("attach", "cn=team", auditorARN), 200, "")
	d.set(map[string]string{"cn=team": "ben"})
	w.want(w.changeEntry("attach", "cn=team", administratorARN), 200, "")
	w.want(w.call(w.signIn("ben"), "CreateGroup", "GroupName", "new"), 200, "")
}

func TestPoliciesFollowGroupsThatExchangeTheirNames(t *testing.T) {
	t.Parallel()
	d := new(renamedGroups)
	w := newWorldAs(t, call.Config{Directories: inFirst(d)})
	d.set(map[string]string{"cn=a": "ann", "cn=b": "ben"})
	w.want(w.changeEntry("attach", "cn=a", administratorARN), 200, "")
	w.want(w.changeEntry("attach", "cn=b", auditorARN), 200, "")
	d.set(map[string]string{"cn=b": "ann", "cn=a": "ben"})
	w.checkLDAP()
	w.wantAdministrators("ann")
	w.wantText(w.call(w.root, "GetGroup", "GroupName", "cn=b"), "<GroupName>cn=b<")
}

func TestTheIAMAPIAttachesNothingToAGroupWhoseDNHasANewHolder(t *testing.T) {
	t.Parallel()
	d := new(renamedGroups)
	w := newWorldAs(t, call.Config{Directories: inFirst(d)})
	d.set(map[string]string{"cn=team": "ann"})
	w.want(w.changeEntry("attach", "cn=team", auditorARN), 200, "")
	d.set(map[string]string{"cn=alumni": "ann", "cn=team": "ben"})
	w.wantText(w.call(w.root, "AttachGroupPolicy", "GroupName", "cn=team", "PolicyArn", administratorARN), "doorward ldap check")
	w.wantAdministrators()
}
