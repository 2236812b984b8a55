package iam

// Grantor records when and by whom a user, group or role was granted a policy or membership. The state machine derives it from
// each command, and deletes it with the grant. No command contains one, so a caller cannot forge it.
type Grantor struct {
	Account AccountID
	Grant   string // see [PolicyGrant], [InlineGrant] and [GroupGrant]
	Since   Time
	By      ARN // [Somebody] after a [Forget]
}

// PolicyGrant identifies the attachment of a managed policy. Grants are identified by unique ids, because names can be reused.
func PolicyGrant(holder UniqueID, policy ARN) string {
	return string(holder) + " policy " + string(policy)
}

// InlineGrant identifies an inline policy.
func InlineGrant(holder UniqueID, name string) string {
	return string(holder) + " inline policy " + name
}

// GroupGrant identifies a user's membership in a group.
func GroupGrant(user, group UniqueID) string { return string(user) + " group " + string(group) }
