package settle

import (
	"math"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// maxBatch is how many commands fit into one log entry.
const maxBatch = 1000

// batch returns the first commands as one, or nil if there are none.
func batch(commands []iam.Command) iam.Command {
	if len(commands) == 0 {
		return nil
	}
	return iam.Batch{Commands: commands[:min(len(commands), maxBatch)]}
}

// findSessions returns the unexpired sessions that departing users started, directly or through other sessions, in any account. A role
// session outlives the user who started it, and records only the requesting key or session and that user's unique id. keys are the
// users' access keys, and first selects further sessions that start a chain. A chain's last session comes first, so that revoking some
// sessions leaves the others discoverable.
func findSessions(v *state.View, now iam.Time, keys map[iam.AccessKeyID]bool, first func(*iam.Session) bool) (all []*iam.Session) {
	for more := true; more; {
		more = false
		for s := range v.Expiring(math.MaxInt64) {
			if keys[s.Key] || !keys[s.Issuer] && !first(s) {
				continue
			}
			keys[s.Key], more = true, true
			if s.Expires > now { // the store removes expired sessions automatically
				all = append(all, s)
			}
		}
	}
	slices.Reverse(all)
	return all
}

// disabledAccounts revokes the sessions that the users of disabled accounts have in the roles of other accounts.
func disabledAccounts(ids ...iam.AccountID) Step {
	return func(v *state.View, now iam.Time) iam.Command {
		disabled, keys, users := map[iam.AccountID]bool{}, map[iam.AccessKeyID]bool{}, map[string]bool{}
		for _, id := range ids {
			if a, ok := v.Account(id); !ok || a.Status == iam.Active {
				continue
			}
			disabled[id] = true
			for k := range v.KeysWithin(id, nil) {
				keys[k.ID] = true
			}
			for u := range v.Users(id, "") {
				users[string(u.ID)] = true
			}
		}
		if len(disabled) == 0 {
			return nil
		}
		var commands []iam.Command
		for _, s := range findSessions(v, now, keys, func(s *iam.Session) bool { return disabled[s.Parent.Account] || users[s.Person.Subject] }) {
			if !disabled[s.Parent.Account] { // the others are unusable while their account is disabled
				commands = append(commands, iam.RevokeSessions{Key: s.Key})
			}
		}
		return batch(commands)
	}
}

// hasDeparted reports whether an identity provider has disabled a user.
func hasDeparted(u *iam.User) bool { return u.SCIM != nil && u.SCIM.Disabled && u.Status != iam.Active }

// subjectsOf returns the values by which identity tokens name a provisioned user.
func subjectsOf(u *iam.User) []string {
	return slices.DeleteFunc([]string{u.SCIM.ExternalID, u.SCIM.Subject}, func(s string) bool { return s == "" })
}

// departedIn returns the departed users of an account, except those who were provisioned again as another, active user.
func departedIn(v *state.View, account iam.AccountID) (all []iam.Ref) {
	if v.Held(account).Pushed == 0 {
		return nil
	}
	var departed []*iam.User
	active := map[string]bool{}
	for u := range v.Users(account, "") {
		if hasDeparted(u) {
			departed = append(departed, u)
		} else if u.SCIM != nil && u.Status == iam.Active {
			for _, subject := range subjectsOf(u) {
				active[subject] = true
			}
		}
	}
	for _, u := range departed {
		if !slices.ContainsFunc(subjectsOf(u), func(subject string) bool { return active[subject] }) {
			all = append(all, u.Ref())
		}
	}
	return all
}

// Departure revokes the access of provisioned users who are disabled. Their keys and service accounts are disabled, and stay so if the
// user returns. Their sessions are revoked, including role sessions in any account. The same applies to the users that represent them
// when they sign in with OpenID Connect.
func Departure(users ...iam.Ref) Step {
	return func(v *state.View, now iam.Time) iam.Command {
		d := departure{view: v, keys: map[iam.AccessKeyID]bool{}, ids: map[string]bool{}, sources: map[string]bool{}, subjects: map[iam.AccountID]map[string]bool{}}
		for _, ref := range users {
			if u, ok := v.User(ref.Account, ref.Name); ok && u.SCIM != nil && u.Status != iam.Active {
				d.addProvisioned(u)
			}
		}
		if len(d.ids) == 0 {
			return nil
		}
		d.addSignedIn()
		for _, s := range findSessions(v, now, d.keys, d.hasBegun) {
			d.commands = append(d.commands, iam.RevokeSessions{Key: s.Key})
		}
		return batch(d.commands)
	}
}

// departure collects the identifiers of the departing users, and the commands that disable their credentials.
type departure struct {
	view     *state.View
	keys     map[iam.AccessKeyID]bool
	ids      map[string]bool                   // unique ids
	sources  map[string]bool                   // source identities of the sessions that identity tokens start
	subjects map[iam.AccountID]map[string]bool // in another account, the same subject may be another user
	commands []iam.Command
}

func (d *departure) addProvisioned(u *iam.User) {
	d.disableCredentials(u)
	for _, subject := range subjectsOf(u) {
		if d.subjects[u.Account] == nil {
			d.subjects[u.Account] = map[string]bool{}
		}
		d.subjects[u.Account][subject] = true
		for p := range d.view.Providers(u.Account, "") {
			d.sources[p.URL+":"+subject] = true
		}
	}
}

// addSignedIn disables the SSO users with the same subjects, until their next sign-in.
func (d *departure) addSignedIn() {
	for account, subjects := range d.subjects {
		for u := range d.view.Users(account, "") {
			if u.Person == (iam.Person{}) || !subjects[u.Person.Subject] {
				continue
			}
			if left := *u; left.Status == iam.Active {
				left.Left = true
				d.commands = append(d.commands, iam.KeepPerson{User: left})
			}
			d.disableCredentials(u)
		}
	}
}

func (d *departure) disableCredentials(u *iam.User) {
	d.ids[string(u.ID)] = true
	for k := range d.view.KeysOf(u.Ref()) {
		if d.keys[k.ID] = true; k.Status == iam.Active {
			d.commands = append(d.commands, iam.UpdateAccessKey{Owner: u.Ref(), Key: k.ID, Status: iam.Inactive})
		}
	}
	for s := range d.view.ServiceAccountsOf(u.Account, u.Name) {
		if d.keys[s.Key] = true; s.Status == iam.Active {
			d.commands = append(d.commands, iam.UpdateServiceAccount{ServiceAccount: s.Ref(), Status: iam.Inactive})
		}
	}
}

func (d *departure) hasBegun(s *iam.Session) bool {
	return s.Parent.Kind == iam.KindUser && d.ids[string(s.ParentID)] || d.subjects[s.Parent.Account][s.Person.Subject] ||
		d.ids[s.Person.Subject] || d.sources[s.SourceIdentity]
}
