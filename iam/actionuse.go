package iam

// ActionUse records the last known day on which a user or role was allowed an action. For LDAP users, see [PeopleWith].
type ActionUse struct {
	By     Ref
	Action string // as the service authorization reference spells it
	Day    Day
}

// Day counts days since 1970, in UTC.
type Day uint32

// PeopleWith returns a reference to all users of an account's LDAP directory that have a policy.
func PeopleWith(account AccountID, policy ARN) Ref { return Ref{account, KindPolicy, string(policy)} }

// Day returns the day of an instant.
func (t Time) Day() Day { return Day(t / dayLength) }

// Time returns the start of the day.
func (d Day) Time() Time { return Time(d) * dayLength }

const dayLength = 24 * 60 * 60 * 1000
