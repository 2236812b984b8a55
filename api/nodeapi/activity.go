package nodeapi

import (
	"context"

	"github.com/doorward/doorward/iam"
)

// EndOf returns the last instant of a day. It represents the day of a last use where AWS requires a timestamp. Scripts
// revoke credentials that have been unused for some time, so the value must never be earlier than the use; and it must
// not change without a use, so it is the end of the day even for today.
func EndOf(day iam.Day) iam.Time { return (day + 1).Time() - 1 }

// LastUse returns the end of the latest possible day of last use, given the day of the last recorded use (zero if none). An imported
// entity (origin is set) may have been used before the import. A zero result means that the entity was certainly never used.
func (u *LastUses) LastUse(day iam.Day, created iam.Time, origin string, now iam.Time) iam.Time {
	blind := u.blindUntil(now.Day())
	switch {
	case blind > day && (origin != "" || created.Day() <= blind):
		day = max(blind, created.Day()) // it may have been used on any day up to blind
	case day == 0 && origin != "":
		day = created.Day()
	case day == 0:
		return 0
	}
	return EndOf(max(day, created.Day()))
}

// blindUntil returns the last day on which a use may have gone unrecorded.
func (u *LastUses) blindUntil(today iam.Day) iam.Day {
	if u.Full || len(u.Nodes) > 0 {
		return today
	}
	return max(u.Since, 1) - 1
}

// For returns a copy of u in which Full is also set if uses of the given account were dropped.
func (u LastUses) For(account iam.AccountID) LastUses {
	u.Full = u.Full || u.NoRoom != nil && u.NoRoom(account)
	return u
}

// Activity tracks which actions were used. Its methods are safe for concurrent use.
type Activity interface {
	// Note records that a user or role was allowed an action. It must not block.
	Note(by iam.Ref, action string)
	// Known collects the last uses from all nodes, and reports which data is missing.
	Known(ctx context.Context) LastUses
}

// LastUses holds the day on which each action was last used, and the gaps in that data.
type LastUses struct {
	Of     func(by iam.Ref) map[string]iam.Day
	Since  iam.Day                  // the first day covered
	People iam.Day                  // the first day covered for LDAP users; zero if they are not covered
	Full   bool                     // some uses were dropped for lack of space
	NoRoom func(iam.AccountID) bool // reports whether uses of an account were dropped; nil if none were
	Nodes  []string                 // nodes that did not respond
}

// Inactive is an [Activity] that records nothing.
type Inactive struct{}

func (Inactive) Note(iam.Ref, string) {}
func (Inactive) Known(context.Context) LastUses {
	return LastUses{Of: func(iam.Ref) map[string]iam.Day { return nil }, Full: true}
}
